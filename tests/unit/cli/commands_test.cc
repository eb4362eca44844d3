#include <gmock/gmock.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/exit_code.h"
#include "tests/support/scratch_file.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using gavel::test::ScratchFile;
using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::problem;
using test::run;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

FakeServer answering(const std::string& body) {
    return FakeServer([body](const FakeRequest&) { return FakeReply{.body = body}; });
}

TEST(Gavel, SuggestsTheNearestCommandAtBothLevels) {
    EXPECT_EQ(run({"lokc", "a"}).code, exit_usage);
    EXPECT_EQ(run({"lokc", "a"}).err, "gavel: unknown command 'lokc'; did you mean 'lock'?\n");
    EXPECT_THAT(run({"-o", "json", "session", "nwe"}).err, HasSubstr("'session new'"));
    EXPECT_THAT(run({"xyzzy"}).err, HasSubstr("gavel --help"));
}

TEST(Gavel, AnswersBadUsageWithOneLineAndExitCode2) {
    for (const std::vector<std::string>& arguments : std::vector<std::vector<std::string>>{
             {"get"},
             {"get", "a", "b"},
             {"put", "a", "++"},
             {"rm", "a", "--recursive="},
             {"member", "rm", "1", "--force="},
             {"member", "replace", "1,,3"},
             {"member", "replace", "1,2,"},
             {"member", "replace", ",2"},
             {"member", "replace", "--", "[1,,3]"},
             {"member", "replace", "1", "[]", "3"},
             {"put", "a", "--reason", "--", "++"},
             {"rm", "a", "--reason", "--author", "--recursive="},
             {"rm", "a", "--recursive={}"},
             {"put", "a", "--file", ""},
             {"put", "a", "b", "--session", ""},
             {"locks", "break", "l", "--reason", "r", "--session", ""},
             {"put", "a", "b", "--if-revision", "x"},
             {"put", "a", "b", "--if-revision", "-1"},
             {"put", "a", "b", "--lock", "l"},
             {"put", "a", "b", "--token", "1"},
             {"put", "a", "b", "--guard"},
             {"rm", "-r", "a", "--if-revision", "1"},
             {"txn"},
             {"txn", "/dev/null", "--guard"},
             {"put", "a", "b", "--content-type", "a/b\r\nX: y"},
             {"get", "a", "--min-revision", "9007199254740992"},
             {"locks", "release", "a", "--token", "-1"},
             {"watch", "a", "--since", "-1"},
             {"watch", "a", "--count", "0"},
             {"--endpoint", "http://a:0", "status"},
             {"lock", "a"},
             {"lock", "a", "--"},
             {"lock", "a", "--ttl", "15", "--", "true"},
             {"lock", "a", "--ttl", "1ms", "--", "true"},
             {"lock", "a", "--on-lost", "cry", "--", "true"},
             {"watch"},
             {"watch", "a", "--exec"},
             {"locks", "release", "a"},
             {"playground", "-n", "8"},
             {"schema", "get"},
             {"schema", "set", "a/"},
             {"quota", "set", "app/"},
             {"quota", "set", "--bytes", "5MB"},
             {"quota", "set", "--bytes", "-1"},
             {"quota", "set", "--bytes", "8388608GiB"},
             {"quota", "set", "--keys", "many"},
             {"member", "add", "n4"},
             {"member", "rm"},
             {"member", "rm", ""},
             {"member", "rm", "n4", "--epoch", "0"},
             {"member", "promote", "n4", "n5"},
             {"member", "replace"},
             {"member", "replace", ""},
             {"--endpoint", "ftp://a", "status"},
             {"-o", "xml", "status"}}) {
        const auto ran = run(arguments);

        EXPECT_EQ(ran.code, exit_usage) << testing::PrintToString(arguments);
        EXPECT_THAT(ran.err, StartsWith("gavel: "));
        EXPECT_EQ(std::count(ran.err.begin(), ran.err.end(), '\n'), 1) << ran.err;
        EXPECT_EQ(ran.out, "");
    }
}

