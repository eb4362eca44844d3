#include "cli/arguments/help.h"

#include <gmock/gmock.h>

#include <sstream>

#include "cli/exit_code.h"
#include "tests/support/scratch_file.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::problem;
using test::run;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(Hints, NameTheEquivalentOfAnotherToolsCommandOrOption) {
    const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
        {{"unlock", "x"}, "'gavel locks release'"},
        {{"kv", "export"}, "'gavel export PREFIX/ DIR'"},
        {{"lease", "grant"}, "'gavel session --help'"},
        {{"kv", "get", "a"}, "'gavel get KEY'"},
        {{"health"}, "'gavel doctor'"},
        {{"snapshot", "save", "a"}, "'gavel backup FILE'"},
        {{"get", "app", "--prefix"}, "'gavel ls PREFIX'"},
        {{"del", "app", "--prefix"}, "'gavel rm -r TREE/'"},
        {{"put", "k", "v", "--lease", "7"}, "arguments: --lease 7; use --ttl"},
        {{"put", "k", "v", "--lease=7"}, "or --session"}};
    FakeServer server([](const FakeRequest&) { return FakeReply{}; });
    for (const auto& [words, hint] : cases) {
        const auto ran = run(words, {server.endpoint()});
        EXPECT_EQ(ran.code, exit_usage) << hint;
        EXPECT_THAT(ran.err, HasSubstr(hint));
    }
    EXPECT_THAT(server.requests(), IsEmpty());
}

TEST(Hints, RepeatTheConnectionOptions) {
    std::ostringstream unused;
    Context context({.out = unused, .err = unused});
    context.flags = {{"https://a:1"}, "", {"my ca.crt", "c.crt", "", "ci.token"}};
    EXPECT_EQ(
        suggested_command(context, {"ls", "a*"}),
        "gavel --endpoint https://a:1 --ca my\\ ca.crt --cert c.crt --token-file ci.token ls a\\*");
}

TEST(Hints, TreatATrailingSlashAsAPrefixButRemoveNothingElse) {
    FakeServer server([](const FakeRequest&) { return problem(400, "bad-name"); });

    EXPECT_THAT(run({"get", "app/"}, {server.endpoint()}).err, EndsWith("gavel ls app/\n"));
    const auto ran = run({"rm", "app/"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_error);
    EXPECT_THAT(ran.err, HasSubstr("pass -r"));
    EXPECT_THAT(server.requests("DELETE "), IsEmpty());
}

TEST(Hints, TellAVersionFromARevision) {
    FakeServer server([](const FakeRequest&) { return problem(410, "compacted"); });

    EXPECT_THAT(run({"rollback", "app/db", "--to", "1"}, {server.endpoint()}).err,
                EndsWith("gavel history app/db\n"));
    EXPECT_THAT(run({"rollback", "app/db", "--to", "6328759594012"}, {server.endpoint()}).err,
                EndsWith("(request r-1)\n"));
}

TEST(Hints, ExplainAnEmptyListingOnlyIfThePrefixLooksMistaken) {
    FakeServer server([](const FakeRequest&) { return FakeReply{.body = R"({"items":[]})"}; });

    EXPECT_THAT(run({"ls", "app/*"}, {server.endpoint()}).err, HasSubstr("no wildcards"));
    EXPECT_EQ(run({"ls", "app/"}, {server.endpoint()}).err, "");
}

TEST(Hints, PointToTheFileOptionButStoreTheValueAsGiven) {
    FakeServer server([](const FakeRequest&) { return FakeReply{}; });
    const gavel::test::ScratchFile file("contents");

    EXPECT_THAT(run({"put", "k", "@" + file.path()}, {server.endpoint()}).err, HasSubstr("--file"));
    EXPECT_EQ(server.requests().at(0).body, "@" + file.path());
    EXPECT_EQ(run({"put", "k", "@daily"}, {server.endpoint()}).err, "");
}

TEST(Hints, AreNotNeededForABinaryValueThatWatchPrints) {
    FakeServer server([](const FakeRequest&) {
        return FakeReply{.body =
                             "event: put\nid: 5\ndata: "
                             R"({"key":"a","revision":5,"value":"//4=","encoding":"base64"})"
                             "\n\n",
                         .content_type = "text/event-stream",
                         .stream = true};
    });

    const auto ran = run({"-o", "value", "watch", "a", "--count", "1"}, {server.endpoint()});

    EXPECT_EQ(ran.out, "\xff\xfe\n");
    EXPECT_EQ(ran.err, "");
}

TEST(RmDryRun, ListsTheKeyAndTheKeysUnderItAndSendsOnlyDryRuns) {
    FakeServer server(
        [](const FakeRequest&) { return FakeReply{.body = R"({"items":[{"key":"app/db"}]})"}; });

    EXPECT_EQ(run({"rm", "-r", "app", "--dry-run", "-o", "value"}, {server.endpoint()}).out,
              "app\napp/db\n");
    EXPECT_EQ(run({"rm", "app", "--dry-run", "-o", "value"}, {server.endpoint()}).out, "app\n");
    EXPECT_EQ(server.requests("GET /v1/config?prefix=app/&").size(), 1U);
    ASSERT_EQ(server.requests("DELETE ").size(), 2U);
    for (const auto& request : server.requests("DELETE "))
        EXPECT_THAT(request.target, EndsWith("dry_run=true"));
}

TEST(EndpointsOption, TakesACommaSeparatedListThatIsNotEmpty) {
    const auto leader = [](const FakeRequest&) {
        return FakeReply{.body = R"({"role":"leader"})"};
    };
    FakeServer one(leader);
    FakeServer two(leader);
    const std::string list = one.endpoint().url() + ',' + two.endpoint().url();

    EXPECT_EQ(run({"--endpoints", list, "status", "-o", "value"}).out, "leader\nleader\n");
    EXPECT_EQ(run({"--endpoints", "", "status"}, {one.endpoint()}).code, exit_usage);
}

}  // namespace
}  // namespace gavel::cli
