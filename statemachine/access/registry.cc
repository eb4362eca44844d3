#include "statemachine/access/registry.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/invariant.h"
#include "statemachine/access/access_draft.h"
#include "statemachine/keys/keys.h"

namespace gavel::statemachine {
namespace {

// Describes the credentials that operators have, apart from the Unix socket.
enum class OperatorCredentials : std::uint8_t { none, expiring, permanent };

OperatorCredentials operator_credentials(const AccessState& state) {
    std::set<std::string_view> operators;
    for (const auto& [id, rights] : state.rights) {
        if (!rights->is_operator()) continue;
        if (!rights->identity().certificates.empty()) return OperatorCredentials::permanent;
        operators.insert(rights->identity().name);
    }
    OperatorCredentials credentials = OperatorCredentials::none;
    for (const auto& [id, token] : state.tokens) {
        if (!operators.contains(token->identity)) continue;
        if (token->expires_at == 0) return OperatorCredentials::permanent;
        credentials = OperatorCredentials::expiring;
    }
    return credentials;
}

template <class T>
Revision revision_in(const AccessState::ByName<T>& table, const std::string& name) {
    const auto found = table.find(name);
    return found == table.end() ? 0 : found->second->revision;
}

// Applies one change to a draft, or rejects it.
struct AccessChangeVisitor {
    using Reason = AccessRefused::Reason;
    AccessDraft& draft;
    const Step& step;
    const Limits& limits;
    const Precondition& precondition;

    Outcome operator()(const EnableAccess& change) const {
        if (draft->is_on()) return AccessChanged{};
        const std::string operators(operators_policy);
        const std::string everything(everything_policy);
        draft.put(AccessSwitch{.enabled = step.revision});
        draft.put(Policy{.name = operators, .is_operator = true, .revision = step.revision});
        Policy all{.name = everything, .revision = step.revision};
        for (const Realm realm : {Realm::config, Realm::locks, Realm::members}) {
            all.rules.push_back({.realm = realm, .verbs = verbs_of(realm)});
        }
        draft.put(std::move(all));
        Identity anonymous{.name = std::string(anonymous_name), .revision = step.revision};
        if (!change.is_closed) anonymous.policies = {everything};
        draft.put(std::move(anonymous));
        if (!change.first_operator) return AccessChanged{.created = true};

        const Identity first{.name = change.first_operator->identity, .policies = {operators}};
        Outcome outcome = (*this)(SetIdentity{first});
        return std::holds_alternative<AccessChanged>(outcome) ? (*this)(*change.first_operator)
                                                              : outcome;
    }

