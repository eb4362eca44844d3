#include "statemachine/access/access_draft.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

template <class T>
void AccessDraft::record_edit(RowKey key, const Ptr<T>& before, const Ptr<T>& after) {
    const auto row = [](const Ptr<T>& stored) {
        return stored != nullptr ? RowValue(stored) : RowValue();
    };
    edits_.push_back({std::move(key), row(before), row(after)});
}

template <class Key, class T>
Ptr<T> AccessDraft::replace(RowKey row, SharedMap<Key, Ptr<T>>& table, const Key& key,
                            const Ptr<T>& value) {
    const auto found = table.find(key);
    Ptr<T> before = found != table.end() ? found->second : nullptr;
    record_edit(std::move(row), before, value);
    value != nullptr ? table.set(key, value) : table.erase(key);
    return before;
}

void AccessDraft::put(AccessSwitch switched) {
    auto record = std::make_shared<const AccessSwitch>(switched);
    record_edit(switch_row(), state_.switched, record);
    state_.switched = std::move(record);
}

void AccessDraft::put(Policy policy) {
    const auto record = std::make_shared<const Policy>(std::move(policy));
    replace(policy_row(record->name), state_.policies, record->name, record);
    for (const auto& [name, identity] : state_.identities) {
        if (std::ranges::count(identity->policies, record->name) > 0) rebuild_rights(identity);
    }
}

void AccessDraft::put(Identity identity) {
    const auto record = std::make_shared<const Identity>(std::move(identity));
    const auto before =
        replace(identity_row(record->name), state_.identities, record->name, record);
    if (before != nullptr) unindex(*before);
    index(record);
}

void AccessDraft::put(AccessToken token) {
    const auto record = std::make_shared<const AccessToken>(std::move(token));
    const auto before = replace(token_row(record->id), state_.tokens, record->id, record);
    if (before != nullptr) unindex(*before);
    index(*record);
}

void AccessDraft::put(Issuer issuer) {
    const auto record = std::make_shared<const Issuer>(std::move(issuer));
    replace(issuer_row(record->name), state_.issuers, record->name, record);
}

void AccessDraft::erase_policy(std::string_view name) {
    replace(policy_row(name), state_.policies, std::string(name), {});
}

void AccessDraft::erase_identity(std::string_view name) {
    for (const auto& token : state_.tokens_of(state_.identities.at(name)->id))
        erase_token(token->id);
    const auto before = replace(identity_row(name), state_.identities, std::string(name), {});
    unindex(*before);
    state_.rights.erase(before->id);
}

void AccessDraft::erase_token(TokenId id) {
    unindex(*replace(token_row(id), state_.tokens, id, {}));
}

void AccessDraft::erase_issuer(std::string_view name) {
    replace(issuer_row(name), state_.issuers, std::string(name), {});
}

void AccessDraft::index(const AccessToken& token) {
    state_.tokens_by_identity.set(state_.index_key_of(token));
    if (token.expires_at != 0) state_.tokens_by_expiry.set({token.expires_at, token.id});
}

void AccessDraft::unindex(const AccessToken& token) {
    state_.tokens_by_identity.erase(state_.index_key_of(token));
    state_.tokens_by_expiry.erase(std::pair(token.expires_at, token.id));
}

void AccessDraft::index(const Ptr<Identity>& identity) {
    for (const auto& name : identity->certificates) state_.certificates.set(name, identity->id);
    rebuild_rights(identity);
    if (!identity->person) return;
    ++state_.people;
    if (identity->person->expires_at != 0)
        state_.idle_people.set({identity->person->expires_at, identity->id}, identity);
}

void AccessDraft::unindex(const Identity& identity) {
    for (const auto& name : identity.certificates) state_.certificates.erase(name);
    if (!identity.person) return;
    --state_.people;
    state_.idle_people.erase(std::pair(identity.person->expires_at, identity.id));
}

void AccessDraft::rebuild_rights(const Ptr<Identity>& identity) {
    std::vector<Ptr<Policy>> policies;
    policies.reserve(identity->policies.size());
    for (const auto& name : identity->policies) policies.push_back(state_.policies.at(name));
    state_.rights.set(identity->id, std::make_shared<const Rights>(identity, std::move(policies)));
}

bool AccessDraft::rebuild_indexes() {
    state_.rights = {};
    state_.certificates = {};
    state_.tokens_by_identity = {};
    state_.tokens_by_expiry = {};
    state_.people = 0;
    state_.idle_people = {};
    for (const auto& [name, identity] : state_.identities) {
        for (const auto& policy : identity->policies) {
            if (!state_.policies.contains(policy)) return false;
        }
        index(identity);
    }
    for (const auto& [id, token] : state_.tokens) {
        if (token->invites.empty() && !state_.identities.contains(token->identity)) return false;
        if (token->origin && !state_.issuers.contains(token->origin->issuer)) return false;
        index(*token);
    }
    for (const auto& [name, issuer] : state_.issuers) {
        for (const PolicyGrant& grant : issuer->grants) {
            if (!state_.policies.contains(grant.policy)) return false;
        }
    }
    return state_.rights.size() == state_.identities.size() &&
           state_.rights.contains(anonymous_id) == state_.is_on();
}

Ptr<AccessState> AccessDraft::publish(Rows& rows) {
    for (auto& [key, before, after] : edits_) {
        const RowMeasure replaced = before.index() == 0 ? RowMeasure{} : measure_row(key, before);
        if (after.index() == 0) {
            rows.erase(std::move(key), replaced);
        } else {
            rows.put(std::move(key), std::move(after), replaced);
        }
    }
    state_.next_expiry.reset();
    if (!state_.tokens_by_expiry.empty())
        state_.next_expiry = state_.tokens_by_expiry.begin()->first.first;
    if (!state_.idle_people.empty()) {
        const TimeMs first = state_.idle_people.begin()->first.first;
        state_.next_expiry = std::min(first, state_.next_expiry.value_or(first));
    }
    return std::make_shared<const AccessState>(std::move(state_));
}

}  // namespace gavel::statemachine
