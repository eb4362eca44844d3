#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "statemachine/access/records.h"
#include "statemachine/access/rights.h"
#include "statemachine/access/shared_map.h"

namespace gavel::statemachine {

inline constexpr std::string_view anonymous_name = "anonymous";
inline constexpr std::string_view socket_name = "socket";
inline constexpr std::string_view operators_policy = "operators";
inline constexpr std::string_view everything_policy = "everything";

// Orders tokens by their identity, and then by the JWT that they were issued for.
struct TokenIndexKey {
    IdentityId identity{};  // An invitation has invited_id.
    std::uint64_t jwt{};    // This is a hash of SignInOrigin::jwt_digest, or 0 without an origin.
    TokenId token{};
    auto operator<=>(const TokenIndexKey&) const = default;  // NOLINT(modernize-use-nullptr)
};

// Holds the identities, policies and tokens as of one revision. AccessRegistry publishes it as an
// immutable value, so any thread may use it to authorise requests. A change creates a new
// AccessState, which shares all that the change does not affect, including Rights objects. That
// keeps sign-ins cheap, which change the state many times a second in a large cluster.
struct AccessState {
    template <class T>
    using ByName = SharedMap<std::string, Ptr<T>>;

    Ptr<AccessSwitch> switched{};  // This is null while access control is disabled.
    ByName<Policy> policies{};
    ByName<Identity> identities{};
    SharedMap<TokenId, Ptr<AccessToken>> tokens{};
    ByName<Issuer> issuers{};

    // These indexes are derived from the rows above.
    SharedMap<IdentityId, Ptr<Rights>> rights{};
    SharedMap<std::string, IdentityId> certificates{};
    SharedMap<TokenIndexKey, std::monostate> tokens_by_identity{};
    SharedMap<std::pair<TimeMs, TokenId>, std::monostate> tokens_by_expiry{};
    std::size_t people{};  // This counts the identities with Identity::person.
    SharedMap<std::pair<TimeMs, IdentityId>, Ptr<Identity>> idle_people{};  // By their expiry.
    std::optional<TimeMs> next_expiry{};  // Of a token or an idle person.

    bool is_on() const { return switched != nullptr; }
    bool is_narrowed() const { return is_on() && switched->narrowed != 0; }

    // Returns null if the caller's token is no longer valid. While access control is disabled,
    // every caller is anonymous and has an operator's rights.
    Ptr<Rights> rights_of(const Caller& caller) const;
    // These three return null if there is no such identity or token.
    Ptr<Rights> rights_of(IdentityId id) const;
    Ptr<Rights> rights_of_name(std::string_view name) const;
    Ptr<AccessToken> token(TokenId id) const;
    // The token's identity must exist.
    TokenIndexKey index_key_of(const AccessToken& of) const;
    std::vector<Ptr<AccessToken>> tokens_of(IdentityId id) const;
    std::vector<Ptr<AccessToken>> tokens_of(IdentityId id, const SignInOrigin& origin) const;
    std::uint64_t token_count(IdentityId id) const;
    // Returns whether a caller can still authenticate as the identity without signing in again.
    bool has_credentials(IdentityId id) const;
};

// Returns whether the caller may list and revoke the token without being an operator. Many subjects
// can share an identity, so a caller that has signed in owns only the tokens of its own subject.
bool is_own_token(const AccessState& state, const Caller& caller, const AccessToken& token);

// Returns whether the invitation allows this data directory to join under this name.
bool admits(const AccessToken& invitation, std::string_view name, std::uint64_t incarnation);

// Returns the state in which access control is disabled.
const Ptr<AccessState>& disabled_access_state();
// Returns a state that admits only an operator at the Unix socket. A member uses it until it has
// loaded its own state.
const Ptr<AccessState>& closed_access_state();

}  // namespace gavel::statemachine
