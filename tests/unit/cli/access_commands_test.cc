#include <gmock/gmock.h>

#include <atomic>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/access/access_call.h"
#include "cli/exit_code.h"
#include "tests/support/scratch_file.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

using gavel::test::ScratchFile;
using nlohmann::json;
using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::run;
using testing::HasSubstr;

std::string rule_or_error(const Result<json, Complaint>& rule) {
    return rule ? rule->dump() : rule.error().text;
}

TEST(PolicyRuleSyntax, DropsTheBlanksAroundANameButNotWithinIt) {
    EXPECT_EQ(rule_or_error(parse_policy_rule("config", " my app/ = read , write")),
              R"({"allow":["read","write"],"config":"my app/"})");
    EXPECT_EQ(rule_or_error(parse_policy_rule("locks", "a=b/c++=read")),
              R"({"allow":["read"],"locks":"a=b/c++"})");
    EXPECT_EQ(rule_or_error(parse_policy_rule("locks", "*=read")),
              R"({"allow":["read"],"locks":"*"})");
}

TEST(PolicyRuleSyntax, RefusesQuotesWildcardsAndABlankName) {
    for (const char* text :
         {R"("app/"=read)", "'app/'=read", "“app/”=read", R"("app/=read")", R"(""=read)",
          "app/+/db=read", "+/db=read", " =read", "=read", "app/"}) {
        EXPECT_FALSE(parse_policy_rule("config", text)) << text;
    }
}

TEST(ClaimRuleSyntax, SplitsAtTheFirstColonOutsideAClaim) {
    EXPECT_EQ(rule_or_error(parse_claim_rule("ci : sub = repo:a/b:* , cognito:groups=a=b")),
              R"({"claims":{"cognito:groups":"a=b","sub":"repo:a/b:*"},"identity":"ci"})");
    for (const char* text : {"t-${https://a.example/team}:sub=*", "t-${/kubernetes.io/namespace}"})
        EXPECT_EQ(claim_rule_text(*parse_claim_rule(text)), text);
}

TEST(ClaimRuleSyntax, RefusesIncompleteQuotedAndRepeatedParts) {
    for (const char* text : {"", "ci", "ci:", ":sub=a", "ci:sub", "ci:sub=", "ci:=a", "ci:sub=a,b",
                             "sub=repo:a=b", R"(ci:sub="a")", "'ci:sub=a'", "ci:sub=a,sub=b"}) {
        EXPECT_FALSE(parse_claim_rule(text)) << text;
    }
}

TEST(LimitsText, ShowsUseAgainstTheLimitsInEffect) {
    EXPECT_EQ(limits_text(json::parse(R"({"limits":{"rate":9},"usage":{"locks":2,"waits":1},
                                          "effective_limits":{"rate":9,"locks":5}})")),
              "locks=2/5,rate=9");
    EXPECT_EQ(limits_text(json::parse(R"({"limits":{"rate":9}})")), "rate=9");
}

FakeServer serving_document(const std::string& document) {
    return FakeServer([document](const FakeRequest& request) {
        return FakeReply{.body =
                             request.target == "/v1/status" ? R"({"format_level":8})" : document};
    });
}

json last_put_to(const FakeServer& server) {
    const auto puts = server.requests("PUT");
    return puts.empty() ? json() : json::parse(puts.back().body);
}

TEST(PolicySet, ChangesRulesAndLimitsIndependently) {
    const FakeServer server = serving_document(
        R"({"operator":true,"rules":[{"members":"read"}],"limits":{"locks":5,"rate":9},"revision":7})");

    run({"policy", "set", "a", "--limit", "rate=none", "--limit", "tokens=2"}, {server.endpoint()});
    EXPECT_EQ(last_put_to(server), json::parse(R"({"operator":true,"rules":[{"members":"read"}],
                                                   "limits":{"locks":5,"tokens":2},"revision":7})"));
    run({"policy", "set", "a", "--members", "write", "--no-operator"}, {server.endpoint()});
    EXPECT_EQ(last_put_to(server), json::parse(R"({"operator":false,"rules":[{"members":"write"}],
                                                   "limits":{"locks":5,"rate":9},"revision":7})"));
}

TEST(PolicySet, SucceedsAfterManyConcurrentChanges) {
    std::atomic<int> conflicts_left = 30;
    const FakeServer server([&](const FakeRequest& request) {
        return request.method == "PUT" && conflicts_left-- > 0
                   ? test::problem(412, "precondition-failed")
                   : FakeReply{.body = R"({"revision":7})"};
    });

    EXPECT_EQ(run({"policy", "set", "a", "--config", "a=read"}, {server.endpoint()}).code,
              exit_success);
}

TEST(TokenLs, ShowsWhichTokenARotationReplaced) {
    const FakeServer server = serving_document(R"({"tokens":[{"id":"new","replaces":"former"}]})");

    EXPECT_THAT(run({"token", "ls"}, {server.endpoint()}).out,
                testing::AllOf(HasSubstr("REPLACES"), HasSubstr("former")));
}

TEST(IssuerSet, ReplacesOnlyTheKeysIfNothingElseIsGiven) {
    const FakeServer server =
        serving_document(R"({"audience":"a","keys":{"keys":[{"kid":"1"}]},"revision":7})");
    const ScratchFile keys("\xEF\xBB\xBF{\"keys\": [{\"kid\": \"2\"}]}\r\n");

    run({"issuer", "set", "ci", "--keys", keys.path()}, {server.endpoint()});

    EXPECT_EQ(last_put_to(server),
              json::parse(R"({"audience":"a","keys":{"keys":[{"kid":"2"}]},"revision":7})"));
    EXPECT_EQ(server.requests("PUT").at(0).headers.at("if-match"), "\"7\"");
}

TEST(IssuerSet, NamesWhatWasGivenInPlaceOfAKeySet) {
    for (const auto& [saved, words] : std::vector<std::pair<std::string, std::string>>{
             {"-----BEGIN PUBLIC KEY-----\n", "PEM data"},
             {R"({"jwks_uri":"https://a.example"})", "discovery document"},
             {R"({"kty":"EC"})", "no field \"keys\""},
             {"", "no field \"keys\""},
             {std::string(2'000, '[') + std::string(2'000, ']'), "too many"}}) {
        const ScratchFile keys(saved);
        EXPECT_THAT(
            run({"issuer", "set", "a", "--keys", keys.path()}, {test::closed_endpoint()}).err,
            HasSubstr(words));
    }
}

TEST(TokenRotate, RotatesAgainIfTheResponseWithTheSecretWasLost) {
    const std::string successor = tls::make_token();
    std::atomic<int> requests{};
    const FakeServer server([&](const FakeRequest&) {
        const int number = ++requests;
        if (number == 1) return FakeReply{.hang_up = true};
        if (number == 2) return FakeReply{.body = R"({"id":"lost"})"};
        return FakeReply{.body = json{{"id", "new"}, {"token", successor}}.dump()};
    });
    const ScratchFile file(tls::make_token());

    const auto ran = run({"--token-file", file.path(), "token", "rotate"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_success) << ran.err;
    std::string saved;
    std::ifstream(file.path()) >> saved;
    EXPECT_EQ(saved, successor);
}

}  // namespace
}  // namespace gavel::cli
