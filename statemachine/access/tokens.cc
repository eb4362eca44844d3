#include "statemachine/access/tokens.h"

#include <algorithm>
#include <optional>
#include <variant>
#include <vector>

#include "statemachine/access/people.h"

namespace gavel::statemachine {
namespace {

// Without a limit of its own, an identity can fill this fraction of the table by signing in.
constexpr std::size_t sign_in_share_divisor = 4;
// A client that renews has its old and its new token for a while, so the clients that were admitted
// within a limit stay well below this multiple of it.
constexpr std::size_t renewal_limit_factor = 4;

bool is_built_in_identity(std::string_view name) {
    return name == anonymous_name || name == socket_name;
}

// Checks that the identity can have another token. An `own_limit` of 0 means that it has none.
std::optional<LimitReached> check_token_limits(const AccessState& state, IdentityId identity,
                                               std::uint64_t own_limit, std::size_t table_limit) {
    if (own_limit != 0 && state.token_count(identity) >= own_limit)
        return LimitReached{LimitReached::What::own_tokens};
    if (state.tokens.size() - state.token_count(invited_id) >= table_limit)
        return LimitReached{LimitReached::What::tokens};
    return std::nullopt;
}

// Returns the rights that the sign-in would give, or the reason for a refusal.
std::variant<Ptr<Rights>, Outcome> rights_after_sign_in(const AccessState& state,
                                                        const Limits& limits,
                                                        const SignIn& change) {
    using Reason = AccessRefused::Reason;
    const auto issuer = state.issuers.find(change.origin.issuer);
    if (issuer == state.issuers.end() || issuer->second->revision != change.issuer_revision)
        return AccessRefused{Reason::issuer_changed, change.origin.issuer};
    if (is_built_in_identity(change.identity))
        return AccessRefused{Reason::built_in, change.identity};
    if (!change.grants.empty()) return plan_person(state, limits, *issuer->second, change);
    auto rights = state.rights_of_name(change.identity);
    if (rights == nullptr) return AccessRefused{Reason::no_such_identity, change.identity};
    if (rights->identity().person) return AccessRefused{Reason::is_person, change.identity};
    if (rights->is_operator() && !change.may_be_operator)
        return AccessRefused{Reason::operator_from_claim, change.identity};
    return rights;
}

}  // namespace

Outcome add_token(AccessDraft& draft, const Step& step, const Limits& limits,
                  const AddToken& change) {
    using Reason = AccessRefused::Reason;
    if (is_built_in_identity(change.identity))
        return AccessRefused{Reason::built_in, change.identity};
    const bool invites = !change.invites.empty();
    const auto rights = draft->rights_of_name(change.identity);
    if (!invites && rights == nullptr)
        return AccessRefused{Reason::no_such_identity, change.identity};
    if (!invites && rights->identity().person)
        return AccessRefused{Reason::is_person, change.identity};
    if (draft->tokens.contains(change.id)) return AccessRefused{Reason::token_taken};
    if (invites) {
        // Invitations have their own limit, because identities other than operators may create
        // them.
        if (draft->token_count(invited_id) >= limits.invitations)
            return LimitReached{LimitReached::What::invitations};
    } else if (const auto reached =
                   check_token_limits(*draft, rights->id(), rights->allowance().tokens,
                                      limits.tokens + step.reserve(limits))) {
        return *reached;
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

Outcome plan_sign_in(const AccessState& state, TimeMs age_clock, const Limits& limits,
                     FormatLevel level, const SignIn& change) {
    const auto planned = rights_after_sign_in(state, limits, change);
    if (const auto* refusal = std::get_if<Outcome>(&planned)) return *refusal;
    const auto& rights = std::get<Ptr<Rights>>(planned);
    // A person with other grants or a newer JWT gets a new token, so that this is written.
    const bool is_unchanged = rights == state.rights_of_name(change.identity);
    const DurationMs ttl = state.issuers.at(change.origin.issuer)->token_ttl;

    bool is_renewal = change.is_renewal;
    for (const auto& token : state.tokens_of(rights->id(), change.origin)) {
        is_renewal = level >= one_holder_level;
        if (is_unchanged && token->expires_at - age_clock > ttl / 2)
            return AccessChanged{.token = token->id};
    }
    if (state.tokens.contains(change.id)) return AccessRefused{AccessRefused::Reason::token_taken};
    const std::uint64_t own_limit = rights->allowance().tokens;
    const std::uint64_t share =
        rights->identity().person
            ? limits.tokens_per_person
            : std::max<std::uint64_t>(limits.tokens / sign_in_share_divisor, 1);
    const std::size_t reserve = rights->is_operator() ? limits.operator_reserve : 0;
    const std::size_t factor = is_renewal ? renewal_limit_factor : 1;
    if (const auto reached =
            check_token_limits(state, rights->id(), factor * (own_limit != 0 ? own_limit : share),
                               factor * limits.tokens + reserve)) {
        return *reached;
    }
    return AccessChanged{.created = true, .token = change.id};
}

Outcome sign_in(AccessDraft& draft, const Step& step, const Limits& limits, const SignIn& change) {
    Outcome outcome = plan_sign_in(*draft, step.age_clock, limits, step.level, change);
    const auto* changed = std::get_if<AccessChanged>(&outcome);
    if (changed == nullptr || !changed->created) return outcome;
    const auto rights = std::get<Ptr<Rights>>(rights_after_sign_in(*draft, limits, change));
    if (rights != draft->rights_of_name(change.identity))
        admit_person(draft, step, limits, rights->identity());
    // An expiry time of 0 would mean that the token never expires.
    const DurationMs ttl =
        std::max<DurationMs>(draft->issuers.at(change.origin.issuer)->token_ttl, 1);
    draft.put(AccessToken{.id = change.id,
                          .digest = change.digest,
                          .identity = change.identity,
                          .created_at = step.time,
                          .expires_at = step.age_clock + ttl,
                          .origin = change.origin});
    return outcome;
}

Ptr<AccessToken> rotatable_token(const AccessState& state, const Caller& caller) {
    // AccessToken::replaces cannot name the ID 0, which only a hand-written token has.
    if (caller.by != Caller::By::token || caller.token == 0) return nullptr;
    auto token = state.token(caller.token);
    return token != nullptr && token->invites.empty() && !token->origin ? token : nullptr;
}

// No limit applies, because a chain of rotations never has more than two tokens.
Outcome rotate_token(AccessDraft& draft, const Step& step, const RotateToken& change) {
    const auto presented = rotatable_token(*draft, *step.caller);
    if (presented == nullptr) return AccessRefused{AccessRefused::Reason::not_rotatable};
    if (draft->tokens.contains(change.id)) return AccessRefused{AccessRefused::Reason::token_taken};

    AccessToken successor{.id = change.id,
                          .digest = change.digest,
                          .identity = presented->identity,
                          .note = presented->note,
                          .created_at = step.time,
                          .expires_at = presented->expires_at,
                          .replaces = presented->id};
    for (const auto& token : draft->tokens_of(step.owner())) {
        const bool is_earlier_successor = token->replaces == presented->id;
        const bool is_predecessor = presented->replaces != 0 && token->id == presented->replaces;
        // The response was not lost, so the caller may be a thief who would displace the owner.
        if (is_earlier_successor && token->used_at != 0 && step.level >= one_holder_level)
            return AccessRefused{AccessRefused::Reason::not_rotatable};
        // The first rotation has shortened the presented token to the grace period.
        if (is_earlier_successor) successor.expires_at = token->expires_at;
        if (is_earlier_successor || is_predecessor) draft.erase_token(token->id);
    }
    if (change.grace == 0) {
        draft.erase_token(presented->id);
    } else {
        AccessToken old = *presented;
        const TimeMs grace_ends = step.age_clock + change.grace;
        old.expires_at = old.expires_at == 0 ? grace_ends : std::min(old.expires_at, grace_ends);
        old.replaces = 0;
        draft.put(std::move(old));
    }
    draft.put(std::move(successor));
    return AccessChanged{.created = true, .token = change.id};
}

std::vector<TokenId> rotation_chain(const AccessState& state, TokenId id) {
    const bool is_valid = state.tokens.contains(id);
    for (const auto& [newest, token] : state.tokens) {
        if (token->replaces == 0) continue;
        const bool is_ancestor = !is_valid && (id ^ newest) <= rotated_id_bits;
        if (id != newest && id != token->replaces && !is_ancestor) continue;
        if (state.tokens.contains(token->replaces)) return {token->replaces, newest};
        return {newest};
    }
    return is_valid ? std::vector{id} : std::vector<TokenId>{};
}

Outcome revoke_token(AccessDraft& draft, const Step& step, const RemoveToken& change) {
    auto revoked = rotation_chain(*draft, change.id);
    if (step.level < one_holder_level)
        std::erase_if(revoked, [&](TokenId id) { return id != change.id; });
    if (revoked.empty()) return AccessRefused{AccessRefused::Reason::no_such_token};
    AccessChanged outcome;
    for (const TokenId id : revoked) {
        draft.erase_token(id);
        if (id != change.id) outcome.token = id;
    }
    return outcome;
}

Outcome revoke_own_token(AccessDraft& draft, const Step& step, const RemoveOwnToken& change) {
    const auto is_own = [&](TokenId id) {
        return step.rights->is_operator() || is_own_token(*draft, *step.caller, *draft->token(id));
    };
    // The refusal does not reveal that another identity has a token with this ID.
    if (!std::ranges::all_of(rotation_chain(*draft, change.id), is_own))
        return AccessRefused{AccessRefused::Reason::no_such_token};
    return revoke_token(draft, step, RemoveToken{change.id});
}

void revoke_tokens_of_issuer(AccessDraft& draft, std::string_view issuer) {
    std::vector<TokenId> revoked;
    for (const auto& [id, token] : draft->tokens) {
        if (token->origin && token->origin->issuer == issuer) revoked.push_back(id);
    }
    for (const TokenId id : revoked) draft.erase_token(id);
}

void revoke_sign_ins_of_new_operators(AccessDraft& draft, const AccessState& before) {
    for (const auto& [id, rights] : before.rights) {
        const auto current = draft->rights_of(id);
        if (rights->is_operator() || current == nullptr || !current->is_operator()) continue;
        for (const auto& token : draft->tokens_of(id)) {
            if (token->origin) draft.erase_token(token->id);
        }
    }
}

}  // namespace gavel::statemachine