TEST(Gavel, TakesNothingBehindAnEqualsSignForAnEmptyValue) {
    auto server = answering("{\"revision\":17}");

    EXPECT_EQ(
        run({"put", "a", "1", "--reason=", "--content-type", "a/b"}, {server.endpoint()}).code,
        exit_success);
    EXPECT_EQ(run({"put", "--reason=", "a", "1"}, {server.endpoint()}).code, exit_success);
    EXPECT_EQ(run({"put", "a", "--", "--reason="}, {server.endpoint()}).code, exit_success);

    const auto requests = server.requests();
    EXPECT_EQ(requests.at(0).headers.at("content-type"), "a/b");
    EXPECT_EQ(requests.at(1).target, "/v1/config/a");
    EXPECT_EQ(requests.at(1).body, "1");
    EXPECT_EQ(requests.at(2).body, "--reason=");
    EXPECT_EQ(run({"--endpoint=", "status"}).code, exit_usage);
    EXPECT_EQ(run({"get", "a", "--revision="}).code, exit_usage);
}

TEST(Gavel, PrintsHelpToStandardOutput) {
    EXPECT_EQ(run({"--help"}).code, exit_success);
    EXPECT_THAT(run({"--help"}).out, HasSubstr("playground"));
    EXPECT_THAT(run({"lock", "--help"}).out, HasSubstr("--on-lost"));
}

