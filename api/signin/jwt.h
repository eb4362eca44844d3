#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "statemachine/access/access_state.h"
#include "statemachine/access/changes.h"

// These functions check a JSON Web Token (RFC 7519) against the registered issuers. They use
// nothing that the JWT names, such as a URL or an embedded key. Any thread may call them.
namespace gavel::api::signin {

inline constexpr std::size_t jwt_bytes_max = 16 << 10;
// One JWT is verified against at most this many different keys.
inline constexpr std::size_t signature_checks_max = 16;
inline constexpr statemachine::DurationMs clock_leeway_ms = 60'000;

// Lists the reasons for a rejection in the order of the checks. Those up to `unverified` reveal
// nothing about the issuers.
enum class JwtFault : std::uint8_t {
    too_large,
    malformed,
    unsupported_algorithm,
    critical_header,
    unverified,
    wrong_issuer,
    wrong_audience,
    invalid_times,
    expired,
    not_yet_valid,
    invalid_subject,
    no_rule,
    no_name,
    invalid_identity
};
std::string describe(JwtFault fault);

// A well-formed JWT whose signature has not been verified.
struct Jwt {
    std::string text{};
    std::string algorithm{};
    std::string key_id{};
    std::string issuer{};
    std::string subject{};
    std::string claims{};  // This is a valid JSON object.
    std::string signature{};
};
Result<Jwt, JwtFault> parse_jwt(std::string_view text);

// Returns the change that signs the JWT's bearer in, still without its token. Each issuer with the
// JWT's "iss" is tried in the order of their names. If none accepts it, the fault is that of the
// issuer for which it passed the most checks.
Result<statemachine::SignIn, JwtFault> verify_jwt(const Jwt& jwt,
                                                  const statemachine::AccessState& access_state,
                                                  statemachine::TimeMs now);

// Returns a change that takes a person's access away, if the JWT is valid but shows that its
// subject has left the last group with a grant.
std::optional<statemachine::WithdrawPerson> withdrawal_by(
    const Jwt& jwt, const statemachine::AccessState& access_state, statemachine::TimeMs now);

}  // namespace gavel::api::signin
