#include "statemachine/access/access_draft.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

template <class T>
void DraftBook::replace(RowKey key, Ptr<T>& place, Ptr<T> value) {
    const auto row = [](const Ptr<T>& one) { return one != nullptr ? RowValue(one) : RowValue(); };
    edits_.push_back({std::move(key), row(place), row(value)});
    place = std::move(value);
}

void DraftBook::put(AccessSwitch switched) {
    replace(switch_row(), book_.switched, std::make_shared<const AccessSwitch>(switched));
}

void DraftBook::put(Policy policy) {
    const auto made = std::make_shared<const Policy>(std::move(policy));
    replace(policy_row(made->name), book_.policies[made->name], made);
    for (const auto& [name, identity] : book_.identities) {
        if (std::ranges::count(identity->policies, made->name) > 0) make_rights(identity);
    }
}

void DraftBook::put(Identity identity) {
    const auto made = std::make_shared<const Identity>(std::move(identity));
    Ptr<Identity>& place = book_.identities[made->name];
    if (place != nullptr) {
        for (const auto& name : place->certificates) book_.certificates.erase(name);
    }
    replace(identity_row(made->name), place, made);
    for (const auto& name : made->certificates) book_.certificates[name] = made->id;
    make_rights(made);
}

void DraftBook::put(AccessToken token) {
    const auto made = std::make_shared<const AccessToken>(std::move(token));
    replace(token_row(made->id), book_.tokens[made->id], made);
}

void DraftBook::erase_policy(std::string_view name) {
    const auto at = book_.policies.find(name);
    replace(policy_row(name), at->second, {});
    book_.policies.erase(at);
}

void DraftBook::erase_identity(std::string_view name) {
    const auto at = book_.identities.find(name);
    for (const auto& listed : at->second->certificates) book_.certificates.erase(listed);
    book_.rights.erase(at->second->id);
    replace(identity_row(name), at->second, {});
    book_.identities.erase(at);
}

void DraftBook::erase_token(TokenId id) {
    replace(token_row(id), book_.tokens.at(id), {});
    book_.tokens.erase(id);
}

void DraftBook::make_rights(const Ptr<Identity>& identity) {
    std::vector<Ptr<Policy>> policies;
    policies.reserve(identity->policies.size());
    for (const auto& name : identity->policies) policies.push_back(book_.policies.at(name));
    book_.rights[identity->id] = std::make_shared<const Rights>(identity, std::move(policies));
}

bool DraftBook::derive() {
    book_.rights.clear();
    book_.certificates.clear();
    for (const auto& [name, identity] : book_.identities) {
        for (const auto& policy : identity->policies) {
            if (!book_.policies.contains(policy)) return false;
        }
        for (const auto& listed : identity->certificates) book_.certificates[listed] = identity->id;
        make_rights(identity);
    }
    const auto has_its_identity = [this](const auto& entry) {
        return !entry.second->invites.empty() || book_.identities.contains(entry.second->identity);
    };
    return book_.rights.size() == book_.identities.size() &&
           book_.rights.contains(anonymous_id) == book_.is_on() &&
           std::ranges::all_of(book_.tokens, has_its_identity);
}

Ptr<AccessBook> DraftBook::publish(Rows& rows) {
    for (auto& [key, before, after] : edits_) {
        const std::uint64_t replaced = before.index() == 0 ? 0 : row_hash(key, before);
        if (after.index() == 0) {
            rows.erase(std::move(key), replaced);
        } else {
            rows.put(std::move(key), std::move(after), replaced);
        }
    }
    book_.next_expiry.reset();
    for (const auto& [id, token] : book_.tokens) {
        const TimeMs end = token->expires_at;
        if (end != 0) book_.next_expiry = std::min(book_.next_expiry.value_or(end), end);
    }
    return std::make_shared<const AccessBook>(std::move(book_));
}

}  // namespace gavel::statemachine