TEST(Gavel, SaysCodeDetailAndRequestIdOfAServersErrorInOneLine) {
    FakeServer server([](const FakeRequest&) { return problem(404, "key-not-found"); });

    const auto ran = run({"get", "a"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_error);
    EXPECT_EQ(ran.err, "gavel: key-not-found: key 'a' does not exist (request r-1)\n");
    EXPECT_EQ(ran.out, "");
}

TEST(Gavel, SaysWhereItFoundNobody) {
    const auto endpoint = test::closed_endpoint();

    const auto ran = run({"status"}, {endpoint});

    EXPECT_EQ(ran.code, exit_error);
    EXPECT_THAT(ran.err, HasSubstr(endpoint.url()));
}

TEST(Get, GivesTheBytesAsTheyAre) {
    FakeServer server([](const FakeRequest&) {
        return FakeReply{.body = "no newline", .content_type = "text/plain"};
    });

    EXPECT_EQ(run({"get", "app/a b"}, {server.endpoint()}).out, "no newline");
    EXPECT_EQ(run({"get", "app/a b"}, {server.endpoint()}, true).out, "no newline\n");
    EXPECT_EQ(run({"get", "app/a b", "-o", "value"}, {server.endpoint()}).out, "no newline");
    EXPECT_EQ(server.requests()[0].target, "/v1/config/app/a%20b");
}

TEST(Get, AsksForTheJsonViewAndPassesReadOptionsOn) {
    auto server = answering("{\"key\":\"a\",\"value\":1}");

    const auto ran =
        run({"-o", "jsonl", "get", "a", "--stale", "--min-revision", "7"}, {server.endpoint()});

    EXPECT_EQ(ran.out, "{\"key\":\"a\",\"value\":1}\n");
    EXPECT_EQ(server.requests()[0].target,
              "/v1/config/a?meta=true&consistency=stale&min_revision=7&values=base64");
}

TEST(Put, SendsValueTypeConditionAndKey) {
    auto server = answering("{\"key\":\"a\",\"revision\":17,\"version\":3}");

    const auto ran = run({"put", "a", "{\"n\":1}", "--if-revision", "12"}, {server.endpoint()});

    EXPECT_EQ(ran.out, "put a: revision 17, version 3\n");
    const auto request = server.requests()[0];
    EXPECT_EQ(request.method, "PUT");
    EXPECT_EQ(request.body, "{\"n\":1}");
    EXPECT_EQ(request.headers.at("content-type"), "application/json");
    EXPECT_EQ(request.headers.at("if-match"), "\"12\"");
    EXPECT_TRUE(request.headers.at("idempotency-key").starts_with("gavel-seq."));
}

TEST(Put, TellsTextFromBytesAndTakesAnEmptyValueAndOneThatLooksLikeAnOption) {
    auto server = answering("{\"revision\":17}");

    run({"put", "a", "grün"}, {server.endpoint()});
    run({"put", "a", "\xff\xfe"}, {server.endpoint()});
    run({"put", "a", std::string("a\0b", 3)}, {server.endpoint()});
    run({"put", "a", "", "--if-absent"}, {server.endpoint()});
    EXPECT_EQ(run({"-o", "value", "put", "a", "--", "-5"}, {server.endpoint()}).out, "17\n");

    const auto requests = server.requests();
    EXPECT_EQ(requests[0].headers.at("content-type"), "text/plain; charset=utf-8");
    EXPECT_EQ(requests[1].headers.at("content-type"), "application/octet-stream");
    EXPECT_EQ(requests[2].headers.at("content-type"), "application/octet-stream");
    EXPECT_EQ(requests[3].headers.at("if-none-match"), "*");
    EXPECT_EQ(requests[3].body, "");
    EXPECT_EQ(requests[3].headers.at("content-type"), "text/plain; charset=utf-8");
    EXPECT_EQ(requests[4].body, "-5");
}

TEST(Put, TakesTheBytesOfAFileOrSaysWhyItCannot) {
    auto server = answering("{\"revision\":17}");
    const ScratchFile scratch(std::string("a\0b\n", 4));
    const std::string& file = scratch.path();

    EXPECT_EQ(run({"put", "a", "--file", file}, {server.endpoint()}).code, exit_success);
    EXPECT_EQ(server.requests()[0].body, std::string("a\0b\n", 4));
    std::remove(file.c_str());
    EXPECT_EQ(run({"put", "a", "--file", file}, {server.endpoint()}).err,
              "gavel: cannot read " + file + ": No such file or directory\n");
    EXPECT_THAT(run({"put", "a", "--file", testing::TempDir()}, {server.endpoint()}).err,
                HasSubstr("Is a directory"));
    EXPECT_THAT(run({"put", "a", "--file", "/dev/zero"}, {server.endpoint()}).err,
                HasSubstr("File too large"));
    EXPECT_EQ(server.requests().size(), 1U);
}

TEST(Put, MakesAKeyEphemeral) {
    FakeServer server([](const FakeRequest& request) {
        if (request.method == "GET") return test::problem(404, "key-not-found");
        return FakeReply{.body = R"({"revision":17,"version":1})"};
    });

    run({"put", "nodes/a b", "x", "--session", "s12"}, {server.endpoint()});

    EXPECT_EQ(server.requests("PUT ").at(0).target, "/v1/config/nodes/a%20b?session=s12");
}

TEST(Put, DoesNotMakeAnOrdinaryKeyEphemeralAtAnyFormatLevel) {
    auto server = answering("ordinary");

    const auto ran = run({"put", "a", "x", "--session", "s12"}, {server.endpoint()});

    EXPECT_THAT(ran.err, HasSubstr("key-not-ephemeral"));
    EXPECT_THAT(server.requests("PUT "), testing::IsEmpty());
}

TEST(Guard, IsTheLockThatIsNamed) {
    auto server = answering("{\"revision\":17,\"version\":1}");

    run({"put", "a", "x", "--lock", "deploy/a;b", "--token", "17"}, {server.endpoint()});
    run({"rm", "a", "--lock", "deploy", "--token", "0"}, {server.endpoint()});

    EXPECT_EQ(server.requests()[0].headers.at("gavel-lock"), "deploy/a%3Bb;token=17");
    EXPECT_EQ(server.requests()[1].headers.at("gavel-lock"), "deploy;token=0");
}

// Another session may share the token, and live on when this one has ended.
TEST(Guard, IsTheHoldOfTheSessionThatTheToolRunsIn) {
    auto server = answering("{\"revision\":17,\"version\":1}");
    const auto put = [&](const std::string& session) {
        return run({"put", "a", "x", "--guard"}, {server.endpoint()}, false, false, "deploy", "17",
                   session);
    };

    EXPECT_EQ(put("s12").code, exit_success);
    EXPECT_EQ(server.requests()[0].headers.at("gavel-lock"), "deploy;token=17;session=s12");
    for (const auto* session : {"12", "s", "s1;a=b", "s1\r\nA: b"}) {
        EXPECT_EQ(put(session).code, exit_usage) << session;
    }
}

TEST(Guard, IsTheLockThatTheToolRunsUnder) {
    auto server = answering("{\"revision\":17,\"version\":1}");
    const auto held = [&](std::vector<std::string> arguments, const std::string& token) {
        return run(std::move(arguments), {server.endpoint()}, false, false, "deploy/web", token);
    };

    EXPECT_EQ(held({"put", "a", "x", "--guard"}, "17").code, exit_success);
    EXPECT_EQ(held({"put", "a", "x"}, "17").code, exit_success);
    EXPECT_EQ(held({"rm", "a", "-r", "--guard"}, "17").code, exit_success);
    for (const auto* token : {"", "x", "1;a=b", "-1"}) {
        const auto ran = held({"put", "a", "x", "--guard"}, token);
        EXPECT_EQ(ran.code, exit_usage) << token;
        EXPECT_THAT(ran.err, HasSubstr("GAVEL_LOCK_TOKEN"));
    }

    const auto requests = server.requests();
    ASSERT_EQ(requests.size(), 3U);
    EXPECT_EQ(requests[0].headers.at("gavel-lock"), "deploy/web;token=17");
    EXPECT_FALSE(requests[1].headers.contains("gavel-lock"));
    EXPECT_EQ(requests[2].headers.at("gavel-lock"), "deploy/web;token=17");
}

TEST(Rm, RemovesAllBelowAKey) {
    auto server = answering("{\"key\":\"a\",\"revision\":18,\"deleted\":3}");

    EXPECT_EQ(run({"rm", "-r", "a"}, {server.endpoint()}).out,
              "removed 3 keys of a: revision 18\n");
    EXPECT_EQ(server.requests()[0].target, "/v1/config/a?recursive=true");
}

TEST(Rm, LeavesALargeTreeToTheMemberAndRepeatsWithTheSameKeyAndLock) {
    int attempts = 0;
    FakeServer server([&](const FakeRequest&) {
        if (++attempts == 1) return FakeReply{.hang_up = true};
        return FakeReply{.body = R"({"key":"a","revision":30,"deleted":10398})"};
    });

    const auto ran =
        run({"rm", "-r", "a", "--lock", "deploy", "--token", "9"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_success) << ran.err;
    EXPECT_EQ(ran.out, "removed 10398 keys of a: revision 30\n");
    const auto requests = server.requests();
    ASSERT_EQ(requests.size(), 2U);
    for (const auto& request : requests) {
        EXPECT_EQ(request.headers.at("gavel-lock"), "deploy;token=9");
        EXPECT_EQ(request.headers.at("idempotency-key"), requests[0].headers.at("idempotency-key"));
    }
}

TEST(Rm, SaysThatKeysMayBeGoneWhenALaterAttemptIsRefused) {
    int attempts = 0;
    FakeServer server([&](const FakeRequest&) {
        return ++attempts == 1 ? problem(504, "outcome-unknown", {}, true)
                               : problem(403, "forbidden");
    });

    const auto ran = run({"--exit-codes", "distinct", "rm", "-r", "a"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_in_doubt);
    EXPECT_THAT(ran.err, HasSubstr("may have been removed before this error:\ngavel: forbidden"));
}

TEST(Rm, ReportsThatATreeIsTooLargeForOneRevision) {
    FakeServer server([](const FakeRequest&) { return problem(409, "too-much-at-once"); });

    for (const char* flag : {"--atomic", "--dry-run"}) {
        const auto ran = run({"rm", "-r", "a", flag}, {server.endpoint()});
        EXPECT_EQ(ran.code, exit_error);
        EXPECT_THAT(ran.err, StartsWith("gavel: too-much-at-once"));
    }
    ASSERT_EQ(server.requests().size(), 2U);
    EXPECT_EQ(server.requests()[0].target, "/v1/config/a?recursive=true&atomic=true");
    EXPECT_EQ(run({"rm", "a", "--atomic"}).code, exit_usage);
}

TEST(Txn, SendsTheFileAndShowsWhatWasDone) {
    auto server = answering(R"({"succeeded":true,"revision":18,"results":[
        {"put":{"key":"a","revision":18,"version":2}},{"delete":{"key":"b","deleted":1}},
        {"get":{"key":"c","exists":true,"value":{"n":1}}},{"get":{"key":"d","exists":false}},
        {"get":{"key":"e","exists":true,"revision":7}}]})");
    const ScratchFile scratch(R"({"then":[{"get":{"key":"c"}}]})");
    const std::string& file = scratch.path();

    const auto ran = run({"txn", file, "--lock", "l", "--token", "9"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(ran.out,
              "then at revision 18\n"
              "OPERATION  KEY  RESULT\n"
              "put        a    version 2\n"
              "delete     b    1 deleted\n"
              "get        c    {\"n\":1}\n"
              "get        d    no such key\n"
              "get        e    revision 7, since overwritten\n");
    const auto request = server.requests()[0];
    EXPECT_EQ(request.method + " " + request.target, "POST /v1/transactions?values=base64");
    EXPECT_EQ(request.body, R"({"then":[{"get":{"key":"c"}}]})");
    EXPECT_EQ(request.headers.at("content-type"), "application/json");
    EXPECT_EQ(request.headers.at("gavel-lock"), "l;token=9");
    EXPECT_TRUE(request.headers.at("idempotency-key").starts_with("gavel-seq."));
    EXPECT_EQ(run({"-o", "value", "txn", file}, {server.endpoint()}).out, "18\n");
    EXPECT_THAT(run({"-o", "jsonl", "txn", file}, {server.endpoint()}).out,
                StartsWith("{\"results\":[{\"put\":"));
    std::remove(file.c_str());
    EXPECT_THAT(run({"txn", file}, {server.endpoint()}).err, HasSubstr("cannot read " + file));
}

TEST(Txn, TellsByItsExitCodeThatElseWasDone) {
    auto server = answering(R"({"succeeded":false,"revision":18,"failed":1,"results":[]})");

    const auto ran = run({"txn", "/dev/null"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_else);
    EXPECT_EQ(ran.out, "else at revision 18, because if[1] is false\n");
    EXPECT_EQ(ran.err, "");
}

TEST(Rm, SaysTheRevisionOfTheDeletion) {
    auto server = answering("{\"key\":\"a\",\"revision\":18}");

    EXPECT_EQ(run({"rm", "a"}, {server.endpoint()}).out, "removed a: revision 18\n");
    EXPECT_EQ(server.requests()[0].method, "DELETE");
}

TEST(Ls, ReadsAllPagesIntoOneTable) {
    FakeServer server([](const FakeRequest& request) {
        const bool second = request.target.find("&cursor=n%2B1") != std::string::npos;
        return FakeReply{.body = second
                                     ? R"({"items":[{"key":"bb","value":"AAE=","encoding":"base64",
                                              "revision":9,"version":2}]})"
                                     : R"({"items":[{"key":"a","value":{"n":1},"revision":17,
                                              "version":1}],"next_cursor":"n+1"})"};
    });

    EXPECT_EQ(run({"ls", "p/"}, {server.endpoint()}).out,
              "KEY  VALUE      REVISION  VERSION  MODIFIED  AUTHOR\n"
              "a    {\"n\":1}    17        1\n"
              "bb   (2 bytes)  9         2\n");
    EXPECT_EQ(run({"-o", "value", "ls"}, {server.endpoint()}).out, "a\nbb\n");
    EXPECT_THAT(server.requests()[0].target, StartsWith("/v1/config?prefix=p/&"));
}

