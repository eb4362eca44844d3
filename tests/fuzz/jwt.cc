// This target covers sign-in. An input has a JWT's header, its claims and an issuer, with zero
// bytes between them.

#include "api/signin/jwt.h"

#include <memory>

#include "api/signin/issuer.h"
#include "base/base64.h"
#include "tests/fuzz/target.h"

namespace gavel::fuzz {
namespace {

void verify_unsigned_jwt(std::string_view input) {
    constexpr std::string_view separator{"\0", 1};
    static_cast<void>(api::signin::parse_jwt(input));
    const std::string_view header = take_until(input, separator);
    const std::string_view claims = take_until(input, separator);
    const auto issuer = api::signin::parse_issuer("ci", input);
    if (!issuer) return;
    api::JsonWriter written;
    api::signin::write_document(written, *issuer);
    const auto again = api::signin::parse_issuer("ci", written.take());
    demand(again && *again == *issuer, "an issuer that is read and written is read the same");

    const auto jwt = api::signin::parse_jwt(base64url(header) + '.' + base64url(claims) + '.' +
                                            base64url(std::string(64, '\1')));
    if (!jwt) return;
    statemachine::AccessState state;
    state.issuers.set("ci", std::make_shared<const statemachine::Issuer>(*issuer));
    const auto verified = api::signin::verify_jwt(*jwt, state, 0);
    demand(!verified && verified.error() == api::signin::JwtFault::unverified,
           "a JWT without a valid signature learns only that");
    // The fuzzer cannot sign, so the rules are applied directly.
    const auto fields = api::parse_json_object(claims);
    for (const auto& rule : issuer->rules) api::signin::apply_claim_rule(rule, *fields);
}

std::string jwt_input(const std::string& claims, const std::string& rule) {
    // This is the base point of Ed25519.
    const std::string key = base64url('\x58' + std::string(31, '\x66'));
    return std::string(R"({"alg":"EdDSA","kid":"k"})") + '\0' + claims + '\0' +
           R"({"issuer":"i","audience":"a","keys_url":"https://[::1]:1/k?a","token_ttl":"1m","rules":[)" +
           rule + R"(],"keys":{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k","x":")" + key +
           R"("}]}})";
}

Inputs some_jwts() {
    return {jwt_input(R"({"iss":"i","aud":["a"],"exp":9,"sub":"a:b","k":{"n/":[1,"x"]}})",
                      R"({"claims":{"sub":"a*:*","/k/n~1":"x"},"identity":"t-${/k/n~1/0}"})")};
}

Inputs extreme_jwts() {
    const std::string deep = repeated(R"({"a":)", 60) + '[' + repeated("0,", 5'000) + "0]";
    return {std::string(mib, '.'),
            jwt_input(deep + std::string(60, '}'),
                      R"({"identity":"${)" + repeated("/a", 250) + R"(}"})"),
            jwt_input(R"({"iss":"i","sub":")" + std::string(12'000, 'a') + R"("})",
                      R"({"identity":"t","claims":{"sub":")" + repeated("*a", 255) + R"(b"}})")};
}

}  // namespace

Target jwt_target() { return {"jwt", verify_unsigned_jwt, some_jwts, extreme_jwts}; }

}  // namespace gavel::fuzz
