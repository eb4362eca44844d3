#include "statemachine/access/registry.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/invariant.h"
#include "statemachine/access/access_draft.h"
#include "statemachine/access/people.h"
#include "statemachine/access/tokens.h"
#include "statemachine/keys/keys.h"

namespace gavel::statemachine {
namespace {

bool are_people_consistent(const AccessState& state) {
    for (const auto& [name, identity] : state.identities) {
        if (!is_consistent_person(state, *identity)) return false;
    }
    return true;
}

// Describes the credentials that operators have, apart from the Unix socket. Sign-in tokens do not
// count, because they depend on a platform outside the cluster.
enum class OperatorCredentials : std::uint8_t { none, expiring, permanent };

OperatorCredentials operator_credentials(const AccessState& state) {
    OperatorCredentials credentials = OperatorCredentials::none;
    for (const auto& [id, rights] : state.rights) {
        if (!rights->is_operator()) continue;
        if (!rights->identity().certificates.empty()) return OperatorCredentials::permanent;
        for (const auto& token : state.tokens_of(id)) {
            if (token->origin) continue;
            if (token->expires_at == 0) return OperatorCredentials::permanent;
            credentials = OperatorCredentials::expiring;
        }
    }
    return credentials;
}

// A cluster may rely on its Unix sockets alone only if its operators never had credentials.
bool loses_last_operator(const AccessState& before, const AccessState& after) {
    const OperatorCredentials credentials = operator_credentials(after);
    return credentials == OperatorCredentials::expiring ||
           (credentials == OperatorCredentials::none &&
            operator_credentials(before) != OperatorCredentials::none);
}

// Returns whether the change only replaces the keys or the TTL, or adds rules.
bool keeps_issued_tokens(const Issuer& before, const Issuer& after) {
    auto kept = before.rules.begin();
    for (const ClaimRule& rule : after.rules) {
        if (kept != before.rules.end() && *kept == rule) ++kept;
    }
    return kept == before.rules.end() && before.issuer == after.issuer &&
           before.audience == after.audience;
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
        if (step.level >= one_holder_level)
            keep_grant_revisions(policy,
                                 current != 0 ? draft->policies.at(policy.name).get() : nullptr);
        draft.put(std::move(policy));
        return AccessChanged{.created = current == 0};
    }

