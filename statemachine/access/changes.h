#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "statemachine/access/records.h"

// These are the changes that a ChangeAccess command can make. The state machine assigns identity
// IDs, revisions and dates itself.
namespace gavel::statemachine {

struct AddToken {
    TokenId id{};
    std::string digest{};
    std::string identity{};
    std::string invites{};  // An invitation has this member name instead of an identity.
    std::string note{};
    DurationMs ttl{};  // With 0 the token never expires.
    bool operator==(const AddToken&) const = default;
};

// Creates the policies "operators" and "everything", and the identity "anonymous". It changes
// nothing if access control is already enabled.
struct EnableAccess {
    bool is_closed{};  // If set, "anonymous" starts with no policy instead of "everything".
    std::optional<AddToken> first_operator{};  // The token's identity is created, too.
    bool operator==(const EnableAccess&) const = default;
};

struct SetPolicy {
    Policy policy{};
    bool operator==(const SetPolicy&) const = default;
};
struct RemovePolicy {
    std::string name{};
    bool operator==(const RemovePolicy&) const = default;
};
struct SetIdentity {
    Identity identity{};
    bool operator==(const SetIdentity&) const = default;
};
// Removes an identity and its tokens.
struct RemoveIdentity {
    std::string name{};
    bool operator==(const RemoveIdentity&) const = default;
};
struct RemoveToken {
    TokenId id{};
    bool operator==(const RemoveToken&) const = default;
};

// The following changes exist from level 8 on.
struct SetIssuer {
    Issuer issuer{};
    bool operator==(const SetIssuer&) const = default;
};
// Removes an issuer and the tokens that were issued for its JWTs.
struct RemoveIssuer {
    std::string name{};
    bool operator==(const RemoveIssuer&) const = default;
};
// Issues a token for a JWT that the receiving member has verified. If that JWT already has a token
// with more than half of its lifetime left, the outcome names that token instead.
struct SignIn {
    TokenId id{};
    std::string digest{};
    std::string identity{};
    SignInOrigin origin{};
    Revision issuer_revision{};  // The JWT was verified against this version of the issuer.
    bool may_be_operator{};      // This is false if the identity's name was taken from a claim.
    // From level 9 on: the caller also presented a valid token of this identity and issuer.
    bool is_renewal{};
    // From level 9 on: the JWT matches these of Issuer::grants, so the identity is a person's.
    std::vector<std::uint64_t> grants{};
    TimeMs issued_at{};  // This is the "iat" claim of a person's JWT, or 0.
    bool operator==(const SignIn&) const = default;
};
// Gives the caller a successor of the token that it presented.
struct RotateToken {
    TokenId id{};
    std::string digest{};
    DurationMs grace{};  // The presented token stays valid for at most this long.
    bool operator==(const RotateToken&) const = default;
};

// From level 9 on: like RemoveToken, but needs no permission. Unless the caller is an operator, it
// finds only the tokens for which is_own_token() holds.
struct RemoveOwnToken {
    TokenId id{};
    bool operator==(const RemoveOwnToken&) const = default;
};

// From level 9 on: a JWT that the receiving member has verified matches no rule and no grant. If
// its subject is a person, that person loses all policies and tokens.
struct WithdrawPerson {
    SignInOrigin origin{};
    Revision issuer_revision{};  // As in SignIn.
    TimeMs issued_at{};          // As in SignIn.
    bool operator==(const WithdrawPerson&) const = default;
};

using AccessChange = std::variant<EnableAccess, SetPolicy, RemovePolicy, SetIdentity,
                                  RemoveIdentity, AddToken, RemoveToken, SetIssuer, RemoveIssuer,
                                  SignIn, RotateToken, RemoveOwnToken, WithdrawPerson>;

}  // namespace gavel::statemachine
