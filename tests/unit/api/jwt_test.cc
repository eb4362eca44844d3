// These tests cover the verification of JWTs, and the documents of issuers.

#include "api/signin/jwt.h"

#include <gmock/gmock.h>
#include <openssl/err.h>
#include <openssl/hmac.h>

#include "api/signin/issuer.h"
#include "api/signin/key_set.h"
#include "base/base64.h"
#include "tests/unit/api/jwt_signer.h"

namespace gavel::api::testing {
namespace {

class Jwts : public ::testing::Test {
protected:
    using Json = nlohmann::json;
    using Fault = signin::JwtFault;
    // This is the identity of an accepted JWT, or why it was rejected.
    using Verdict = std::variant<std::string, Fault>;
    static constexpr std::int64_t now_s = 1'700'000'000;

    Jwts() { trust({signer.jwk()}); }

    static Json patched(Json base, const Json& patch) {
        base.merge_patch(patch);
        return base;
    }
    static Json rule(const Json& claims, const std::string& identity = "app") {
        return {{"claims", claims}, {"identity", identity}};
    }
    static Json document(const std::vector<Json>& keys, const Json& patch = Json::object()) {
        return patched({{"issuer", "https://ci"},
                        {"audience", "gavel"},
                        {"keys", {{"keys", keys}}},
                        {"rules", Json::array({rule({{"iss", "*"}})})}},
                       patch);
    }
    void trust(const std::vector<Json>& keys, const Json& patch = Json::object(),
               const std::string& name = "ci") {
        const auto issuer = signin::parse_issuer(name, document(keys, patch).dump());
        ASSERT_TRUE(issuer) << issuer.error().detail;
        state.issuers.set(name, std::make_shared<const statemachine::Issuer>(*issuer));
    }
    void use_rules(const std::vector<Json>& rules) { trust({signer.jwk()}, {{"rules", rules}}); }
    static std::string error_of(const Json& body) {
        const auto issuer = signin::parse_issuer("ci", body.dump());
        return issuer ? "" : issuer.error().detail;
    }