TEST(Output, ThatCannotBeWrittenIsAnError) {
    auto server = answering("{\"revision\":17,\"version\":1}");
    std::ofstream full("/dev/full");
    std::ostringstream err;

    EXPECT_EQ(run_gavel({"put", "a", "b"},
                        {.out = full, .err = err, .endpoint_list = server.endpoint().url()}),
              exit_error);
    EXPECT_EQ(err.str(), "gavel: cannot write to standard output\n");
}

TEST(Output, IsBoldOnlyOnATerminalWithoutNoColor) {
    auto server = answering("{\"items\":[]}");

    EXPECT_THAT(run({"ls"}, {server.endpoint()}, true).out, StartsWith("\x1b[1mKEY"));
    EXPECT_THAT(run({"ls"}, {server.endpoint()}, true, true).out, StartsWith("KEY"));
    EXPECT_THAT(run({"ls"}, {server.endpoint()}).out, StartsWith("KEY"));
}

TEST(Locks, ShowsHoldersAndQueue) {
    auto server = answering(R"({"name":"deploy","held":true,"holders":[{"session":"s1",
        "session_name":"web-1","mode":"exclusive","token":7,"since":"T1","held_for":"3s",
        "expires_in":"12s"}],"holder_count":1,
        "queue":[{"session":"s2","session_name":"","position":1,"mode":"shared","since":"T2"}],
        "last_release":{"session":"s0","token":5,"at":"T0","reason":"expired"}})");

    EXPECT_EQ(run({"locks", "show", "deploy"}, {server.endpoint()}).out,
              "LOCK deploy   SESSION     MODE       TOKEN  SINCE  HELD FOR  EXPIRES IN\n"
              "held by       s1 (web-1)  exclusive  7      T1     3s        12s\n"
              "waiting 1     s2          shared            T2\n"
              "last expired  s0                     5      T0\n");
    EXPECT_EQ(run({"locks", "show", "deploy", "-o", "value"}, {server.endpoint()}).out, "7\n");
}

