#include "statemachine/access/access_state.h"

#include <iterator>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "base/hash.h"

namespace gavel::statemachine {
namespace {

Ptr<Rights> built_in_rights(std::string_view name, IdentityId id, bool is_operator) {
    std::vector<Ptr<Policy>> policies;
    if (is_operator) {
        policies.push_back(std::make_shared<const Policy>(
            Policy{.name = std::string(operators_policy), .is_operator = true}));
    }
    return std::make_shared<const Rights>(
        std::make_shared<const Identity>(Identity{.name = std::string(name), .id = id}),
        std::move(policies));
}

constexpr std::uint64_t index_field_max = std::numeric_limits<std::uint64_t>::max();

std::vector<Ptr<AccessToken>> tokens_between(const AccessState& state, const TokenIndexKey& first,
                                             const TokenIndexKey& last) {
    std::vector<Ptr<AccessToken>> tokens;
    const auto end = state.tokens_by_identity.upper_bound(last);
    for (auto at = state.tokens_by_identity.lower_bound(first); at != end; ++at)
        tokens.push_back(state.tokens.at(at->first.token));
    return tokens;
}

}  // namespace

Ptr<Rights> AccessState::rights_of(const Caller& caller) const {
    static const Ptr<Rights> unrestricted = built_in_rights(anonymous_name, anonymous_id, true);
    if (!is_on()) return unrestricted;
    switch (caller.by) {
        case Caller::By::token: {
            const auto found = tokens.find(caller.token);
            if (found == tokens.end()) return nullptr;
            const AccessToken& presented = *found->second;
            return presented.invites.empty() ? rights_of_name(presented.identity)
                                             : rights_of(invited_id);
        }
        case Caller::By::certificate:
            for (const std::string& name : caller.names) {
                const auto found = certificates.find(name);
                if (found != certificates.end()) return rights_of(found->second);
            }
            break;
        case Caller::By::socket:
            return rights_of(socket_id);
        case Caller::By::nothing:
            break;
    }
    return rights_of(anonymous_id);
}

Ptr<Rights> AccessState::rights_of(IdentityId id) const {
    static const Ptr<Rights> socket_rights = built_in_rights(socket_name, socket_id, true);
    static const Ptr<Rights> invited_rights = built_in_rights("an invitation", invited_id, false);
    if (id == socket_id) return socket_rights;
    if (id == invited_id) return invited_rights;
    const auto found = rights.find(id);
    return found == rights.end() ? nullptr : found->second;
}

Ptr<Rights> AccessState::rights_of_name(std::string_view name) const {
    if (name == socket_name) return rights_of(socket_id);
    const auto found = identities.find(name);
    return found == identities.end() ? nullptr : rights_of(found->second->id);
}

Ptr<AccessToken> AccessState::token(TokenId id) const {
    const auto found = tokens.find(id);
    return found == tokens.end() ? nullptr : found->second;
}

TokenIndexKey AccessState::index_key_of(const AccessToken& of) const {
    return {.identity = of.invites.empty() ? identities.at(of.identity)->id : invited_id,
            .jwt = of.origin ? hash64(of.origin->jwt_digest) : 0,
            .token = of.id};
}

std::vector<Ptr<AccessToken>> AccessState::tokens_of(IdentityId id) const {
    return tokens_between(*this, {id, 0, 0}, {id, index_field_max, index_field_max});
}

std::vector<Ptr<AccessToken>> AccessState::tokens_of(IdentityId id,
                                                     const SignInOrigin& origin) const {
    const std::uint64_t jwt = hash64(origin.jwt_digest);
    auto found = tokens_between(*this, {id, jwt, 0}, {id, jwt, index_field_max});
    std::erase_if(found, [&](const auto& each) { return each->origin != origin; });
    return found;
}

std::uint64_t AccessState::token_count(IdentityId id) const {
    return static_cast<std::uint64_t>(std::distance(
        tokens_by_identity.lower_bound(TokenIndexKey{id, 0, 0}),
        tokens_by_identity.upper_bound(TokenIndexKey{id, index_field_max, index_field_max})));
}

bool AccessState::has_credentials(IdentityId id) const {
    if (id == anonymous_id || id == socket_id) return true;
    const auto first = tokens_by_identity.lower_bound(TokenIndexKey{id, 0, 0});
    if (first != tokens_by_identity.end() && first->first.identity == id) return true;
    const auto found = rights.find(id);
    return found != rights.end() && !found->second->identity().certificates.empty();
}

bool is_own_token(const AccessState& state, const Caller& caller, const AccessToken& token) {
    const auto rights = state.rights_of(caller);
    if (rights == nullptr || rights->identity().name != token.identity) return false;
    const auto presented = caller.by == Caller::By::token ? state.token(caller.token) : nullptr;
    if (presented == nullptr || !presented->origin) return true;
    return token.origin && token.origin->issuer == presented->origin->issuer &&
           token.origin->subject == presented->origin->subject;
}

bool admits(const AccessToken& invitation, std::string_view name, std::uint64_t incarnation) {
    return incarnation != 0 && name == invitation.invites &&
           (invitation.incarnation == 0 || invitation.incarnation == incarnation);
}

const Ptr<AccessState>& disabled_access_state() {
    static const auto state = std::make_shared<const AccessState>();
    return state;
}

const Ptr<AccessState>& closed_access_state() {
    static const auto state = [] {
        AccessState closed{.switched = std::make_shared<const AccessSwitch>(AccessSwitch{1, 1})};
        closed.rights.set(anonymous_id, built_in_rights(anonymous_name, anonymous_id, false));
        return std::make_shared<const AccessState>(std::move(closed));
    }();
    return state;
}

}  // namespace gavel::statemachine