    Outcome operator()(const SetPolicy& change) const {
        const Revision current = revision_in(draft->policies, change.policy.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (current == 0 && draft->policies.size() >= limits.policies) {
            return LimitReached{LimitReached::What::policies};
        }
        Policy policy = change.policy;
        policy.revision = step.revision;
        draft.put(std::move(policy));
        return AccessChanged{.created = current == 0};
    }

    Outcome operator()(const RemovePolicy& change) const {
        const Revision current = revision_in(draft->policies, change.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (current == 0) return AccessRefused{Reason::no_such_policy, change.name};
        for (const auto& [name, identity] : draft->identities) {
            if (std::ranges::count(identity->policies, change.name) > 0) {
                return AccessRefused{Reason::policy_in_use, name};
            }
        }
        draft.erase_policy(change.name);
        return AccessChanged{};
    }

    Outcome operator()(const SetIdentity& change) const {
        Identity identity = change.identity;
        const Revision current = revision_in(draft->identities, identity.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (identity.name == socket_name ||
            (identity.name == anonymous_name && !identity.certificates.empty())) {
            return AccessRefused{Reason::built_in, identity.name};
        }
        if (current == 0 && draft->identities.size() >= limits.identities) {
            return LimitReached{LimitReached::What::identities};
        }
        identity.id = current == 0 ? step.revision : draft->identities.at(identity.name)->id;
        identity.revision = step.revision;
        for (const auto& policy : identity.policies) {
            if (!draft->policies.contains(policy)) {
                return AccessRefused{Reason::no_such_policy, policy};
            }
        }
        for (const auto& certificate : identity.certificates) {
            const auto listed = draft->certificates.find(certificate);
            if (listed == draft->certificates.end() || listed->second == identity.id) continue;
            return AccessRefused{Reason::certificate_taken,
                                 draft->rights_of(listed->second)->identity().name};
        }
        draft.put(std::move(identity));
        return AccessChanged{.created = current == 0};
    }

    Outcome operator()(const RemoveIdentity& change) const {
        const Revision current = revision_in(draft->identities, change.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (change.name == anonymous_name) return AccessRefused{Reason::built_in, change.name};
        if (current == 0) return AccessRefused{Reason::no_such_identity, change.name};
        std::vector<TokenId> own_tokens;
        for (const auto& [id, token] : draft->tokens) {
            if (token->identity == change.name) own_tokens.push_back(id);
        }
        for (const TokenId id : own_tokens) draft.erase_token(id);
        draft.erase_identity(change.name);
        return AccessChanged{};
    }

    Outcome operator()(const AddToken& change) const {
        if (change.identity == anonymous_name || change.identity == socket_name) {
            return AccessRefused{Reason::built_in, change.identity};
        }
        if (change.invites.empty() && !draft->identities.contains(change.identity)) {
            return AccessRefused{Reason::no_such_identity, change.identity};
        }
        if (draft->tokens.contains(change.id)) return AccessRefused{Reason::token_taken};
        // Invitations have their own limit, because identities other than operators may create
        // them.
        const bool invites = !change.invites.empty();
        const auto same_kind = std::ranges::count_if(draft->tokens, [invites](const auto& entry) {
            return entry.second->invites.empty() != invites;
        });
        if (static_cast<std::size_t>(same_kind) >= (invites ? limits.invitations : limits.tokens)) {
            return LimitReached{invites ? LimitReached::What::invitations
                                        : LimitReached::What::tokens};
        }
        draft.put(AccessToken{.id = change.id,
                              .digest = change.digest,
                              .identity = change.identity,
                              .invites = change.invites,
                              .note = change.note,
                              .created_at = step.time,
                              .expires_at = change.ttl == 0 ? 0 : step.age_clock + change.ttl});
        return AccessChanged{.created = true, .token = change.id};
    }

    Outcome operator()(const RemoveToken& change) const {
        if (!draft->tokens.contains(change.id)) return AccessRefused{Reason::no_such_token};
        draft.erase_token(change.id);
        return AccessChanged{};
    }
};

}  // namespace

Outcome AccessRegistry::change(Step& step, const ChangeAccess& command) {
    using Reason = AccessRefused::Reason;
    if (!state_->is_on() && !std::holds_alternative<EnableAccess>(command.change)) {
        return AccessRefused{Reason::off};
    }
    AccessDraft draft(*state_);
    Outcome outcome =
        std::visit(AccessChangeVisitor{draft, step, limits_, command.precondition}, command.change);
    if (!std::holds_alternative<AccessChanged>(outcome)) return outcome;

    const auto anonymous = draft->rights_of(anonymous_id);
    if (anonymous->is_operator()) {
        return AccessRefused{Reason::built_in, std::string(anonymous_name)};
    }
    // A cluster may rely on its Unix sockets alone only if its operators never had credentials.
    const OperatorCredentials credentials = operator_credentials(*draft);
    if (credentials == OperatorCredentials::expiring ||
        (credentials == OperatorCredentials::none &&
         operator_credentials(*state_) != OperatorCredentials::none)) {
        return AccessRefused{Reason::last_operator};
    }
    if (!draft->is_narrowed() && !anonymous->has_everything()) {
        draft.put(AccessSwitch{draft->switched->enabled, step.revision});
    }
    state_ = draft.publish(step.rows);
    return outcome;
}

bool AccessRegistry::expire(Step& step) {
    if (!state_->next_expiry || *state_->next_expiry > step.age_clock) return false;
    AccessDraft draft(*state_);
    for (const auto& [id, token] : state_->tokens) {
        if (token->expires_at != 0 && token->expires_at <= step.age_clock) draft.erase_token(id);
    }
    state_ = draft.publish(step.rows);
    return true;
}

void AccessRegistry::record_token_uses(Step& step, const NoteTokenUses& command) {
    if (command.tokens.empty()) return;
    AccessDraft draft(*state_);
    for (const TokenId id : command.tokens) {
        const auto known = draft->token(id);
        if (known == nullptr) continue;
        AccessToken token = *known;
        token.used_at = step.time;
        draft.put(std::move(token));
    }
    state_ = draft.publish(step.rows);
}

void AccessRegistry::redeem_invitation(Step& step, TokenId invitation, std::uint64_t incarnation) {
    AccessDraft draft(*state_);
    AccessToken token = *draft->token(invitation);
    token.incarnation = incarnation;
    token.used_at = step.time;
    draft.put(std::move(token));
    state_ = draft.publish(step.rows);
}

void AccessRegistry::remove_spent_invitations(Step& step, const std::vector<Member>& members) {
    std::vector<TokenId> spent;
    for (const auto& [id, token] : state_->tokens) {
        if (token->incarnation == 0) continue;
        const bool is_member = std::ranges::count(members, token->invites, &Member::name) > 0;
        if (!is_member) spent.push_back(id);
    }
    if (spent.empty()) return;
    AccessDraft draft(*state_);
    for (const TokenId id : spent) draft.erase_token(id);
    state_ = draft.publish(step.rows);
}

bool AccessRegistry::finish_load() {
    AccessDraft draft(std::exchange(loaded_, {}));
    if (!draft.rebuild_indexes()) return false;
    Rows unchanged;
    state_ = draft.publish(unchanged);
    return true;
}

void AccessRegistry::append_rows(std::vector<Row>& rows) const {
    if (state_->is_on()) rows.push_back({switch_row(), state_->switched});
    for (const auto& [name, policy] : state_->policies) rows.push_back({policy_row(name), policy});
    for (const auto& [name, row] : state_->identities) rows.push_back({identity_row(name), row});
    for (const auto& [id, token] : state_->tokens) rows.push_back({token_row(id), token});
}

void AccessRegistry::check_invariants() const {
    if (!state_->is_on()) return;
    AccessDraft rebuilt(*state_);
    invariant(rebuilt.rebuild_indexes() && rebuilt->certificates == state_->certificates,
              "identities, policies and tokens fit together");
    invariant(operator_credentials(*state_) != OperatorCredentials::expiring,
              "the last operator does not expire");
    invariant(state_->is_narrowed() || state_->rights_of(anonymous_id)->has_everything(),
              "a narrowing is noted");
}

std::vector<Row> closed_access_rows(Revision revision) {
    const Limits limits;
    Rows rows;
    Step step{.revision = revision, .rows = rows};
    AccessRegistry(limits).change(step, {.change = EnableAccess{.is_closed = true}});
    return rows.take_changed();
}

}  // namespace gavel::statemachine