TEST(Locks, ShowADelay) {
    auto server = answering(R"({"name":"deploy","held":false,"holders":[],"holder_count":0,
        "queue":[],"delay":{"remaining":"4s","since":"T1","until":"T2"}})");

    EXPECT_EQ(run({"locks", "show", "deploy"}, {server.endpoint()}).out,
              "LOCK deploy  SESSION  MODE  TOKEN  SINCE  HELD FOR  EXPIRES IN\n"
              "free\n"
              "delayed                            T1               4s\n");
}

TEST(Locks, AreListedAndReleasedByToken) {
    auto server = answering(R"({"locks":[{"name":"a","held":true,"holders":[{"session":"s1",
        "mode":"exclusive","token":7}],"holder_count":1,"queue_length":2}],
        "released":true,"revision":30})");

    EXPECT_EQ(run({"locks", "ls"}, {server.endpoint()}).out,
              "LOCK  HOLDER  MODE       TOKEN  WAITING\na     s1      exclusive  7      2\n");
    EXPECT_EQ(run({"locks", "release", "a", "--token", "7"}, {server.endpoint()}).out,
              "released a\n");
    EXPECT_EQ(server.requests("DELETE ")[0].target,
              "/v1/locks/a?token=7&force=true&ask_first=true&reason=gavel%20locks%20release");
}

