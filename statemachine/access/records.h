#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "statemachine/types.h"

// What access control keeps in the state, from level 3 on (docs/access.md).
namespace gavel::statemachine {

// The revision that made the identity, so a later one of that name inherits nothing.
using IdentityId = std::uint64_t;
inline constexpr IdentityId anonymous_id = 0;
inline constexpr IdentityId socket_id = ~IdentityId{0};  // An operator at a Unix socket.
inline constexpr IdentityId invited_id = socket_id - 1;

// Random, and no secret: it names a token in lists and logs.
using TokenId = std::uint64_t;

enum class Realm : std::uint8_t { config, locks, members };

// One bit for each verb.
using Verbs = std::uint8_t;
namespace verb {
inline constexpr Verbs read = 1;
inline constexpr Verbs write = 2;
inline constexpr Verbs acquire = 4;
inline constexpr Verbs break_lock = 8;
inline constexpr Verbs quota = 16;
inline constexpr Verbs schema = 32;
inline constexpr Verbs history = 64;
inline constexpr Verbs backup = 128;
}  // namespace verb

struct Rule {
    Realm realm{};
    std::string name{};  // Empty, or ending in '/': all names that begin so. Else that one name.
    Verbs verbs{};
    bool operator==(const Rule&) const = default;
};

struct Policy {
    std::string name{};
    std::vector<Rule> rules{};
    bool is_operator{};
    Revision revision{};  // Of its latest change.
    bool operator==(const Policy&) const = default;
};

// How much one identity may take of what all share; 0: no bound of its own.
struct Allowance {
    std::uint64_t sessions{};
    std::uint64_t idempotency_keys{};
    std::uint64_t waits{};  // Places in queues.
    // Each member counts these two by itself.
    std::uint64_t streams{};
    std::uint64_t rate{};  // Requests in a second.
    bool operator==(const Allowance&) const = default;
};

struct Identity {
    std::string name{};
    std::vector<std::string> policies{};
    std::vector<std::string> certificates{};  // "uri:…", "dns:…" or "cn:…"
    Allowance allowance{};
    IdentityId id{};
    Revision revision{};  // Of its latest change.
    bool operator==(const Identity&) const = default;
};

// Proves an identity, or invites one newcomer.
struct AccessToken {
    TokenId id{};
    std::string digest{};  // SHA-256 of its secret.
    std::string identity{};
    std::string invites{};  // A member's name, in place of an identity.
    std::string note{};
    TimeMs created_at{};
    TimeMs expires_at{};  // By the age clock; 0: never.
    TimeMs used_at{};     // A date; 0: not yet.
    // The directory that joined by this invitation, and may ask again.
    std::uint64_t incarnation{};
    bool operator==(const AccessToken&) const = default;
};

// There from the moment when access control is switched on.
struct AccessSwitch {
    Revision enabled{};
    Revision narrowed{};  // When anonymous first lost a right; 0: it has not.
    bool operator==(const AccessSwitch&) const = default;
};

// The proof that the member which took a request has checked. Whose it is, and whether it still
// counts, is looked up when the request takes effect.
struct Caller {
    enum class By : std::uint8_t { nothing, token, certificate, socket };
    By by{};
    TokenId token{};
    // Of its certificate, as in Identity::certificates, the most telling first. The first one that
    // an identity lists counts; without one the caller is anonymous.
    std::vector<std::string> names{};
    bool operator==(const Caller&) const = default;

    std::size_t bytes() const {
        std::size_t sum = 0;
        for (const std::string& name : names) sum += name.size();
        return sum;
    }
};

}  // namespace gavel::statemachine
