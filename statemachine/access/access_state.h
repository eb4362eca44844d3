#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "statemachine/access/records.h"
#include "statemachine/access/rights.h"

namespace gavel::statemachine {

inline constexpr std::string_view anonymous_name = "anonymous";
inline constexpr std::string_view socket_name = "socket";
inline constexpr std::string_view operators_policy = "operators";
inline constexpr std::string_view everything_policy = "everything";

// Identities, policies and tokens as of one revision. The state hands it out immutable, so any
// thread may judge by it. A change makes another book, in which the Rights of all identities that
// it does not touch are the same objects.
struct AccessBook {
    template <class T>
    using ByName = std::map<std::string, Ptr<T>, std::less<>>;

    Ptr<AccessSwitch> switched{};  // Null: access control is off.
    ByName<Policy> policies{};
    ByName<Identity> identities{};
    std::map<TokenId, Ptr<AccessToken>> tokens{};

    // These follow from the rows above.
    std::map<IdentityId, Ptr<Rights>> rights{};
    std::map<std::string, IdentityId, std::less<>> certificates{};
    std::optional<TimeMs> next_expiry{};

    bool is_on() const { return switched != nullptr; }
    bool is_narrowed() const { return is_on() && switched->narrowed != 0; }

    // Null: the token does not count any more. While access control is off everybody is anonymous,
    // with an operator's rights.
    Ptr<Rights> rights_of(const Caller& caller) const;
    // Null: there is no such identity.
    Ptr<Rights> rights_of(IdentityId id) const;
    Ptr<Rights> rights_of_name(std::string_view name) const;
    Ptr<AccessToken> token(TokenId id) const;
};

// Whether the invitation lets that directory join under that name.
bool admits(const AccessToken& invitation, std::string_view name, std::uint64_t incarnation);

// Of a state in which access control is off.
const Ptr<AccessBook>& book_without_access();
// Lets in nobody but an operator at the socket: for a member that does not know its state yet.
const Ptr<AccessBook>& closed_book();

}  // namespace gavel::statemachine