    static std::string claims(const Json& patch = Json::object()) {
        return patched(
                   {{"iss", "https://ci"}, {"aud", "gavel"}, {"sub", "job"}, {"exp", now_s + 9}},
                   patch)
            .dump();
    }
    static std::string signed_by(const JwtSigner& by, const std::string& algorithm,
                                 const Json& header = Json::object()) {
        return by.sign(algorithm, patched({{"alg", algorithm}}, header).dump(), claims());
    }
    std::string with_claims(const std::string& text) const {
        return signer.sign("ES256", R"({"alg":"ES256"})", text);
    }
    Verdict check(const std::string& text) const {
        const auto jwt = signin::parse_jwt(text);
        if (!jwt) return jwt.error();
        const auto verified = signin::verify_jwt(*jwt, state, now_s * 1'000);
        return verified ? Verdict(verified->identity) : Verdict(verified.error());
    }
    Verdict check_claims(const Json& patch) const { return check(with_claims(claims(patch))); }

    const Verdict accepted = "app";
    const Verdict unverified = Fault::unverified;
    const JwtSigner signer{"P-256"};
    statemachine::AccessState state;
};

TEST_F(Jwts, AreVerifiedWithEveryAlgorithmAndRejectedAfterAnyChange) {
    const std::map<std::string, std::vector<std::string>> algorithms{
        {"RSA", {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}},
        {"P-256", {"ES256"}},
        {"P-384", {"ES384"}},
        {"P-521", {"ES512"}},
        {"Ed25519", {"EdDSA"}},
        {"Ed448", {"EdDSA"}}};
    for (const auto& [type, names] : algorithms) {
        const JwtSigner key(type);
        trust({key.jwk()});
        for (const std::string& algorithm : names) {
            SCOPED_TRACE(algorithm);
            const std::string jwt = signed_by(key, algorithm);
            const std::string header = jwt.substr(0, jwt.find('.') + 1);
            const std::string message = jwt.substr(0, jwt.rfind('.') + 1);
            const std::string signature = decode_base64url(jwt.substr(message.size())).value();
            std::string flipped = signature;
            flipped[9] ^= 1;

            EXPECT_EQ(check(jwt), accepted);
            EXPECT_EQ(
                check(header + base64url(claims({{"sub", "x"}})) + '.' + base64url(signature)),
                unverified);
            for (const std::string& wrong : {flipped, signature.substr(1), signature + '\0',
                                             std::string(), std::string(signature.size(), '\0')}) {
                EXPECT_EQ(check(message + base64url(wrong)), unverified);
            }
            EXPECT_EQ(ERR_peek_error(), 0U);
        }
    }
}

TEST_F(Jwts, AreRejectedWithoutAnAsymmetricAlgorithm) {
    const Verdict unsupported = Fault::unsupported_algorithm;
    for (const char* header : {R"({"alg":"none"})", R"({"alg":"es256"})", R"({"alg":1})", "{}"})
        EXPECT_EQ(check(base64url(header) + '.' + base64url(claims()) + '.'), unsupported);

    const std::string message = base64url(R"({"alg":"HS256"})") + '.' + base64url(claims());
    const std::string public_key = signer.jwk().dump();
    std::string mac(32, '\0');
    HMAC(EVP_sha256(), public_key.data(), static_cast<int>(public_key.size()),
         reinterpret_cast<const unsigned char*>(message.data()), message.size(),
         reinterpret_cast<unsigned char*>(mac.data()), nullptr);
    EXPECT_EQ(check(message + '.' + base64url(mac)), unsupported);
}

TEST_F(Jwts, NeedAnAlgorithmThatTheKeyAllows) {
    EXPECT_EQ(check(signed_by(signer, "ES384")), unverified);
    EXPECT_EQ(check(signed_by(signer, "ES256", {{"alg", "RS256"}})), unverified);

    const JwtSigner rsa("RSA");
    trust({rsa.jwk({{"alg", "RS256"}})});
    EXPECT_EQ(check(signed_by(rsa, "RS256")), accepted);
    EXPECT_EQ(check(signed_by(rsa, "PS256")), unverified);
    EXPECT_EQ(check(signed_by(rsa, "PS256", {{"alg", "RS256"}})), unverified);
}

TEST_F(Jwts, AreVerifiedWithTheKeyThatTheyNameWhileItIsRegistered) {
    const JwtSigner next("P-256");
    trust({signer.jwk({{"kid", "old"}}), next.jwk({{"kid", "new"}})});
    const std::string old_jwt = signed_by(signer, "ES256", {{"kid", "old"}});
    const std::string new_jwt = signed_by(next, "ES256", {{"kid", "new"}});

    EXPECT_EQ(check(old_jwt), accepted);
    EXPECT_EQ(check(new_jwt), accepted);
    EXPECT_EQ(check(signed_by(next, "ES256")), accepted);
    EXPECT_EQ(check(signed_by(next, "ES256", {{"kid", "old"}})), unverified);
    EXPECT_EQ(check(signed_by(next, "ES256", {{"kid", "unknown"}})), unverified);

    trust({next.jwk()});
    EXPECT_EQ(check(old_jwt), unverified);
    EXPECT_EQ(check(new_jwt), accepted);
}

TEST_F(Jwts, CannotBringTheirOwnKeyOrExtensions) {
    const JwtSigner other("P-256");
    EXPECT_EQ(check(signed_by(other, "ES256", {{"jwk", other.jwk()}})), unverified);
    EXPECT_EQ(check(signed_by(signer, "ES256", {{"jku", "unused"}, {"x5u", "unused"}})), accepted);
    EXPECT_EQ(check(signed_by(signer, "ES256", {{"crit", Json::array({"b64"})}})),
              Verdict(Fault::critical_header));
}

TEST_F(Jwts, AreVerifiedAgainstABoundedNumberOfKeys) {
    std::vector<Json> keys;
    keys.reserve(signin::signature_checks_max + 1);
    for (std::size_t i = 0; i < signin::signature_checks_max; ++i)
        keys.push_back(JwtSigner("P-256").jwk({{"kid", std::to_string(i)}}));
    keys.push_back(signer.jwk({{"kid", "last"}}));
    trust(keys);

    EXPECT_EQ(check(signed_by(signer, "ES256")), unverified);
    EXPECT_EQ(check(signed_by(signer, "ES256", {{"kid", "last"}})), accepted);
}

TEST_F(Jwts, RevealNothingAboutTheIssuersWithoutAValidSignature) {
    const JwtSigner other("P-256");
    for (const Json& patch : {Json{{"iss", "other"}}, Json{{"aud", "other"}}, Json{{"exp", 1}}})
        EXPECT_EQ(check(other.sign("ES256", R"({"alg":"ES256"})", claims(patch))), unverified);
    for (const Json& issuer : {Json("https://ci/"), Json(), Json::array({"https://ci"})})
        EXPECT_EQ(check_claims({{"iss", issuer}}), unverified);
}

TEST_F(Jwts, LearnThatTheirIssuerDiffersIfARegisteredKeyHasSignedThem) {
    trust({signer.jwk({{"kid", "1"}})}, {{"issuer", "https://ci/"}});
    EXPECT_EQ(check(signed_by(signer, "ES256", {{"kid", "1"}})), Verdict(Fault::wrong_issuer));
    EXPECT_EQ(check(signed_by(JwtSigner("P-256"), "ES256", {{"kid", "1"}})), unverified);
}

TEST_F(Jwts, DoNotMatchAStoredRuleThatAdmitsAWholePublicIssuer) {
    trust({signer.jwk()}, {{"issuer", "https://gitlab.com"}});
    EXPECT_EQ(check_claims({{"iss", "https://gitlab.com"}}), Verdict(Fault::no_rule));
}

TEST_F(Jwts, AreTriedWithEachIssuerOfTheSameName) {
    const JwtSigner other("P-256");
    trust({other.jwk()}, {{"rules", Json::array({rule({{"sub", "*"}}, "other")})}}, "other");
    for (std::size_t i = 0; i <= signin::signature_checks_max; ++i)
        trust({signer.jwk()}, {{"audience", "elsewhere"}}, 'a' + std::to_string(i));

    EXPECT_EQ(check(signed_by(signer, "ES256")), accepted);
    EXPECT_EQ(check(signed_by(other, "ES256")), Verdict("other"));
    EXPECT_EQ(check_claims({{"exp", 1}}), Verdict(Fault::expired));
}

TEST_F(Jwts, NeedTheAudienceAsAStringOrInAnArray) {
    EXPECT_EQ(check_claims({{"aud", Json::array({"vault", "gavel"})}}), accepted);
    for (const char* wrong : {R"("gavel2")", R"(["vault"])", "[]", R"([["gavel"]])", "null", "1"})
        EXPECT_EQ(check_claims({{"aud", Json::parse(wrong)}}), Verdict(Fault::wrong_audience));
}

TEST_F(Jwts, AreValidWithinAMinuteOfTheirTimes) {
    EXPECT_EQ(check_claims({{"exp", now_s - 59}}), accepted);
    EXPECT_EQ(check_claims({{"exp", now_s - 59.5}}), accepted);
    for (const std::int64_t expiry : {now_s - 60, std::int64_t{0}, -now_s})
        EXPECT_EQ(check_claims({{"exp", expiry}}), Verdict(Fault::expired));
    EXPECT_EQ(check_claims({{"exp", nullptr}}), Verdict(Fault::invalid_times));
    for (const char* start : {"nbf", "iat"}) {
        EXPECT_EQ(check_claims({{start, now_s + 60}}), accepted);
        EXPECT_EQ(check_claims({{start, now_s + 61}}), Verdict(Fault::not_yet_valid));
    }
    for (const char* time : {"exp", "nbf", "iat"})
        EXPECT_EQ(check_claims({{time, std::to_string(now_s)}}), Verdict(Fault::invalid_times));
    EXPECT_EQ(check(with_claims(R"({"iss":"https://ci","aud":"gavel","exp":1e999})")),
              Verdict(Fault::invalid_times));
}

TEST_F(Jwts, AreRejectedIfMalformedOrAmbiguous) {
    const std::string jwt = with_claims(claims());
    std::string spare_bits_set = jwt;
    ++spare_bits_set.back();
    const std::string deep = R"({"a":)" + std::string(99, '[') + std::string(99, ']') + '}';
    for (const std::string& text :
         {std::string(), std::string(".."), jwt + ".", jwt + "==", "Bearer " + jwt,
          jwt.substr(0, jwt.rfind('.')), spare_bits_set, with_claims("[]"), with_claims(deep),
          with_claims("{\"sub\":\"\xff\"}"), with_claims(R"({"sub":"x",)" + claims().substr(1)),
          with_claims(R"({"k":{"a":1,"\u0061":2},)" + claims().substr(1)),
          signer.sign("ES256", R"({"alg":"ES256","alg":"none"})", claims())}) {
        EXPECT_EQ(check(text), Verdict(Fault::malformed)) << text;
    }
}

TEST_F(Jwts, HaveABoundedSizeAndSubject) {
    EXPECT_EQ(check_claims({{"padding", std::string(12'000, 'x')}}), accepted);
    EXPECT_EQ(check_claims({{"padding", std::string(12'300, 'x')}}), Verdict(Fault::too_large));
    EXPECT_EQ(check_claims({{"sub", std::string(512, 'x')}}), accepted);
    EXPECT_EQ(check_claims({{"sub", nullptr}}), accepted);
    for (const Json& subject : {Json(std::string(513, 'x')), Json("a\nb"), Json(7)})
        EXPECT_EQ(check_claims({{"sub", subject}}), Verdict(Fault::invalid_subject));
}

TEST_F(Jwts, MatchAPatternOnlyAsAWhole) {
    const std::vector<std::tuple<const char*, const char*, bool>> cases{
        {"ab", "ab", true},     {"ab", "abc", false},     {"ab", "AB", false},
        {"a:*", "a:", true},    {"a:*", "a:b:c", true},   {"a:*", "xa:b", false},
        {"*b", "abb", true},    {"*b", "ba", false},      {"ab*ba", "aba", false},
        {"a*b*b", "ab", false}, {"a*b*c", "acbbc", true}, {"a**", "a", true},
        {"a.?", "abc", false}};
    for (const auto& [pattern, subject, matches] : cases) {
        use_rules({rule({{"sub", pattern}})});
        EXPECT_EQ(check_claims({{"sub", subject}}), matches ? accepted : Verdict(Fault::no_rule))
            << pattern << ' ' << subject;
    }
}

TEST_F(Jwts, MatchNestedClaimsArraysNumbersAndBooleans) {
    const Json more = Json::parse(R"({"k8s.io": {"a/b~": {"name": "x"}}, "groups": ["dev", "ops"],
                                      "id": 42, "protected": true, "https://x/y": "z"})");
    const std::vector<std::tuple<const char*, const char*, bool>> cases{
        {"/k8s.io/a~1b~0/name", "x", true}, {"/k8s.io", "*", false},     {"/k8s.io/no", "*", false},
        {"/sub/name", "*", false},          {"groups", "ops", true},     {"groups", "qa", false},
        {"/groups/0", "dev", true},         {"/groups/0", "ops", false}, {"id", "42", true},
        {"protected", "true", true},        {"https://x/y", "z", true},  {"missing", "*", false}};
    for (const auto& [claim, pattern, matches] : cases) {
        use_rules({rule({{claim, pattern}})});
        EXPECT_EQ(check_claims(more), matches ? accepted : Verdict(Fault::no_rule)) << claim;
    }
}

TEST_F(Jwts, GetTheIdentityOfTheFirstRuleWhoseClaimsAllMatch) {
    use_rules({rule({{"sub", "job"}, {"ref", "main"}}, "deploy"), rule({{"sub", "*"}})});

    EXPECT_EQ(check_claims({{"ref", "main"}}), Verdict("deploy"));
    EXPECT_EQ(check_claims({{"ref", "topic"}}), accepted);
}

TEST_F(Jwts, GetAValidIdentityFromTheirClaimsThatMayNotBeAnOperator) {
    const auto may_be_operator = [this] {
        const auto jwt = signin::parse_jwt(with_claims(claims({{"k", {{"team", "a"}}}})));
        return signin::verify_jwt(*jwt, state, now_s * 1'000)->may_be_operator;
    };
    EXPECT_TRUE(may_be_operator());
    use_rules({rule(Json::object(), "t${/k/team}.${sub}")});
    EXPECT_FALSE(may_be_operator());

    const auto with_team = [this](const Json& team) {
        return check_claims({{"k", {{"team", team}}}});
    };
    EXPECT_EQ(with_team("pay"), Verdict("tpay.job"));
    for (const Json& team : {Json(), Json(""), Json::array({"a"})})
        EXPECT_EQ(with_team(team), Verdict(Fault::no_rule)) << team;
    for (const std::string& team :
         std::vector<std::string>{"Pay", "a/b", "${sub}", std::string(59, 'a')})
        EXPECT_EQ(with_team(team), Verdict(Fault::invalid_identity)) << team;
}

using IssuerDocuments = Jwts;

TEST_F(IssuerDocuments, KeepOnlyWhatVerificationNeedsAndSurviveARoundTrip) {
    const Json key = signer.jwk({{"kid", "1"}, {"use", "sig"}, {"alg", "ES256"}});
    trust({signer.jwk({{"use", "enc"}}), signer.jwk({{"alg", "ECDH-ES"}}),
           signer.jwk({{"crv", "secp256k1"}}), signer.jwk({{"key_ops", Json::array({"wrapKey"})}}),
           patched(key, {{"x5c", Json::array({"AAAA"})}, {"key_ops", Json::array({"verify"})}})});
    JsonWriter writer;
    signin::write_document(writer, *state.issuers.at("ci"));
    const std::string written = writer.take();

    EXPECT_EQ(Json::parse(written),
              document({key}, {{"name", "ci"}, {"token_ttl", "900s"}, {"revision", 0}}));
    EXPECT_EQ(signin::parse_issuer("ci", written).value(), *state.issuers.at("ci"));
}

TEST_F(IssuerDocuments, HaveTheSameRulesInAnyOrderOfTheirClaims) {
    const auto rules_of = [this](const std::string& patterns) {
        const std::string rest = document({signer.jwk()}, {{"rules", nullptr}}).dump().substr(1);
        return signin::parse_issuer(
                   "ci", R"({"rules":[{"identity":"a","claims":)" + patterns + "}]," + rest)
            .value()
            .rules;
    };
    EXPECT_EQ(rules_of(R"({"a":"1","b":"2"})"), rules_of(R"({"b":"2","a":"1"})"));
}

TEST_F(IssuerDocuments, RefuseSecretKeysWithoutShowingThem) {
    for (const Json& key :
         {signer.jwk({{"d", "c2VjcmV0"}}), Json{{"kty", "oct"}, {"k", "c2VjcmV0"}},
          signer.jwk({{"d", "c2VjcmV0"}, {"use", "enc"}})}) {
        const std::string error = error_of(document({signer.jwk(), key}));
        EXPECT_THAT(error, ::testing::StartsWith("keys: key 2 "));
        EXPECT_THAT(error, ::testing::Not(::testing::HasSubstr("c2VjcmV0")));
    }
}

TEST_F(IssuerDocuments, IgnoreWeakOrInvalidKeysIfAnotherIsUsable) {
    const auto rsa = [](std::size_t bytes, const char* exponent = "AQAB", char fill = '\xff') {
        return Json{{"kty", "RSA"}, {"n", base64url(std::string(bytes, fill))}, {"e", exponent}};
    };
    EXPECT_EQ(error_of(document({rsa(256), rsa(1'024)})), "");
    for (const Json& key :
         {rsa(255), rsa(1'025), rsa(256, "AQ"), rsa(256, "Ag"), rsa(256, ""),
          rsa(256, "AQAAAAAAAAAB"), rsa(256, "AQAB", '\xfe'), signer.jwk({{"alg", "ES384"}}),
          signer.jwk({{"kid", 1}}), signer.jwk({{"x", "!"}}), signer.jwk({{"y", "AA"}}),
          signer.jwk({{"y", signer.jwk().at("x")}}),
          Json{{"kty", "RSA"}, {"x5c", Json::array({"AAAA"})}},
          Json{{"kty", "RSA"}, {"use", "enc"}, {"alg", nullptr}}, Json::object(),
          Json{{"kty", "OKP"}, {"crv", "Ed25519"}, {"x", "AAAA"}}}) {
        std::vector<std::string> ignored;
        const auto issuer =
            signin::parse_issuer("ci", document({signer.jwk(), key}).dump(), &ignored);
        ASSERT_TRUE(issuer) << key;
        EXPECT_EQ(issuer->keys, state.issuers.at("ci")->keys) << key;
        EXPECT_THAT(ignored, ::testing::ElementsAre(::testing::StartsWith("key 2 "))) << key;
        EXPECT_THAT(error_of(document({key})), ::testing::StartsWith("keys: ")) << key;
    }
}

class IssuerMistakes : public Jwts {
protected:
    IssuerMistakes() {
        state.identities.set("app", std::make_shared<const statemachine::Identity>());
    }

    // Returns the field that is refused, or an empty text.
    std::string refused(const Json& patch, const std::string& name = "new") const {
        const auto issuer = signin::parse_issuer(name, document({signer.jwk()}, patch).dump());
        const auto problem = signin::reject_mistaken_issuer(issuer.value(), state);
        return problem ? problem->detail.substr(0, problem->detail.find(':')) : "";
    }
    static Json with_rule(const Json& only, const std::string& issuer = "https://ci") {
        return {{"issuer", issuer}, {"rules", Json::array({only})}};
    }
};

TEST_F(IssuerMistakes, IncludeRulesThatNameNoOwnerAtAPublicIssuer) {
    const char* github = "https://token.actions.githubusercontent.com";
    const char* gitlab = "https://gitlab.com";
    const char* google = "https://accounts.google.com";
    const std::vector<std::tuple<const char*, const char*, const char*, bool>> cases{
        {github, "sub", "*", false},
        {github, "ref", "refs/heads/main", false},
        {github, "sub", "repo:*:ref:refs/heads/main", false},
        {github, "sub", "repo:acme*", false},
        {github, "sub", "environment:production", false},
        {github, "repository", "*/shop", false},
        {github, "repository_id", "12*", false},
        {github, "job_workflow_ref", "acme/shared/*", false},
        {github, "sub", "repo:acme/*", true},
        {github, "repository", "acme/*", true},
        {github, "/repository_id", "123", true},
        {gitlab, "sub", "project_path:*", false},
        {gitlab, "ref_protected", "true", false},
        {gitlab, "sub", "project_path:acme/*", true},
        {gitlab, "project_id", "4711", true},
        {google, "email", "*@*", false},
        {google, "email", "*@gmail.com", false},
        {google, "email", "*@developer.gserviceaccount.com", false},
        {google, "email", "*@acme.iam.gserviceaccount.com", true},
        {google, "email", "*@acme.example", true},
        {"https://ci", "sub", "*", true}};
    for (const auto& [issuer, claim, pattern, is_valid] : cases) {
        EXPECT_EQ(refused(with_rule(rule({{claim, pattern}}), issuer)), is_valid ? "" : "rules")
            << issuer << ' ' << claim << '=' << pattern;
    }
    EXPECT_EQ(refused(with_rule(rule(Json::object(), "t-${ref}"), github)), "rules");
    EXPECT_EQ(refused(with_rule(rule(Json::object(), "t-${repository_id}"), github)), "");
}

TEST_F(IssuerMistakes, IncludeSettingsThatCanNeverMatch) {
    for (const char* issuer : {" https://ci", "\"https://ci\"", "https://gitlab.com/",
                               "https://ci/.well-known/openid-configuration"})
        EXPECT_EQ(refused({{"issuer", issuer}}), "issuer") << issuer;
    for (const char* audience : {"gavel ", "'gavel'", R"(["gavel"])", "gavel,vault", "*"})
        EXPECT_EQ(refused({{"audience", audience}}), "audience") << audience;
    const std::vector<std::pair<const char*, const char*>> patterns{
        {"iss", "https://other"}, {" sub", "x"},      {"sub", "x "},
        {"sub", "'x'"},           {"sub", "=x"},      {"sub!", "x"},
        {"ref", "main|dev"},      {"sub", "^job-.*$"}};
    for (const auto& [claim, pattern] : patterns)
        EXPECT_EQ(refused(with_rule(rule({{claim, pattern}}))), "rules") << claim << pattern;
    EXPECT_EQ(refused({{"rules", Json::array()}}), "rules");
    EXPECT_EQ(refused(with_rule(rule({{"sub", "x"}}, "missing"))), "rules");
    EXPECT_EQ(refused(with_rule(rule({{"sub", "auth0|1"}, {"ref", "v1.*"}}))), "");
}

TEST_F(IssuerMistakes, IncludeAnIdentityWithoutFixedTextUnlessItIsStored) {
    const Json any = with_rule(rule(Json::object(), "${sub}"));
    EXPECT_EQ(refused(any, "ci"), "rules");
    EXPECT_EQ(refused(with_rule(rule({{"sub", "job-*"}}, "${sub}"))), "");
    trust({signer.jwk()}, any);
    EXPECT_EQ(refused(any, "ci"), "");
}

TEST_F(IssuerDocuments, NameTheFieldThatIsInvalid) {
    Json many_claims;
    for (char name = 'a'; name <= 'i'; ++name) many_claims[std::string(1, name)] = "*";
    const auto one = [](const Json& only) { return Json::array({only}); };
    const Json any{{"sub", "*"}};
    const std::vector<std::pair<std::string, Json>> cases{
        {"issuer", nullptr},
        {"issuer", std::string(513, 'x')},
        {"audience", nullptr},
        {"audience", ""},
        {"audience", "a\x1b"},
        {"keys", nullptr},
        {"keys", one(signer.jwk())},
        {"keys", {{"keys", Json::array()}}},
        {"keys", {{"keys", one(signer.jwk({{"use", "enc"}}))}}},
        {"keys", {{"keys", std::vector(signin::keys_per_issuer_max + 1, signer.jwk())}}},
        {"keys", {{"keys", std::vector(2, signer.jwk({{"kid", std::string(40'000, 'x')}}))}}},
        {"token_ttl", "999ms"},
        {"token_ttl", "25h"},
        {"name", "other"},
        {"jwks_uri", "unused"},
        {"keys_url", "http://ci/keys"},
        {"keys_url", "https://ann@ci/keys"},
        {"keys_url", "https://ci/a b"},
        {"keys_url", "https://"},
        {"keys_ca", "text"},
        {"rules", std::vector(65, rule(any))},
        {"rules", one(rule(Json::object()))},
        {"rules", one(rule(many_claims))},
        {"rules", one(rule({{"sub", true}}))},
        {"rules", one(rule({{"sub", std::string(513, 'x')}}))},
        {"rules", one({{"claims", any}})},
        {"rules", one({{"claim", any}, {"identity", "${sub}"}})},
        {"rules", one(rule(any, "App"))},
        {"rules", one(rule(any, "anonymous"))},
        {"rules", one(rule(any, "socket"))},
        {"rules", one(rule(any, "a${sub"))},
        {"rules", one(rule(any, "a${}"))}};
    for (const auto& [field, value] : cases) {
        EXPECT_THAT(error_of(document({signer.jwk()}, {{field, value}})),
                    ::testing::StartsWith(field + ": "))
            << value.dump().substr(0, 200);
    }
}

}  // namespace
}  // namespace gavel::api::testing