TEST(Locks, ShowHowManyHoldASemaphoreAndWhoBrokeIt) {
    auto server = answering(R"({"name":"slots","held":true,"limit":5,"holders":[
        {"session":"s1","mode":"shared","token":7},{"session":"s2","mode":"shared","token":7},
        {"session":"s3","mode":"shared","token":8},{"session":"s4","mode":"shared","token":9}],
        "holder_count":4,"queue":[],"queue_length":0,"last_release":{"session":"s0","token":5,
        "at":"T0","reason":"forced","author":"ada","comment":"hangs"}})");
    const auto shown = run({"locks", "show", "slots"}, {server.endpoint()}).out;
    EXPECT_THAT(shown, HasSubstr("\n4 of 5 permits in use\nforced by ada: hangs\n"));
    EXPECT_EQ(run({"locks", "show", "slots", "-o", "value"}, {server.endpoint()}).out, "7, 8, 9\n");

    auto list = answering(R"({"locks":[{"name":"slots","held":true,"limit":5,"holders":[
        {"session":"s1","token":7},{"session":"s2","token":7},{"session":"s3","token":8},
        {"session":"s4","token":9}],"holder_count":4,"queue_length":0}]})");
    EXPECT_THAT(run({"locks", "ls"}, {list.endpoint()}).out,
                HasSubstr("slots  s1, s2, s3, 1 more  4 of 5  7, 8, 9  0\n"));
    auto many = answering(R"({"locks":[{"name":"slots","held":true,"limit":40,"holders":[
        {"session":"s1","token":7},{"session":"s2","token":8}],"holder_count":30,
        "queue_length":0}]})");
    EXPECT_THAT(run({"locks", "ls"}, {many.endpoint()}).out,
                HasSubstr("slots  s1, s2, 28 more  30 of 40  7, 8, …  0\n"));
}

