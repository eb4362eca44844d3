#include <gmock/gmock.h>

#include <atomic>
#include <chrono>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/client/client.h"
#include "cli/client/credentials.h"
#include "cli/client/destination.h"
#include "cli/exit_code.h"
#include "tests/support/scratch_file.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

using namespace std::chrono_literals;
using gavel::test::ScratchFile;
using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using testing::HasSubstr;
using testing::Not;

constexpr BootClock::time_point signed_in_at{1h};

std::string sample_jwt(char filler = 'a') {
    return "eyJhbGciOiJFUzI1NiJ9.e30." + std::string(86, filler);
}

class StoredSignIn : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_TRUE(cache_.claim_exchange("jwt", signed_in_at));
        cache_.store("first", signed_in_at, 15min);
    }
    SignInCache cache_;
};

TEST_F(StoredSignIn, IsRenewedWhenAThirdOfItsLifetimeIsLeft) {
    EXPECT_FALSE(cache_.claim_exchange("jwt", signed_in_at + 10min - 1ms));
    EXPECT_TRUE(cache_.claim_exchange("jwt", signed_in_at + 10min));
}

TEST_F(StoredSignIn, IsRenewedByOneCallerAndAgainAfterAPause) {
    ASSERT_TRUE(cache_.claim_exchange("jwt", signed_in_at + 10min));

    EXPECT_FALSE(cache_.claim_exchange("jwt", signed_in_at + 10min + 9s));
    EXPECT_TRUE(cache_.claim_exchange("jwt", signed_in_at + 10min + 10s));
}

TEST_F(StoredSignIn, IsRenewedOnceWhenTheJwtChanges) {
    EXPECT_TRUE(cache_.claim_exchange("other", signed_in_at + 1s));
    EXPECT_FALSE(cache_.claim_exchange("other", signed_in_at + 2s));
}

TEST_F(StoredSignIn, MakesNoCallerWaitForAnotherOnceItHasExpired) {
    EXPECT_TRUE(cache_.claim_exchange("jwt", signed_in_at + 15min));
    EXPECT_TRUE(cache_.claim_exchange("jwt", signed_in_at + 15min));
}

TEST_F(StoredSignIn, IsNotDiscardedForTheRejectionOfItsPredecessor) {
    cache_.store("second", signed_in_at + 10min, 15min);
    cache_.discard("first");
    EXPECT_TRUE(cache_.current());

    cache_.discard("second");
    EXPECT_FALSE(cache_.current());
}

std::string jwt_or_error(const std::string& saved) {
    const ScratchFile file(saved);
    const auto jwt = read_jwt_file(file.path());
    return jwt ? *jwt : jwt.error().what;
}

TEST(JwtFile, IsReadAsEditorsSaveIt) {
    const std::string text = ' ' + sample_jwt() + " \r\n";
    for (const std::string& saved : {sample_jwt(), text, "\xEF\xBB\xBF" + text})
        EXPECT_EQ(jwt_or_error(saved), sample_jwt());
}

