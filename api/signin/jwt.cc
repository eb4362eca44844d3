#include "api/signin/jwt.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>
#include <vector>

#include "api/access/documents.h"
#include "api/signin/issuer.h"
#include "api/signin/key_set.h"
#include "base/base64.h"
#include "statemachine/access/people.h"
#include "statemachine/limits.h"
#include "tls/jws.h"
#include "tls/token.h"

namespace gavel::api::signin {
namespace {

// Verifies the signature of one JWT. It remembers its results, because issuers may share keys.
class SignatureVerifier {
public:
    explicit SignatureVerifier(const Jwt& jwt) : jwt_(jwt) {}

    bool is_signed_by(const statemachine::Issuer& issuer) {
        for (const IssuerKey& key : read_key_set(issuer.keys)) {
            if (may_use(key) && is_signed_with(key.key)) return true;
        }
        return false;
    }

private:
    bool may_use(const IssuerKey& key) const {
        return (key.id.empty() || jwt_.key_id.empty() || key.id == jwt_.key_id) &&
               (key.algorithm.empty() || key.algorithm == jwt_.algorithm) &&
               tls::is_jws_algorithm_for(jwt_.algorithm, key.key.type);
    }

    bool is_signed_with(const tls::JwsKey& key) {
        for (const auto& [tried, is_valid] : results_) {
            if (tried == key) return is_valid;
        }
        if (results_.size() == signature_checks_max) return false;
        const auto message = std::string_view(jwt_.text).substr(0, jwt_.text.rfind('.'));
        results_.emplace_back(key, tls::verify_jws(key, jwt_.algorithm, message, jwt_.signature));
        return results_.back().second;
    }