TEST(Locks, AreBrokenWithAReason) {
    auto server = answering(R"({"released":true,"revision":30})");

    EXPECT_EQ(run({"locks", "break", "a"}, {server.endpoint()}).code, exit_usage);
    EXPECT_EQ(
        run({"locks", "break", "a", "--reason", "it hangs", "--author", "ada", "--token", "7"},
            {server.endpoint()})
            .out,
        "broke a\n");
    ASSERT_EQ(server.requests("DELETE ").size(), 1U);
    EXPECT_EQ(server.requests("DELETE ")[0].target,
              "/v1/locks/a?token=7&force=true&ask_first=true&reason=it%20hangs&author=ada");
}

TEST(Locks, AreResumedAfterARestore) {
    auto server = answering(R"({"resumed":true,"revision":30})");

    EXPECT_EQ(run({"-o", "value", "locks", "resume"}, {server.endpoint()}).out, "30\n");
    EXPECT_EQ(server.requests("DELETE /v1/lock-pause").size(), 1U);
}

TEST(Session, IsNotReportedAsEndedWhenTheClusterDisappearsDuringTheWait) {
    FakeServer server([](const FakeRequest& request) {
        if (request.method != "DELETE") return FakeReply{.hang_up = true};
        return FakeReply{.status = 202, .body = R"({"asked":true,"revision":30})"};
    });

    const auto ran = run({"--exit-codes=distinct", "session", "end", "s12"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_in_doubt);
    EXPECT_EQ(ran.out, "");
}

TEST(Session, OfConsulIsAwaitedWhileItHoldsAKey) {
    std::atomic<int> reads = 0;
    FakeServer server([&](const FakeRequest& request) {
        if (request.method == "DELETE")
            return FakeReply{.status = 202, .body = R"({"asked":true,"revision":30})"};
        if (++reads == 3) return test::problem(404, "session-not-found");
        return FakeReply{.body = R"({"id":"s12","consul_id":"c","held_count":0,"keys":1})"};
    });

    EXPECT_EQ(run({"session", "end", "s12"}, {server.endpoint()}).code, exit_success);
    EXPECT_EQ(reads, 3);
}

TEST(Session, IsAskedToStopThroughItsLockAtAMemberThatCannotAskSessions) {
    std::atomic<bool> was_asked = false;
    FakeServer server([&](const FakeRequest& request) {
        if (request.target.starts_with("/v1/locks/a?session=s12&force=true&ask_first=true")) {
            was_asked = true;
            return FakeReply{.status = 202, .body = R"({"asked":true,"revision":30})"};
        }
        if (request.method == "DELETE") return test::problem(400, "unknown-parameter");
        if (was_asked) return test::problem(404, "session-not-found");
        return FakeReply{.body = R"({"id":"s12","held":["a"],"held_count":1})"};
    });

    EXPECT_EQ(run({"session", "end", "s12"}, {server.endpoint()}).code, exit_success);
    EXPECT_TRUE(was_asked);
    EXPECT_EQ(server.requests("GET /v1/sessions/s12").size(), 2U);
}

TEST(Session, IsMadeShownKeptAndEnded) {
    FakeServer server([](const FakeRequest& request) {
        if (request.method == "DELETE") return FakeReply{.status = 204};
        return FakeReply{.body = R"({"id":"s12","name":"job","ttl":"30s","expires_in":"29.5s",
                                     "held":["a","b"],"waiting":[],"metadata":{"k":"v"}})"};
    });

    const auto made = run({"-o", "value", "session", "new", "--name", "job", "--ttl", "30s",
                           "--metadata", "k=v", "--metadata", "e=a=b"},
                          {server.endpoint()});

    EXPECT_EQ(made.out, "s12\n");
    EXPECT_EQ(server.requests()[0].body,
              R"({"metadata":{"e":"a=b","k":"v"},"name":"job","ttl":"30s"})");
    EXPECT_THAT(run({"session", "show", "s12"}, {server.endpoint()}).out,
                testing::ContainsRegex("\nheld +a, b\n"));
    EXPECT_EQ(run({"session", "keep", "s12"}, {server.endpoint()}).out,
              "session s12 expires in 29.5s\n");
    EXPECT_EQ(run({"session", "end", "s12"}, {server.endpoint()}).out, "ended session s12\n");
}