    Outcome operator()(const RemovePolicy& change) const {
        const Revision current = revision_in(draft->policies, change.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (current == 0) return AccessRefused{Reason::no_such_policy, change.name};
        for (const auto& [name, issuer] : draft->issuers) {
            if (std::ranges::count(issuer->grants, change.name, &PolicyGrant::policy) > 0)
                return AccessRefused{Reason::policy_granted, name};
        }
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
        if (identity.person || (current != 0 && draft->identities.at(identity.name)->person))
            return AccessRefused{Reason::is_person, identity.name};
        if (current == 0 && draft->identities.size() - draft->people >= limits.identities) {
            return LimitReached{LimitReached::What::identities};
        }
        identity.id = current == 0 ? step.revision : draft->identities.at(identity.name)->id;
        identity.revision = step.revision;
        if (step.level >= one_holder_level)
            keep_grant_revisions(
                identity, current != 0 ? draft->identities.at(identity.name).get() : nullptr);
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
        draft.erase_identity(change.name);
        return AccessChanged{};
    }

    Outcome operator()(const AddToken& add) const { return add_token(draft, step, limits, add); }
    Outcome operator()(const SignIn& change) const { return sign_in(draft, step, limits, change); }
    Outcome operator()(const WithdrawPerson& change) const {
        return withdraw_person(draft, step, change);
    }
    Outcome operator()(const RotateToken& change) const {
        return rotate_token(draft, step, change);
    }

    Outcome operator()(const RemoveToken& change) const {
        return revoke_token(draft, step, change);
    }

    Outcome operator()(const RemoveOwnToken& change) const {
        return revoke_own_token(draft, step, change);
    }

    Outcome operator()(const SetIssuer& change) const {
        Issuer issuer = change.issuer;
        const Revision current = revision_in(draft->issuers, issuer.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (current == 0 && draft->issuers.size() >= limits.issuers) {
            return LimitReached{LimitReached::What::issuers};
        }
        for (const PolicyGrant& grant : issuer.grants) {
            if (!draft->policies.contains(grant.policy))
                return AccessRefused{Reason::no_such_policy, grant.policy};
        }
        if (current != 0) {
            const Issuer& before = *draft->issuers.at(issuer.name);
            if (!keeps_issued_tokens(before, issuer)) revoke_tokens_of_issuer(draft, issuer.name);
            withdraw_grants(draft, step, before, &issuer);
        }
        issuer.revision = step.revision;
        draft.put(std::move(issuer));
        return AccessChanged{.created = current == 0};
    }

    Outcome operator()(const RemoveIssuer& change) const {
        const Revision current = revision_in(draft->issuers, change.name);
        if (!holds(precondition, current)) return PreconditionFailed{current};
        if (current == 0) return AccessRefused{Reason::no_such_issuer, change.name};
        revoke_tokens_of_issuer(draft, change.name);
        withdraw_grants(draft, step, *draft->issuers.at(change.name), nullptr);
        draft.erase_issuer(change.name);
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
    // A sign-in affects no operator's lasting credentials, and is too frequent for these passes.
    if (!std::holds_alternative<SignIn>(command.change)) {
        if (loses_last_operator(*state_, *draft)) return AccessRefused{Reason::last_operator};
        revoke_sign_ins_of_new_operators(draft, *state_);
        mark_idle_people(draft, *state_, step, limits_);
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
    std::set<TokenId> expired;
    for (const auto& entry : state_->tokens_by_expiry) {
        const auto [expires_at, id] = entry.first;
        if (expires_at > step.age_clock) break;
        expired.insert(id);
    }
    for (const TokenId id : expired) draft.erase_token(id);
    remove_expired_people(draft, step);
    mark_idle_people(draft, *state_, step, limits_);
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
    for (const auto& token : state_->tokens_of(invited_id)) {
        if (token->incarnation == 0) continue;
        const bool is_member = std::ranges::count(members, token->invites, &Member::name) > 0;
        if (!is_member) spent.push_back(token->id);
    }
    if (spent.empty()) return;
    AccessDraft draft(*state_);
    for (const TokenId id : spent) draft.erase_token(id);
    state_ = draft.publish(step.rows);
}

bool AccessRegistry::finish_load() {
    AccessDraft draft(std::exchange(loaded_, {}));
    if (!draft.rebuild_indexes() || !are_people_consistent(*draft)) return false;
    Rows unchanged;
    state_ = draft.publish(unchanged);
    return true;
}

void AccessRegistry::append_rows(std::vector<Row>& rows) const {
    if (state_->is_on()) rows.push_back({switch_row(), state_->switched});
    for (const auto& [name, policy] : state_->policies) rows.push_back({policy_row(name), policy});
    for (const auto& [name, row] : state_->identities) rows.push_back({identity_row(name), row});
    for (const auto& [id, token] : state_->tokens) rows.push_back({token_row(id), token});
    for (const auto& [name, row] : state_->issuers) rows.push_back({issuer_row(name), row});
}

void AccessRegistry::check_invariants() const {
    if (!state_->is_on()) return;
    AccessDraft rebuilt(*state_);
    invariant(rebuilt.rebuild_indexes() && are_people_consistent(*rebuilt) &&
                  rebuilt->certificates == state_->certificates &&
                  rebuilt->tokens_by_identity == state_->tokens_by_identity &&
                  rebuilt->tokens_by_expiry == state_->tokens_by_expiry &&
                  rebuilt->people == state_->people && rebuilt->idle_people == state_->idle_people,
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