TEST(JwtFile, NamesItsDefectButNotItsContent) {
    const std::string jwt = sample_jwt();
    const std::string two_jwts = jwt + '\n' + jwt;
    for (const auto& [saved, words] : std::vector<std::pair<std::string, std::string>>{
             {"\n", "is empty"},
             {"\xFF\xFE" + jwt, "is not UTF-8 text"},
             {jwt + '\0', "is not UTF-8 text"},
             {two_jwts, "exactly one JWT"},
             {"Bearer " + jwt, "exactly one JWT"},
             {tls::make_token(), "use --token-file"},
             {jwt + std::string(17'000, 'a'), "larger than 16 KiB"},
             {std::string(100'000, 'a'), "too large"}}) {
        EXPECT_THAT(jwt_or_error(saved), testing::AllOf(HasSubstr(words), Not(HasSubstr("aaaa"))));
    }
    for (const char* flag : {"--jwt-file", "--token-file"}) {
        for (const char* end : {"", "\r\n"}) {
            EXPECT_THAT(test::run({flag, jwt + end, "ls"}, {test::closed_endpoint()}).err,
                        testing::AllOf(HasSubstr("expected the path"), Not(HasSubstr("aaaa"))));
        }
    }
}

TEST(JwtFile, GivenAsATokenFileCausesAHint) {
    const ScratchFile file(sample_jwt());
    EXPECT_THAT(test::run({"--token-file", file.path(), "ls"}, {test::closed_endpoint()}).err,
                HasSubstr("contains a JWT, not an access token; use --jwt-file"));
}

TEST(JwtOption, MisspeltDoesNotEchoTheSignature) {
    const std::string jwt = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIn0.c2lnbmF0dXJl";
    EXPECT_THAT(test::run({"--jwt", jwt, "ls"}).err,
                testing::AllOf(HasSubstr("eyJzdWIi"), Not(HasSubstr("c2lnbmF0dXJl"))));
}

// Returns the file that authenticates the caller, after "jwt:" if it is a JWT, or the error.
std::string credential_of(const std::string& settings, const TlsFiles& flags,
                          const TlsFiles& variables) {
    const ScratchFile file(
        settings.empty() ? "" : "default='a'\n[clusters.a]\nendpoints='h'\n" + settings);
    return test::text_or_failure([&] {
        const auto found =
            find_destination({.tls = flags}, {.tls = variables}, {.clusters_file = file.path()});
        Credentials& credentials = *found.endpoints.front().credentials;
        return (credentials.sign_in() != nullptr ? "jwt:" : "") + credentials.token().path();
    });
}

TEST(JwtOption, AFlagOfEitherKindOverridesTheVariablesAndTheNamedCluster) {
    EXPECT_EQ(credential_of("", {}, {.jwt = "v"}), "jwt:v");
    EXPECT_EQ(credential_of("", {.jwt = "f"}, {.token = "v"}), "jwt:f");
    EXPECT_EQ(credential_of("", {.token = "f"}, {.token = "v", .jwt = "w"}), "f");
    EXPECT_EQ(credential_of("jwt-file='/n'", {}, {.token = "v"}), "jwt:/n");
    EXPECT_EQ(credential_of("jwt-file='/n'", {.token = "f"}, {}), "f");
}

TEST(JwtOption, ConflictsWithATokenFileOfTheSamePrecedence) {
    EXPECT_THAT(credential_of("", {}, {.token = "v", .jwt = "w"}), HasSubstr("are both set"));
    EXPECT_THAT(credential_of("jwt-file='a'\ntoken-file='b'", {}, {}),
                HasSubstr("cannot be combined"));
    EXPECT_EQ(test::run({"--jwt-file", "a", "--token-file", "b", "ls"}).code, exit_usage);
}

// Plays a member that issues a new token for each sign-in, unless `refusal_` is set.
class SigningIn : public testing::Test {
protected:
    FakeReply reply_to(const FakeRequest& request) {
        if (request.target == "/v1/access/sign-in") {
            if (refusal_ != 0) return test::problem(refusal_, refusal_code_);
            const nlohmann::json issued{{"token", tls::make_token()}, {"expires_in", lifetime_}};
            return {.body = issued.dump()};
        }
        if (request.target == "/wait") return {.silent = true};
        return rejections_-- > 0 ? test::problem(401, "unauthenticated") : FakeReply{};
    }

    Client client_for(std::vector<Endpoint> endpoints) const {
        const auto credentials = std::make_shared<Credentials>(TlsFiles{.jwt = file_.path()});
        for (Endpoint& endpoint : endpoints) endpoint.credentials = credentials;
        return Client(std::move(endpoints));
    }
    std::size_t exchanges() const { return server_.requests("POST /v1/access/sign-in").size(); }
    std::string token_of_read(std::size_t index) const {
        return server_.requests("GET").at(index).headers.at("authorization");
    }

    const Call read_{.target = "/read"};
    const ScratchFile file_{sample_jwt()};
    const char* lifetime_ = "15m";
    const char* refusal_code_ = "invalid-jwt";
    std::atomic<int> refusal_{};
    std::atomic<int> rejections_{};
    FakeServer server_{[this](const FakeRequest& request) { return reply_to(request); }};
    Client client_ = client_for({server_.endpoint()});
};

TEST_F(SigningIn, HappensOnceBeforeTheFirstRequestAtAMemberThatResponds) {
    Client client = client_for({test::closed_endpoint(), server_.endpoint()});
    ASSERT_TRUE(client.call(read_) && client.call(read_));

    const FakeRequest first = server_.requests().at(0);
    EXPECT_EQ(first.body, R"({"jwt":")" + sample_jwt() + R"("})");
    EXPECT_FALSE(first.headers.contains("authorization"));
    EXPECT_EQ(exchanges(), 1U);
    EXPECT_THAT(token_of_read(1), testing::StartsWith("Bearer gavel_"));
}

TEST_F(SigningIn, IsRepeatedWithTheNewJwtWhenTheFileChanges) {
    ASSERT_TRUE(client_.call(read_));
    std::ofstream(file_.path()) << sample_jwt('b');
    ASSERT_TRUE(client_.call(read_));

    EXPECT_THAT(server_.requests("POST").at(1).body, HasSubstr(sample_jwt('b')));
    EXPECT_NE(token_of_read(0), token_of_read(1));
}

TEST_F(SigningIn, KeepsTheCurrentTokenIfARenewalIsRefused) {
    ASSERT_TRUE(client_.call(read_));
    refusal_ = 401;
    std::ofstream(file_.path()) << sample_jwt('b');
    ASSERT_TRUE(client_.call(read_));

    EXPECT_EQ(exchanges(), 2U);
    EXPECT_EQ(token_of_read(0), token_of_read(1));
}

TEST_F(SigningIn, IsRepeatedOnlyOnceAfterARejectedToken) {
    rejections_ = 2;
    EXPECT_EQ(client_.call(read_).error().code, "unauthenticated");
    EXPECT_EQ(exchanges(), 2U);

    rejections_ = 1;
    EXPECT_TRUE(client_.call(read_));
}

TEST_F(SigningIn, WhenItFailsTheRequestIsNeitherSentNorInDoubt) {
    refusal_code_ = "outcome-unknown";
    refusal_ = 504;
    const auto put =
        client_.call({.method = "PUT", .target = "/write", .needs_key = true, .patience = 0ms});

    EXPECT_EQ(distinct_exit_code(put.error()), exit_unavailable);
    EXPECT_THAT(server_.requests("PUT"), testing::IsEmpty());
}

TEST_F(SigningIn, EndsALongPollWhenTheTokenIsDueForRenewal) {
    lifetime_ = "300ms";
    const auto began = std::chrono::steady_clock::now();
    const auto waited =
        client_.attempt({.target = "/wait", .attempt_limit = 60s, .is_long_poll = true});

    EXPECT_EQ(waited.error().code, "timed-out");
    EXPECT_LT(std::chrono::steady_clock::now() - began, 30s);
}

TEST_F(SigningIn, IsNotNeededForHealthProbes) {
    refusal_ = 503;
    EXPECT_TRUE(client_.call({.target = "/readyz"}));
    EXPECT_EQ(exchanges(), 0U);
}

TEST_F(SigningIn, SendsNoJwtWhereATokenWouldNotBeSent) {
    Endpoint hearsay = server_.endpoint();
    hearsay.is_hearsay = true;

    EXPECT_EQ(client_for({hearsay}).call(read_).error().code, "bad-file");
    EXPECT_THAT(server_.requests(), testing::IsEmpty());
}

}  // namespace
}  // namespace gavel::cli
