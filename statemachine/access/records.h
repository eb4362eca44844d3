#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "statemachine/types.h"

// These are the rows that access control stores from format level 3 on (docs/access.md).
namespace gavel::statemachine {

// An identity's ID is the revision that created it, so a later identity with the same name inherits
// nothing.
using IdentityId = std::uint64_t;
inline constexpr IdentityId anonymous_id = 0;
inline constexpr IdentityId socket_id = ~IdentityId{0};  // This is an operator at a Unix socket.
inline constexpr IdentityId invited_id = socket_id - 1;

// A token's ID is random but not secret. It identifies the token in lists and logs.
using TokenId = std::uint64_t;

enum class Realm : std::uint8_t { config, locks, members };

// Each verb is one bit.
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
    // An empty name or one that ends in '/' is a prefix. Any other name must match exactly.
    std::string name{};
    Verbs verbs{};
    // If set, each "${identity}" in the name stands for the caller's name. Rules that were stored
    // below level 8 never have this, so they keep their literal meaning.
    bool is_template{};
    // The policy has allowed reading these keys since this revision. It is 0 if that is the
    // policy's own revision, and always below level 9.
    Revision read_granted{};
    bool operator==(const Rule&) const = default;
};

// Limits one identity's use of shared resources. A value of 0 means that the limit is not set.
struct Allowance {
    std::uint64_t sessions{};
    std::uint64_t idempotency_keys{};
    std::uint64_t waits{};  // This counts entries in lock queues.
    // Each member enforces these two limits separately.
    std::uint64_t streams{};
    std::uint64_t rate{};  // This counts requests per second.

    // The other limits exist from level 8 on. IdentityUsage says what they count.
    std::uint64_t locks{};
    std::uint64_t lock_bytes{};
    std::uint64_t lock_delays{};
    std::uint64_t clients{};
    std::uint64_t tokens{};
    std::uint64_t registrations{};  // Each member counts its own Consul services and checks.
    bool operator==(const Allowance&) const = default;
};

struct Policy {
    std::string name{};
    std::vector<Rule> rules{};
    bool is_operator{};
    Revision revision{};  // This is the revision of the latest change.
    // These are the default limits of the policy's identities, from level 8 on.
    Allowance allowance{};
    bool operator==(const Policy&) const = default;

    Revision granted_at(const Rule& rule) const {
        return rule.read_granted != 0 ? rule.read_granted : revision;
    }
};

// Marks an identity that a sign-in has created from the grants of an issuer.
struct Person {
    std::string issuer{};   // This is Issuer::name.
    std::string subject{};  // Only JWTs with this "sub" claim sign in as the identity.
    std::vector<std::uint64_t> grants{};  // These are positions in Issuer::grants.
    TimeMs issued_at{};   // This is the "iat" claim of the newest JWT that was accepted.
    TimeMs expires_at{};  // This is a time of the age clock, or 0 while the person has a token.
    bool operator==(const Person&) const = default;
};

struct Identity {
    std::string name{};
    std::vector<std::string> policies{};
    std::vector<std::string> certificates{};  // Each name has the form "uri:…", "dns:…" or "cn:…".
    Allowance allowance{};
    IdentityId id{};
    Revision revision{};  // This is the revision of the latest change.
    // These are the revisions since which it has had each policy. The list is empty if all are
    // `revision`, and always below level 9.
    std::vector<Revision> assigned{};
    std::optional<Person> person{};  // This exists from level 9 on.
    bool operator==(const Identity&) const = default;

    Revision assigned_at(std::size_t policy) const {
        return assigned.empty() ? revision : assigned[policy];
    }
};

// Requires a claim of a JWT to match a pattern, in which '*' matches any text.
struct ClaimPattern {
    std::string claim{};  // This is a top-level name, or a JSON Pointer if it starts with '/'.
    std::string pattern{};
    bool operator==(const ClaimPattern&) const = default;
};

// Maps the JWTs that match all the patterns to an identity.
struct ClaimRule {
    std::vector<ClaimPattern> claims{};
    std::string identity{};  // Each "${CLAIM}" in it stands for the value of that claim.
    bool operator==(const ClaimRule&) const = default;
};

// Gives a policy to each person whose JWT matches all the patterns.
struct PolicyGrant {
    std::vector<ClaimPattern> claims{};
    std::string policy{};
    bool operator==(const PolicyGrant&) const = default;

    std::size_t claim_bytes() const {
        std::size_t sum = 0;
        for (const ClaimPattern& one : claims) sum += one.claim.size() + one.pattern.size();
        return sum;
    }
};

// A platform whose JWTs can be exchanged for access tokens, from level 8 on. The member that
// receives a JWT verifies it, so the state machine does not interpret the keys or the rules.
struct Issuer {
    std::string name{};
    std::string issuer{};  // The "iss" claim must equal this.
    std::string audience{};
    std::string keys{};              // This is a JWK Set with only public keys.
    std::vector<ClaimRule> rules{};  // The first rule that matches decides.
    DurationMs token_ttl{};
    Revision revision{};  // This is the revision of the latest change.
    // From level 9 on, the members fetch the keys from this URL if it is set. They trust the CAs in
    // this PEM text, or the system's if it is empty.
    std::string keys_url{};
    std::string keys_ca{};
    // From level 9 on, a JWT that matches no rule gets the policies of all grants that it matches.
    std::vector<PolicyGrant> grants{};
    std::string name_claim{};  // This claim names the person. If it is empty, "sub" does.
    bool operator==(const Issuer&) const = default;
};

// Says which JWT an access token was issued for.
struct SignInOrigin {
    std::string issuer{};  // This is Issuer::name.
    std::string subject{};
    std::string jwt_digest{};  // This is the SHA-256 hash of the whole JWT.
    bool operator==(const SignInOrigin&) const = default;
};

// Authenticates an identity, or invites one member to join.
struct AccessToken {
    TokenId id{};
    std::string digest{};  // This is the SHA-256 hash of the secret.
    std::string identity{};
    std::string invites{};  // An invitation has this member name instead of an identity.
    std::string note{};
    TimeMs created_at{};
    TimeMs expires_at{};  // This is a time of the age clock, or 0 for no expiry.
    TimeMs used_at{};     // This is a date, or 0 if the token is unused.
    // Identifies the data directory that joined with this invitation, which may repeat its request.
    std::uint64_t incarnation{};
    // These two exist from level 8 on.
    std::optional<SignInOrigin> origin{};
    TokenId replaces{};  // This token was created by rotating that one, or 0.
    bool operator==(const AccessToken&) const = default;
};

// This row exists once access control has been enabled.
struct AccessSwitch {
    Revision enabled{};
    Revision narrowed{};  // "anonymous" first lost a right at this revision, or never if 0.
    bool operator==(const AccessSwitch&) const = default;
};

// Holds the credentials that the receiving member has verified. The state machine looks up their
// identity, and whether they are still valid, when the request takes effect.
struct Caller {
    enum class By : std::uint8_t { nothing, token, certificate, socket };
    By by{};
    TokenId token{};
    // These are the certificate's names in the form of Identity::certificates, the most specific
    // first. The first name that an identity lists decides. If none is listed, the caller is
    // anonymous.
    std::vector<std::string> names{};
    bool operator==(const Caller&) const = default;

    std::size_t bytes() const {
        std::size_t sum = 0;
        for (const std::string& name : names) sum += name.size();
        return sum;
    }
};

}  // namespace gavel::statemachine
