// These tests cover the handlers for sign-in and token rotation.

#include <gmock/gmock.h>

#include "api/signin/issuer.h"
#include "tests/unit/api/desk.h"
#include "tests/unit/api/jwt_signer.h"
#include "tls/token.h"

namespace gavel::api::testing {
namespace {

class SigningIn : public ::testing::Test {
protected:
    using Json = nlohmann::json;

    SigningIn() {
        desk.change_access(statemachine::EnableAccess{.is_closed = true});
        admin = desk.enrol("admin", {.is_operator = true});
        app = desk.enrol("app", {}, {.tokens = 3});
        EXPECT_EQ(put_issuer(signer)->status(), 200U);
    }

    std::shared_ptr<FakeCall> put_issuer(const JwtSigner& key) {
        Json body = Json::parse(
            R"({"issuer": "https://ci", "audience": "gavel", "rules": [{"identity": "${team}"}]})");
        body["keys"]["keys"].push_back(key.jwk());
        // Only earlier versions accept a new rule without a fixed prefix.
        if (!desk.gateway.access()->issuers.contains("ci"))
            desk.change_access(
                statemachine::SetIssuer{signin::parse_issuer("ci", body.dump()).value()});
        return desk.put("/v1/access/issuers/ci", body.dump(), {admin});
    }
    std::string mint(const std::string& team = "app") const {
        const Json claims{{"iss", "https://ci"},
                          {"aud", "gavel"},
                          {"sub", "job"},
                          {"team", team},
                          {"exp", desk.gateway.now / 1'000 + 3'600}};
        return signer.sign("ES256", R"({"alg":"ES256"})", claims.dump());
    }
    std::shared_ptr<FakeCall> send(const std::string& jwt, Desk::Headers headers = {}) {
        return desk.send(Method::post, "/v1/access/sign-in", Json{{"jwt", jwt}}.dump(),
                         std::move(headers));
    }
    std::shared_ptr<FakeCall> exchange(const std::string& jwt, Desk::Headers headers = {}) {
        auto call = send(jwt, std::move(headers));
        desk.take_mail();
        return call;
    }
    static Header bearer(const std::shared_ptr<FakeCall>& call) {
        return {"authorization", "Bearer " + call->json().at("token").get<std::string>()};
    }
    std::string identity_of(const Header& token) {
        const auto call = desk.get("/v1/access", {token});
        return call->status() == 200 ? call->json().at("identity").get<std::string>()
                                     : call->code();
    }
    std::size_t writes() const {
        return static_cast<std::size_t>(
            std::ranges::count_if(desk.gateway.submissions, [](const core::Submission& each) {
                return !std::holds_alternative<statemachine::NoteTokenUses>(each.command);
            }));
    }

    const JwtSigner signer{"P-256"};
    Desk desk;
    Header admin;
    Header app;
};

TEST_F(SigningIn, ReturnsAWorkingTokenWhateverTheOtherHeadersSay) {
    const auto call = exchange(mint() + "\r\n", {{"authorization", "Bearer " + tls::make_token()},
                                                 {"idempotency-key", "unused"}});

    ASSERT_EQ(call->status(), 200U);
    EXPECT_EQ(call->field("Cache-Control"), "no-store");
    EXPECT_EQ(call->json().at("expires_in"), "900s");
    EXPECT_FALSE(desk.gateway.submissions.back().idempotency);
    EXPECT_EQ(identity_of(bearer(call)), "app");
}

TEST_F(SigningIn, AnswersARepeatWithTheSameTokenAndItsRemainingTimeWithoutAWrite) {
    const std::string jwt = mint();
    const Json first = exchange(jwt)->json();
    const std::size_t before = writes();
    desk.gateway.now += 60'000;

    const Json again = exchange(jwt)->json();

    EXPECT_EQ(again.at("token"), first.at("token"));
    EXPECT_EQ(again.at("expires_in"), "840s");
    EXPECT_EQ(writes(), before);
    EXPECT_FALSE(desk.gateway.reads.back().stale);
}

TEST_F(SigningIn, GivesConcurrentRequestsWithOneJwtTheSameToken) {
    const std::string jwt = mint();
    const auto first = send(jwt);
    const auto second = exchange(jwt);

    EXPECT_EQ(first->json().at("token"), second->json().at("token"));
    EXPECT_EQ(identity_of(bearer(second)), "app");
}

TEST_F(SigningIn, NeverBringsBackARevokedToken) {
    const std::string jwt = mint();
    const auto first = exchange(jwt);
    desk.remove("/v1/access/tokens/" + first->json().at("id").get<std::string>(), {admin});

    EXPECT_EQ(identity_of(bearer(exchange(jwt))), "app");
    EXPECT_EQ(identity_of(bearer(first)), "unauthenticated");
}

TEST_F(SigningIn, WritesNothingForARefusal) {
    for (int i = 0; i < 2; ++i) EXPECT_EQ(exchange(mint())->status(), 200U);
    const std::size_t before = writes();

    for (const std::string& jwt :
         {mint("admin"), mint("anonymous"), mint("socket"), mint("missing"),
          mint(std::string(64, 'a')), std::string("a.b.c"), std::string(20'000, 'a'),
          std::string(100'000, 'a')}) {
        EXPECT_EQ(exchange(jwt)->code(), "invalid-jwt");
    }
    EXPECT_EQ(exchange(mint())->code(), "limit-reached");
    EXPECT_EQ(writes(), before);
}

TEST_F(SigningIn, SkipsARequestWhoseClientHasLeftOrWhoseTurnComesTooLate) {
    const std::size_t before = writes();
    const auto abandoned = send(mint());
    abandoned->gone = true;
    desk.take_mail();
    EXPECT_EQ(abandoned->status(), 0U);

    desk.options.request_timeout = {};
    EXPECT_EQ(exchange(mint())->code(), "overloaded");
    EXPECT_EQ(writes(), before);
}

TEST_F(SigningIn, AuditsTheSubjectOfARejectedJwtOnlyIfItsSignatureIsValid) {
    const auto audited_subject = [this](const JwtSigner& key) {
        const std::string claims = R"({"iss": "https://ci", "aud": "other", "sub": "job"})";
        return exchange(key.sign("ES256", R"({"alg":"ES256"})", claims))->auth.subject;
    };

    EXPECT_EQ(audited_subject(signer), "job from https://ci");
    EXPECT_EQ(audited_subject(JwtSigner("P-256")), "");
}

TEST_F(SigningIn, DoesNotQuoteAMalformedBody) {
    const std::string jwt = mint();
    for (const std::string& body : {jwt, Json{{jwt, ""}}.dump(), Json{{"jwt", 1}}.dump()}) {
        const auto call = desk.post("/v1/access/sign-in", body);
        EXPECT_EQ(call->code(), "malformed-body");
        EXPECT_THAT(call->json().dump(), ::testing::Not(::testing::HasSubstr(jwt)));
    }
}

TEST_F(SigningIn, VerifiesAgainIfTheIssuerChangesMeanwhile) {
    const auto exchange_during = [this](const statemachine::AccessChange& change) {
        auto call = send(mint());
        desk.change_access(change);
        return call;
    };

    EXPECT_EQ(exchange_during(statemachine::SetIssuer{*desk.gateway.access()->issuers.at("ci")})
                  ->status(),
              200U);
    EXPECT_EQ(exchange_during(statemachine::RemoveIssuer{"ci"})->code(), "invalid-jwt");
}

TEST_F(SigningIn, NeedsAccessControl) {
    Desk other;
    const std::string body = Json{{"jwt", mint()}}.dump();
    other.gateway.raise_level();
    EXPECT_EQ(other.post("/v1/access/sign-in", body)->json().at("reason"), "off");
    EXPECT_EQ(other.post("/v1/access/rotate")->json().at("reason"), "off");
}

TEST(SignInSecret, DependsOnTheIdAndCannotBeDerivedFromTheStoredDigest) {
    const std::string jwt(200, 'j');
    const auto secret = [](std::uint64_t id, const std::string& from) {
        return tls::digest_token(tls::derive_token(id, from)).value().digest;
    };

    EXPECT_EQ(secret(1, jwt), secret(1, jwt));
    EXPECT_NE(secret(1, jwt), secret(2, jwt));
    EXPECT_NE(secret(1, jwt), secret(1, tls::digest_jwt(jwt)));
}

TEST(SignInSecret, IsRedactedForTheLog) {
    EXPECT_EQ(tls::redact_for_log("?a=eyJh.eyJp.c-2_&b=eyJh.eyJp.x"),
              "?a=eyJh.eyJp.[secret]&b=eyJh.eyJp.[secret]");
    for (const char* other : {"eyJ", "eyJ.", "eyJ.eyJ", "eyJ.eyJ.", "keyJar.tar.gz"})
        EXPECT_EQ(tls::redact_for_log(other), other);
}

using RotatingAToken = SigningIn;

TEST_F(RotatingAToken, NeedsNoRightAndShowsTheSecretOnce) {
    const Desk::Headers headers{app, {"idempotency-key", "once"}};
    const auto first = desk.post("/v1/access/rotate", "", headers);
    const auto again = desk.post("/v1/access/rotate", "", headers);

    ASSERT_EQ(first->status(), 201U);
    EXPECT_EQ(again->json().at("id"), first->json().at("id"));
    EXPECT_FALSE(again->json().contains("token"));
    EXPECT_EQ(identity_of(app), "app");
    const auto next = desk.post("/v1/access/rotate", R"({"grace": "0s"})", {bearer(first)});
    EXPECT_EQ(identity_of(bearer(next)), "app");
    EXPECT_EQ(identity_of(bearer(first)), "unauthenticated");
    EXPECT_EQ(identity_of(app), "unauthenticated");
}

TEST_F(RotatingAToken, WritesNothingForAnInvalidBodyOrACallerWithoutAnOrdinaryToken) {
    const Header signed_in = bearer(exchange(mint()));
    const std::size_t before = writes();

    for (const char* body : {R"({"grace": "25h"})", R"({"grace": 1})", R"({"ttl": "1h"})", "[]"})
        EXPECT_EQ(desk.post("/v1/access/rotate", body, {app})->code(), "malformed-body");
    EXPECT_EQ(desk.post("/v1/access/rotate")->code(), "access-refused");
    EXPECT_EQ(desk.post("/v1/access/rotate", "", {signed_in})->code(), "access-refused");
    EXPECT_EQ(writes(), before);
}

}  // namespace
}  // namespace gavel::api::testing
