#pragma once

#include <optional>
#include <string>
#include <variant>

#include "statemachine/access/records.h"

// What a ChangeAccess may do. The state machine sets ids, revisions and dates itself.
namespace gavel::statemachine {

struct AddToken {
    TokenId id{};
    std::string digest{};
    std::string identity{};
    std::string invites{};  // In place of an identity.
    std::string note{};
    DurationMs ttl{};  // 0: it does not expire.
    bool operator==(const AddToken&) const = default;
};

// Makes the policies "operators" and "everything", and the identity anonymous. Changes nothing if
// access control is on already.
struct EnableAccess {
    bool is_closed{};  // Anonymous begins with no policy, and not with "everything".
    std::optional<AddToken> first_operator{};  // Its identity is made, too.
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
// With its tokens.
struct RemoveIdentity {
    std::string name{};
    bool operator==(const RemoveIdentity&) const = default;
};
struct RemoveToken {
    TokenId id{};
    bool operator==(const RemoveToken&) const = default;
};

using AccessChange = std::variant<EnableAccess, SetPolicy, RemovePolicy, SetIdentity,
                                  RemoveIdentity, AddToken, RemoveToken>;

}  // namespace gavel::statemachine