    const Jwt& jwt_;
    std::vector<std::pair<tls::JwsKey, bool>> results_;
};

bool has_audience(const JsonFields& claims, std::string_view audience) {
    const JsonField* claim = find_field(claims, "aud");
    if (claim == nullptr) return false;
    if (claim->kind == JsonField::Kind::text) return claim->text == audience;
    const auto listed = parse_json_array(claim->raw, claim->raw.size());
    return listed && std::ranges::count(*listed, audience, &JsonField::text) > 0;
}

// A date is a number of seconds, which may have a fraction. Returns nothing for anything else.
std::optional<double> date_in_ms(const JsonField& claim) {
    double seconds = 0;
    const auto parsed =
        std::from_chars(claim.raw.data(), claim.raw.data() + claim.raw.size(), seconds);
    if (claim.kind != JsonField::Kind::number || parsed.ec != std::errc()) return std::nullopt;
    return seconds * 1'000;
}

std::optional<JwtFault> check_jwt_times(const JsonFields& claims, statemachine::TimeMs now) {
    const JsonField* expiry = find_field(claims, "exp");
    const auto expires_at = expiry != nullptr ? date_in_ms(*expiry) : std::nullopt;
    if (!expires_at) return JwtFault::invalid_times;
    if (*expires_at <= static_cast<double>(now - clock_leeway_ms)) return JwtFault::expired;
    for (const std::string_view name : {"nbf", "iat"}) {
        const JsonField* start = find_field(claims, name);
        if (start == nullptr) continue;
        const auto starts_at = date_in_ms(*start);
        if (!starts_at) return JwtFault::invalid_times;
        if (*starts_at > static_cast<double>(now + clock_leeway_ms)) return JwtFault::not_yet_valid;
    }
    return std::nullopt;
}

// check_jwt_times() must have ensured that "iat" is a date, and not far in the future.
statemachine::TimeMs issue_time(const JsonFields& claims) {
    const JsonField* issued = find_field(claims, "iat");
    if (issued == nullptr) return 0;
    return static_cast<statemachine::TimeMs>(std::max(date_in_ms(*issued).value_or(0), 0.0));
}

statemachine::SignInOrigin origin_of(const Jwt& jwt, const statemachine::Issuer& issuer) {
    return {.issuer = issuer.name, .subject = jwt.subject, .jwt_digest = tls::digest_jwt(jwt.text)};
}

// The result counts only if the issuer has signed the JWT.
Result<statemachine::SignIn, JwtFault> check_jwt_claims(const Jwt& jwt, const JsonFields& claims,
                                                        const statemachine::Issuer& issuer,
                                                        statemachine::TimeMs now) {
    if (!has_audience(claims, issuer.audience)) return JwtFault::wrong_audience;
    if (const auto fault = check_jwt_times(claims, now)) return *fault;
    const JsonField* subject = find_field(claims, "sub");
    if (subject != nullptr && !is_plain_text(*subject, statemachine::subject_bytes_max))
        return JwtFault::invalid_subject;
    statemachine::SignIn change{.origin = origin_of(jwt, issuer),
                                .issuer_revision = issuer.revision};
    for (const statemachine::ClaimRule& rule : issuer.rules) {
        auto identity = apply_claim_rule(rule, claims);
        // Earlier versions have stored such rules.
        if (!identity || admits_strangers(issuer.issuer, rule)) continue;
        if (check_access_name(*identity)) return JwtFault::invalid_identity;
        change.identity = *std::move(identity);
        change.may_be_operator = !takes_identity_from_claim(rule);
        return change;
    }

    change.grants = matching_grants(issuer, claims);
    if (change.grants.empty()) return JwtFault::no_rule;
    auto name = name_from_claims(issuer, claims);
    if (!name || jwt.subject.empty()) return JwtFault::no_name;
    change.identity = *std::move(name);
    change.issued_at = issue_time(claims);
    return change;
}

}  // namespace

std::string describe(JwtFault fault) {
    switch (fault) {
        case JwtFault::too_large:
            return "the JWT has more than " + std::to_string(jwt_bytes_max) + " bytes";
        case JwtFault::malformed:
            return "the JWT is malformed: it must have three base64url parts, of which the first "
                   "two are JSON objects without duplicate fields";
        case JwtFault::unsupported_algorithm:
            return "the JWT's algorithm must be RS256, RS384, RS512, PS256, PS384, PS512, ES256, "
                   "ES384, ES512 or EdDSA";
        case JwtFault::critical_header:
            return "the JWT has the header parameter crit, which is not supported";
        case JwtFault::unverified:
            return "the JWT's signature cannot be verified: its issuer (iss) is not registered, or "
                   "none of the registered keys has signed it";
        case JwtFault::wrong_issuer:
            return "a registered key has signed the JWT, but its issuer (iss) differs from the "
                   "registered one";
        case JwtFault::wrong_audience:
            return "the JWT has the wrong audience (aud)";
        case JwtFault::invalid_times:
            return "the JWT must have an expiry time (exp), and exp, nbf and iat must be numbers";
        case JwtFault::expired:
            return "the JWT has expired";
        case JwtFault::not_yet_valid:
            return "the JWT is not valid yet (nbf or iat); check the clocks of the issuer and the "
                   "members";
        case JwtFault::invalid_subject:
            return "the JWT's subject (sub) must be a string of at most " +
                   std::to_string(statemachine::subject_bytes_max) +
                   " bytes without control characters";
        case JwtFault::no_rule:
            return "no rule of the issuer matches the JWT's claims, and no grant does";
        case JwtFault::no_name:
            return "the JWT must have a subject (sub) and the claim that the issuer's name_claim "
                   "names; an e-mail address must not be marked as unverified (email_verified)";
        case JwtFault::invalid_identity:
            break;
    }
    return "the matching rule makes an invalid identity name from the JWT's claims";
}

Result<Jwt, JwtFault> parse_jwt(std::string_view text) {
    if (text.size() > jwt_bytes_max) return JwtFault::too_large;
    if (std::ranges::count(text, '.') != 2) return JwtFault::malformed;
    const auto first_dot = text.find('.');
    const auto last_dot = text.rfind('.');
    const auto header_text = decode_base64url(text.substr(0, first_dot));
    const auto claims_text = decode_base64url(text.substr(first_dot + 1, last_dot - first_dot - 1));
    const auto signature = decode_base64url(text.substr(last_dot + 1));
    if (!header_text || !claims_text || !signature) return JwtFault::malformed;
    const auto header = parse_json_object(*header_text);
    const auto claims = parse_json_object(*claims_text);
    if (!header || !claims) return JwtFault::malformed;
    if (!tls::is_jws_algorithm(text_field(*header, "alg"))) return JwtFault::unsupported_algorithm;
    if (find_field(*header, "crit") != nullptr) return JwtFault::critical_header;
    return Jwt{.text = std::string(text),
               .algorithm = std::string(text_field(*header, "alg")),
               .key_id = std::string(text_field(*header, "kid")),
               .issuer = std::string(text_field(*claims, "iss")),
               .subject = std::string(text_field(*claims, "sub")),
               .claims = *claims_text,
               .signature = *signature};
}

Result<statemachine::SignIn, JwtFault> verify_jwt(const Jwt& jwt,
                                                  const statemachine::AccessState& access_state,
                                                  statemachine::TimeMs now) {
    const auto claims = parse_json_object(jwt.claims);
    if (!claims) return JwtFault::malformed;
    SignatureVerifier verifier(jwt);
    JwtFault furthest = JwtFault::unverified;
    for (const auto& [name, issuer] : access_state.issuers) {
        if (issuer->issuer != jwt.issuer || !verifier.is_signed_by(*issuer)) continue;
        auto checked = check_jwt_claims(jwt, *claims, *issuer, now);
        if (checked) return checked;
        furthest = std::max(furthest, checked.error());
    }
    if (furthest != JwtFault::unverified || jwt.key_id.empty()) return furthest;
    // The search spares each unknown JWT the parsing of all key sets.
    JsonWriter key_id;
    const std::string stored_id = key_id.text("kid", jwt.key_id).take();
    for (const auto& [name, issuer] : access_state.issuers) {
        if (issuer->keys.contains(stored_id) && verifier.is_signed_by(*issuer))
            return JwtFault::wrong_issuer;
    }
    return furthest;
}

std::optional<statemachine::WithdrawPerson> withdrawal_by(
    const Jwt& jwt, const statemachine::AccessState& access_state, statemachine::TimeMs now) {
    if (access_state.people == 0) return std::nullopt;
    const auto claims = parse_json_object(jwt.claims);
    if (!claims) return std::nullopt;
    SignatureVerifier verifier(jwt);
    for (const auto& [name, issuer] : access_state.issuers) {
        if (issuer->issuer != jwt.issuer || issuer->grants.empty()) continue;
        const auto checked = check_jwt_claims(jwt, *claims, *issuer, now);
        if (checked || checked.error() != JwtFault::no_rule || !verifier.is_signed_by(*issuer))
            continue;
        statemachine::WithdrawPerson change{.origin = origin_of(jwt, *issuer),
                                            .issuer_revision = issuer->revision,
                                            .issued_at = issue_time(*claims)};
        if (!people_withdrawn_by(access_state, change).empty()) return change;
    }
    return std::nullopt;
}

}  // namespace gavel::api::signin
