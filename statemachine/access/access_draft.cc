#include "statemachine/access/access_draft.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

template <class T>
void AccessDraft::replace(RowKey key, Ptr<T>& entry, Ptr<T> value) {
    const auto row = [](const Ptr<T>& stored) {
        return stored != nullptr ? RowValue(stored) : RowValue();
    };
    edits_.push_back({std::move(key), row(entry), row(value)});
    entry = std::move(value);
}

void AccessDraft::put(AccessSwitch switched) {
    replace(switch_row(), state_.switched, std::make_shared<const AccessSwitch>(switched));
}

void AccessDraft::put(Policy policy) {
    const auto record = std::make_shared<const Policy>(std::move(policy));
    replace(policy_row(record->name), state_.policies[record->name], record);
    for (const auto& [name, identity] : state_.identities) {
        if (std::ranges::count(identity->policies, record->name) > 0) rebuild_rights(identity);
    }
}

void AccessDraft::put(Identity identity) {
    const auto record = std::make_shared<const Identity>(std::move(identity));
    Ptr<Identity>& entry = state_.identities[record->name];
    if (entry != nullptr) {
        for (const auto& name : entry->certificates) state_.certificates.erase(name);
    }
    replace(identity_row(record->name), entry, record);
    for (const auto& name : record->certificates) state_.certificates[name] = record->id;
    rebuild_rights(record);
}

void AccessDraft::put(AccessToken token) {
    const auto record = std::make_shared<const AccessToken>(std::move(token));
    replace(token_row(record->id), state_.tokens[record->id], record);
}

void AccessDraft::erase_policy(std::string_view name) {
    const auto at = state_.policies.find(name);
    replace(policy_row(name), at->second, {});
    state_.policies.erase(at);
}

void AccessDraft::erase_identity(std::string_view name) {
    const auto at = state_.identities.find(name);
    for (const auto& certificate : at->second->certificates) state_.certificates.erase(certificate);
    state_.rights.erase(at->second->id);
    replace(identity_row(name), at->second, {});
    state_.identities.erase(at);
}

void AccessDraft::erase_token(TokenId id) {
    replace(token_row(id), state_.tokens.at(id), {});
    state_.tokens.erase(id);
}

void AccessDraft::rebuild_rights(const Ptr<Identity>& identity) {
    std::vector<Ptr<Policy>> policies;
    policies.reserve(identity->policies.size());
    for (const auto& name : identity->policies) policies.push_back(state_.policies.at(name));
    state_.rights[identity->id] = std::make_shared<const Rights>(identity, std::move(policies));
}

bool AccessDraft::rebuild_indexes() {
    state_.rights.clear();
    state_.certificates.clear();
    for (const auto& [name, identity] : state_.identities) {
        for (const auto& policy : identity->policies) {
            if (!state_.policies.contains(policy)) return false;
        }
        for (const auto& certificate : identity->certificates)
            state_.certificates[certificate] = identity->id;
        rebuild_rights(identity);
    }
    const auto has_identity = [this](const auto& entry) {
        return !entry.second->invites.empty() || state_.identities.contains(entry.second->identity);
    };
    return state_.rights.size() == state_.identities.size() &&
           state_.rights.contains(anonymous_id) == state_.is_on() &&
           std::ranges::all_of(state_.tokens, has_identity);
}

Ptr<AccessState> AccessDraft::publish(Rows& rows) {
    for (auto& [key, before, after] : edits_) {
        const std::uint64_t replaced = before.index() == 0 ? 0 : row_hash(key, before);
        if (after.index() == 0) {
            rows.erase(std::move(key), replaced);
        } else {
            rows.put(std::move(key), std::move(after), replaced);
        }
    }
    state_.next_expiry.reset();
    for (const auto& [id, token] : state_.tokens) {
        const TimeMs end = token->expires_at;
        if (end != 0) state_.next_expiry = std::min(state_.next_expiry.value_or(end), end);
    }
    return std::make_shared<const AccessState>(std::move(state_));
}

}  // namespace gavel::statemachine