// A member may end the session and be gone before it says so: asked again, the cluster has to know
// that it is a repeat.
TEST(Session, IsEndedUnderOneKeyThoughTheAnswerIsLost) {
    std::vector<std::string> keys;
    FakeServer server([&keys](const FakeRequest& request) {
        const auto found = request.headers.find("idempotency-key");
        keys.push_back(found == request.headers.end() ? "" : found->second);
        return FakeReply{.status = 204, .hang_up = keys.size() == 1};
    });

    const auto ran = run({"session", "end", "s12"}, {server.endpoint()});

    EXPECT_EQ(ran.out + ran.err, "ended session s12\n");
    ASSERT_EQ(keys.size(), 2U);
    EXPECT_TRUE(keys[0].starts_with("gavel-seq."));
    EXPECT_EQ(keys[0], keys[1]);
}

TEST(Status, AsksEveryEndpointAndSurvivesADeadOne) {
    auto one = answering(R"({"member_id":1,"name":"n1","role":"leader"})");
    auto two = answering(R"({"member_id":2,"name":"n2","role":"follower"})");

    const auto ran =
        run({"status", "-o", "value"}, {one.endpoint(), test::closed_endpoint(), two.endpoint()});

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(ran.out, "leader\nfollower\n");
    EXPECT_THAT(ran.err, HasSubstr("unreachable"));
}

TEST(Version, IsKnownWithoutACluster) {
    EXPECT_THAT(run({"version"}).out, StartsWith("gavel "));
    EXPECT_THAT(run({"version", "-o", "jsonl"}).out, StartsWith("{\"version\":"));
}

}  // namespace
}  // namespace gavel::cli
