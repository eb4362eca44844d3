#include <fcntl.h>
#include <gmock/gmock.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <optional>
#include <ostream>
#include <sstream>
#include <thread>

#include "cli/exit_code.h"
#include "cli/output/streams.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/full_pipe.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::problem;
using test::Ran;
using test::run;
using testing::EndsWith;
using testing::HasSubstr;

const FakeReply granted{.status = 201, .body = R"({"held":true,"name":"deploy","token":7})"};
const FakeReply kept_alive{.body = R"({"id":"s1","ttl":"15s","expires_in":"15s"})"};

bool is_keepalive(const FakeRequest& request) { return request.target.ends_with("/keepalive"); }

FakeReply held() {
    return problem(409, "lock-held",
                   R"(,"position":1,"holders":[{"session":"s9","session_name":"web-1","token":5}])",
                   true);
}

// A member that gives every session the lock at once; a test overrides what it is about.
class FakeMember {
public:
    using Override = std::function<std::optional<FakeReply>(const FakeRequest&)>;

    explicit FakeMember(Override special = [](const FakeRequest&) { return std::nullopt; })
        : special_(std::move(special)) {}

    Endpoint endpoint() const { return server_.endpoint(); }
    std::vector<FakeRequest> requests(const std::string& beginning) const {
        return server_.requests(beginning);
    }

private:
    FakeReply answer(const FakeRequest& request) {
        if (const auto reply = special_(request)) return *reply;
        if (request.method == "PUT") return granted;
        if (is_keepalive(request)) return kept_alive;
        if (request.method == "POST") {
            const int number = ++sessions_;
            return {.status = 201, .body = "{\"id\":\"s" + std::to_string(number) + "\"}"};
        }
        return {};
    }

    Override special_;
    std::atomic<int> sessions_{0};
    FakeServer server_{[this](const FakeRequest& request) { return answer(request); }};
};

class Lock : public testing::Test {
protected:
    Lock() { std::filesystem::remove(file_); }

    std::string said() const {
        std::ifstream in(file_);
        return {std::istreambuf_iterator<char>(in), {}};
    }
    void say() const { std::ofstream(file_) << "said"; }

    static Ran lock(const std::vector<Endpoint>& endpoints, const std::string& script,
                    std::vector<std::string> options = {}) {
        std::vector<std::string> arguments{"lock", "deploy"};
        arguments.insert(arguments.end(), options.begin(), options.end());
        arguments.insert(arguments.end(), {"--", "sh", "-c", script});
        return run(arguments, endpoints);
    }

    static void expect_left(const FakeMember& member, const std::string& session = "s1") {
        EXPECT_EQ(member.requests("DELETE /v1/locks/deploy?session=" + session).size(), 1u);
        EXPECT_EQ(member.requests("DELETE /v1/sessions/" + session).size(), 1u);
    }

    const std::string file_ = testing::TempDir() + "gavel-lock-test-" + std::to_string(::getpid());
};

TEST_F(Lock, RunsTheCommandWithNameTokenAndSessionAndReleasesAfterwards) {
    FakeMember member;

    const auto ran = lock({member.endpoint()},
                          "echo $GAVEL_LOCK_NAME $GAVEL_LOCK_TOKEN "
                          "$GAVEL_SESSION > " +
                              file_);

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(said(), "deploy 7 s1\n");
    EXPECT_EQ(ran.err, "");
    EXPECT_THAT(member.requests("POST /v1/sessions")[0].body, HasSubstr("\"ttl\":\"15000ms\""));
    expect_left(member);
}

TEST_F(Lock, GivesTheCommandsExitCodeAndReleasesEvenIfItFailed) {
    FakeMember member;

    EXPECT_EQ(lock({member.endpoint()}, "exit 7").code, 7);
    EXPECT_EQ(lock({member.endpoint()}, "kill -KILL $$").code, exit_by_signal(SIGKILL));

    expect_left(member);
    expect_left(member, "s2");
}

TEST_F(Lock, AnswersAsExecDoesWhenTheCommandCannotBeRun) {
    FakeMember member;

    const auto missing = run({"lock", "deploy", "--", "/nowhere/command"}, {member.endpoint()});
    const auto folder = run({"lock", "deploy", "--", "/tmp"}, {member.endpoint()});

    EXPECT_EQ(missing.code, exit_command_not_found);
    EXPECT_THAT(missing.err, HasSubstr("/nowhere/command: No such file or directory"));
    EXPECT_EQ(folder.code, exit_cannot_execute);
    expect_left(member);
    expect_left(member, "s2");
}

TEST_F(Lock, RunsTheCommandInAProcessGroupOfItsOwnWithTheUsualSignalMask) {
    FakeMember member;

    // Builtins only: the shell blocks signals while it waits for another program.
    lock({member.endpoint()},
         "read stat < /proc/$$/stat; set -- $stat; test $5 = $$ && echo group > " + file_ +
             "; while read name value; do case $name$value in SigBlk:*[1-9a-f]*) exit 1;; "
             "SigBlk:*) echo mask >> " +
             file_ + ";; esac; done < /proc/$$/status");

    EXPECT_EQ(said(), "group\nmask\n");
}

// Perl's $SIG{CHLD} = 'IGNORE' is passed on to what it starts.
TEST_F(Lock, SeesTheEndOfTheCommandThoughWhoeverStartedItIgnoresItsChildren) {
    FakeMember member;
    const auto before = ::signal(SIGCHLD, SIG_IGN);

    const auto ran = lock({member.endpoint()}, "exit 7");

    ::signal(SIGCHLD, before);
    EXPECT_EQ(ran.code, 7);
    expect_left(member);
}

TEST_F(Lock, LeaksNoneOfItsDescriptorsIntoTheCommand) {
    FakeMember member;

    lock({member.endpoint()},
         "for fd in /proc/$$/fd/*; do case ${fd##*/} in [012]) ;; *) case $(readlink $fd) in "
         "socket:*|anon_inode:*) echo $fd >> " +
             file_ + ";; esac;; esac; done");

    EXPECT_EQ(said(), "");
}

TEST_F(Lock, WithNoWaitIsBusyWhenAnotherHoldsIt) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return held();
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0", {"--no-wait"});

    EXPECT_EQ(ran.code, exit_busy);
    EXPECT_EQ(member.requests("PUT ").size(), 1u);
    EXPECT_THAT(member.requests("PUT ")[0].target, EndsWith("?wait=0ms"));
    EXPECT_EQ(ran.err, "gavel: deploy is held by s9 (web-1)\n");
    expect_left(member);
}

TEST_F(Lock, WithNoWaitTellsWhatThereIsToKnowOfTheHolders) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return held();
        if (request.method != "GET") return std::nullopt;
        return FakeReply{.body = R"({"name":"deploy","held":true,"holder_count":5,"holders":[
            {"session":"s9","session_name":"web-1:7","since":"2026-01-31T12:00:00.000Z",
             "held_for":"41.2s","metadata":{"job":"nightly"}},
            {"session":"s10","session_name":"","metadata":{}},{"session":"s11"},
            {"session":"s12"},{"session":"s13"}]})"};
    });

    const auto ran = lock({member.endpoint()}, "exit 0", {"--no-wait"});

    EXPECT_EQ(ran.code, exit_busy);
    EXPECT_EQ(ran.err,
              "gavel: deploy is held by s9 (web-1:7) since 2026-01-31T12:00:00.000Z (41.2s) "
              "{\"job\":\"nightly\"}, s10, s11, 2 more\n");
    EXPECT_EQ(member.requests("GET /v1/locks/deploy").size(), 1u);
}

TEST_F(Lock, WithNoWaitNamesWhoStoodInTheWayAndNotWhoHasItByThen) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return held();
        if (request.method != "GET") return std::nullopt;
        return FakeReply{.body = R"({"name":"deploy","held":true,"holders":[{"session":"s30"}]})"};
    });

    EXPECT_EQ(lock({member.endpoint()}, "exit 0", {"--no-wait"}).err,
              "gavel: deploy is held by s9 (web-1)\n");
}

TEST_F(Lock, WithNoWaitSaysWhyWhenNobodyHoldsIt) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method != "PUT") return std::nullopt;
        return problem(409, "lock-held", R"(,"holders":[],"holder_count":0)", true);
    });

    const auto ran = lock({member.endpoint()}, "exit 0", {"--no-wait"});

    EXPECT_EQ(ran.code, exit_busy);
    EXPECT_EQ(ran.err, "gavel: deploy is not available: it is so\n");
    EXPECT_THAT(member.requests("GET "), testing::IsEmpty());
}

TEST_F(Lock, ThatIsLostBeforeItsGrantIsToldStartsNothing) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method != "PUT") return std::nullopt;
        return problem(409, "stale-token", R"(,"token":0)");
    });

    const auto ran = lock({member.endpoint()}, "echo started");

    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_EQ(ran.out, "");
    EXPECT_EQ(ran.err, "gavel: lock lost before the command was started\n");
}

// The lease counts from the first try to make the session.
TEST_F(Lock, RunsTheCommandThoughItsSessionTookLongerThanTheTtlToMake) {
    using Clock = std::chrono::steady_clock;
    std::optional<Clock::time_point> first;
    FakeMember member([&first](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method != "POST" || is_keepalive(request)) return std::nullopt;
        if (!first) first = Clock::now();
        if (Clock::now() - *first > std::chrono::seconds(1)) return std::nullopt;
        return problem(503, "no-leader", "", true);
    });

    const auto ran = lock({member.endpoint()}, "echo started > " + file_, {"--ttl", "1s"});

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(ran.err, "");
    EXPECT_EQ(said(), "started\n");
    expect_left(member);
}

TEST_F(Lock, IsSharedWhenAskedForSo) {
    FakeMember member;

    lock({member.endpoint()}, "exit 0", {"--shared"});
    lock({member.endpoint()}, "exit 0", {"--limit", "3"});

    const auto asked = member.requests("PUT ");
    ASSERT_EQ(asked.size(), 2u);
    EXPECT_EQ(asked[0].body, R"({"mode":"shared","session":"s1"})");
    EXPECT_EQ(asked[1].body, R"({"limit":3,"session":"s2"})");
    EXPECT_EQ(lock({member.endpoint()}, "exit 0", {"--limit", "0"}).code, exit_usage);
}

TEST_F(Lock, GoesWithASessionThatEndsWhenSomebodyBreaksIt) {
    FakeMember member;

    lock({member.endpoint()}, "exit 0");

    EXPECT_THAT(member.requests("POST /v1/sessions")[0].body,
                HasSubstr("\"ends_with_locks\":true"));
}

TEST_F(Lock, SaysHowManyShareWhatItWaitsFor) {
    int attempts = 0;
    FakeMember member([&attempts](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method != "PUT" || ++attempts > 1) return std::nullopt;
        return problem(409, "lock-held",
                       R"(,"position":1,"holder_count":3,"holders":[{"session":"s9","token":5}])",
                       true);
    });

    EXPECT_EQ(lock({member.endpoint()}, "exit 0").err,
              "gavel: waiting for deploy, held by s9 and 2 more\n");
}

TEST_F(Lock, DoesNotWaitForWhatWouldNeverCome) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return problem(409, "deadlock", "", false);
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0");

    EXPECT_EQ(ran.code, exit_error);
    EXPECT_THAT(ran.err, HasSubstr("deadlock"));
}

TEST_F(Lock, GivesUpAtItsTimeout) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return held();
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0", {"--timeout", "100ms"});

    EXPECT_EQ(ran.code, exit_timed_out);
    EXPECT_EQ(ran.err,
              "gavel: waiting for deploy, held by s9 (web-1)\n"
              "gavel: timed out after 100ms waiting for deploy, held by s9 (web-1)\n");
    expect_left(member);
}

TEST_F(Lock, TimesOutWhenTheMemberSaysThatTheWaitIsOverThoughItsOwnClockIsBehind) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return held();
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0", {"--timeout", "1m"});

    EXPECT_EQ(ran.code, exit_timed_out);
    EXPECT_THAT(ran.err, HasSubstr("gavel: timed out after 1m waiting for deploy, held by s9"));
    EXPECT_EQ(member.requests("PUT ").size(), 2U);
}

TEST_F(Lock, ReportsOnlyTheOutageAtItsTimeoutThoughItsSessionCannotBeEndedEither) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "POST") return std::nullopt;
        if (request.method == "PUT") return problem(503, "no-leader", "", true);
        return FakeReply{.hang_up = true};
    });

    const auto ran = lock({member.endpoint()}, "exit 0", {"--timeout", "200ms"});

    EXPECT_EQ(ran.code, exit_error);
    EXPECT_EQ(ran.err,
              "gavel: the cluster is unavailable after 200ms, so the command was not started: "
              "no-leader\n");
}

TEST_F(Lock, ReportsTheOutageAlikeWhenThereIsNoSessionToWaitWith) {
    FakeMember leaderless([](const FakeRequest&) { return problem(503, "no-leader", "", true); });
    FakeMember dumb([](const FakeRequest&) { return FakeReply{.hang_up = true}; });

    const auto told = lock({leaderless.endpoint()}, "exit 0", {"--timeout", "200ms"});
    const auto untold = lock({dumb.endpoint()}, "exit 0", {"--timeout", "200ms"});

    EXPECT_EQ(told.code, exit_error);
    EXPECT_EQ(told.err,
              "gavel: the cluster is unavailable after 200ms, so the command was not started: "
              "no-leader\n");
    EXPECT_EQ(untold.code, exit_error);
    EXPECT_EQ(untold.err,
              "gavel: the cluster is unavailable after 200ms, so the command was not started: no "
              "member responded\n");
}

TEST_F(Lock, GivesNoRefusalOfAnotherServerAsTheReasonOfATimeout) {
    const FakeReply foreign{.status = 404, .is_member = false};
    FakeMember member([&](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return foreign;
        return std::nullopt;
    });

    const auto ran =
        lock({member.endpoint(), test::closed_endpoint()}, "exit 0", {"--timeout", "200ms"});

    EXPECT_EQ(ran.err,
              "gavel: the cluster is unavailable after 200ms, so the command was not started: no "
              "member responded\n");
}

TEST_F(Lock, DoesNotTakeAnotherServers404ForTheEndOfItsSession) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "DELETE") return FakeReply{.status = 404, .is_member = false};
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0");

    EXPECT_THAT(ran.err, HasSubstr("could not end session"));
}

TEST_F(Lock, DoesNotSpendAllItsTimeOnOneSilentMember) {
    FakeServer silent([](const FakeRequest&) { return FakeReply{.silent = true}; });
    FakeMember member;

    const auto ran = lock({silent.endpoint(), member.endpoint()}, "exit 0", {"--timeout", "3s"});

    EXPECT_EQ(ran.code, exit_success) << ran.err;
}

TEST_F(Lock, DoesNotCallItATimeoutWhenNobodyListensOrTheServerRefuses) {
    FakeMember full([](const FakeRequest&) { return problem(507, "quota-exceeded"); });

    const auto refused = lock({full.endpoint()}, "exit 0", {"--timeout", "5s"});
    const auto nobody = lock({test::closed_endpoint()}, "exit 0", {"--timeout", "1s"});

    EXPECT_EQ(refused.code, exit_error);
    EXPECT_THAT(refused.err, HasSubstr("quota-exceeded"));
    EXPECT_EQ(nobody.code, exit_error);
    EXPECT_THAT(nobody.err, HasSubstr("unreachable"));
}

TEST_F(Lock, WaitsInTheQueueAndSaysOnceWhoHoldsIt) {
    int attempts = 0;
    FakeMember member([&attempts](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT" && ++attempts <= 3) return held();
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0");

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(ran.err, "gavel: waiting for deploy, held by s9 (web-1)\n");
    EXPECT_THAT(member.requests("PUT ")[1].target, EndsWith("?wait=10m&leave_after=2s"));
}

TEST_F(Lock, DoesNotReportAHeldLockWhenAnOutageFollowedTheLastRefusal) {
    int attempts = 0;
    FakeMember member([&attempts](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method != "PUT") return std::nullopt;
        return ++attempts == 1 ? held() : problem(503, "no-leader", "", true);
    });

    // The refusal must arrive before the timeout, or no further request would meet the outage.
    const auto ran = lock({member.endpoint()}, "exit 0", {"--timeout=2s", "--exit-codes=distinct"});

    EXPECT_EQ(ran.code, exit_unavailable);
}

TEST_F(Lock, KeepsWaitingWithItsSessionThroughAnotherMember) {
    FakeMember dies([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.target.ends_with("wait=0ms")) return held();
        if (request.method == "PUT") return FakeReply{.hang_up = true};
        return std::nullopt;
    });
    FakeMember other;

    const auto ran = lock({dies.endpoint(), other.endpoint()}, "echo $GAVEL_SESSION > " + file_);

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(said(), "s1\n");
    EXPECT_EQ(other.requests("PUT ")[0].body, dies.requests("PUT ")[0].body);
}

TEST_F(Lock, QueuesAgainWithANewSessionWhenItsSessionLapsedWhileWaiting) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT" && request.body.find("\"s1\"") != std::string::npos) {
            return problem(404, "session-not-found");
        }
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "echo $GAVEL_SESSION > " + file_);

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_EQ(said(), "s2\n");
}

TEST_F(Lock, LeavesTheQueueWhenASignalComesWhileItWaits) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.target.ends_with("wait=0ms")) return held();
        if (request.method != "PUT") return std::nullopt;
        ::kill(::getpid(), SIGTERM);
        return FakeReply{.silent = true};
    });

    const auto ran = lock({member.endpoint()}, "exit 0");

    EXPECT_EQ(ran.code, exit_by_signal(SIGTERM));
    expect_left(member);
}

TEST_F(Lock, PassesSignalsOnToTheCommandsGroup) {
    FakeMember member;

    // The leader of the group does nothing about the signal; the exit code is that of its child.
    const auto ran = lock({member.endpoint()},
                          "trap : USR1; (trap 'exit 9' USR1; kill -USR1 $PPID; "
                          "for i in $(seq 500); do sleep 0.02; done); exit $?");

    EXPECT_EQ(ran.code, 9);
    expect_left(member);
}

TEST_F(Lock, KeepsItsSessionAliveWhileTheCommandRuns) {
    FakeMember member(
        [this, count = 0](const FakeRequest& request) mutable -> std::optional<FakeReply> {
            if (is_keepalive(request) && ++count == 2) say();
            return std::nullopt;
        });

    const auto ran = lock({member.endpoint()}, "while ! test -s " + file_ + "; do sleep 0.02; done",
                          {"--ttl", "3s"});

    EXPECT_EQ(ran.code, exit_success);
    EXPECT_GE(member.requests("POST /v1/sessions/s1/keepalive").size(), 2u);
}

TEST_F(Lock, KeepsItsSessionAliveThroughAnotherMember) {
    FakeMember silent([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (is_keepalive(request)) return FakeReply{.silent = true};
        return std::nullopt;
    });
    FakeMember other([this](const FakeRequest& request) -> std::optional<FakeReply> {
        if (is_keepalive(request)) say();
        return std::nullopt;
    });

    const auto ran = lock({silent.endpoint(), other.endpoint()},
                          "while ! test -s " + file_ + "; do sleep 0.02; done", {"--ttl", "3s"});

    EXPECT_EQ(ran.code, exit_success);
}

// Standard error that tells all that was said, each time there is more.
class Listener : public std::stringbuf {
public:
    explicit Listener(std::function<void(const std::string&)> on_text)
        : on_text_(std::move(on_text)) {}

private:
    int sync() override {
        on_text_(str());
        return 0;
    }

    std::function<void(const std::string&)> on_text_;
};

TEST_F(Lock, TellsWhenItIsInJeopardyAndWhenItIsSafeAgain) {
    std::atomic<bool> is_in_jeopardy = false;
    Listener listener([&](const std::string& text) {
        if (text.find("is at risk") != std::string::npos) is_in_jeopardy = true;
        // Only now: a command that ends before the confirmation arrives leaves nothing to tell.
        if (text.find("no longer at risk") != std::string::npos) say();
    });
    FakeMember member([&](const FakeRequest& request) -> std::optional<FakeReply> {
        if (is_keepalive(request) && !is_in_jeopardy) return FakeReply{.hang_up = true};
        return std::nullopt;
    });
    std::ostringstream out;
    std::ostream err(&listener);

    const int code = run_gavel(
        {"lock", "deploy", "--ttl", "6s", "--", "sh", "-c",
         "for i in $(seq 1500); do test -s " + file_ + " && exit; sleep 0.02; done; exit 1"},
        {.out = out, .err = err, .endpoint_list = member.endpoint().url()});

    EXPECT_EQ(code, exit_success);
    EXPECT_THAT(
        listener.str(),
        testing::MatchesRegex(
            "gavel: deploy is at risk: no keep-alive for session s1 has been confirmed for "
            "3\\.[0-9]s; in 1\\.[0-9]s the lock will be considered lost and the command will be "
            "sent SIGTERM, then "
            "SIGKILL 0\\.9s later; last error: unreachable: .*\n"
            "gavel: deploy is no longer at risk: a keep-alive for session s1 was confirmed\n"));
}

std::optional<FakeReply> without_session(const FakeRequest& request) {
    if (is_keepalive(request)) return problem(404, "session-not-found");
    return std::nullopt;
}

TEST_F(Lock, EndsTheCommandWhenItsSessionHasEnded) {
    FakeMember member(without_session);

    const auto ran = lock({member.endpoint()},
                          "trap 'echo term > " + file_ +
                              "; exit 0' TERM; "
                              "while :; do sleep 0.02; done",
                          {"--ttl", "1s"});

    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_EQ(said(), "term\n");
    EXPECT_THAT(ran.err, HasSubstr("lock lost: the session expired or was closed"));
}

TEST_F(Lock, KillsACommandThatDoesNotHeedTerm) {
    FakeMember member(without_session);

    const auto ran =
        lock({member.endpoint()}, "trap '' TERM; while :; do sleep 0.02; done", {"--ttl", "1s"});

    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_THAT(ran.err, HasSubstr("killing the command"));
}

TEST_F(Lock, EndsTheCommandInTimeThoughNobodyReadsItsMessages) {
    FakeMember member(without_session);
    const auto begun = std::chrono::steady_clock::now();
    int code = 0;
    {
        const test::FullPipe full(STDERR_FILENO);
        OutputBuffer outlet(STDERR_FILENO);
        std::ostream err(&outlet);
        std::ostringstream out;
        code = run_gavel({"lock", "deploy", "--ttl", "1s", "--", "sh", "-c",
                          "trap '' TERM; while :; do sleep 0.02; done"},
                         {.out = out, .err = err, .endpoint_list = member.endpoint().url()});
    }

    EXPECT_EQ(code, exit_lock_lost);
    EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(4));
}

TEST_F(Lock, WaitsInTheQueueThoughNobodyReadsItsMessages) {
    int attempts = 0;
    FakeMember member([&attempts](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT" && ++attempts == 1) return held();
        return std::nullopt;
    });
    const auto begun = std::chrono::steady_clock::now();
    int code = exit_error;
    {
        const test::FullPipe full(STDERR_FILENO);
        OutputBuffer outlet(STDERR_FILENO);
        std::ostream err(&outlet);
        std::ostringstream out;
        code = run_gavel({"lock", "deploy", "--", "true"},
                         {.out = out, .err = err, .endpoint_list = member.endpoint().url()});
    }

    EXPECT_EQ(code, exit_success);
    EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(4));
}

// Protects against releasing the lock while a part of the command still works.
TEST_F(Lock, KillsWhatTheCommandLeavesBehindWhenTheLockIsLost) {
    FakeMember member(without_session);

    // Every process of the command inherits the pipe, so it closes when the last one has exited.
    int alive[2];
    ASSERT_EQ(::pipe(alive), 0);

    // The shell ends by TERM; what it started goes on.
    const auto ran = lock({member.endpoint()},
                          "(trap '' TERM; for i in 1 2 3 4 5 6 7 8 9 10; do sleep 0.2; done; "
                          "echo survived > " +
                              file_ + ") & wait",
                          {"--ttl", "1s"});
    ::close(alive[1]);
    char none = 0;
    EXPECT_EQ(::read(alive[0], &none, 1), 0);
    ::close(alive[0]);

    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_THAT(ran.err, HasSubstr("killing the command"));
    EXPECT_EQ(said(), "");
}

TEST_F(Lock, KeepsAliveAtTheMemberThatConfirmsThoughItsLooksForABreakFail) {
    std::atomic<bool> looked_elsewhere{false};
    FakeMember member([&](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "GET") return problem(503, "overloaded", "", true);
        if (is_keepalive(request) && looked_elsewhere) say();
        return std::nullopt;
    });
    FakeMember other([&](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "GET") looked_elsewhere = true;
        return std::nullopt;
    });

    const auto ran =
        lock({member.endpoint(), other.endpoint()},
             "for i in $(seq 300); do [ -s " + file_ + " ] && exit; sleep 0.05; done; exit 1",
             {"--ttl", "3s"});

    EXPECT_EQ(ran.code, 0);
    EXPECT_EQ(other.requests("POST").size(), 0U);
}

// As in a container whose first process buries nobody.
TEST_F(Lock, DoesNotWaitForTheDeadOfTheCommandsGroup) {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    const pid_t gavel = ::fork();
    if (gavel == 0) {
        const auto ran = [&] {
            FakeMember member(without_session);  // Its threads end before the process does.
            return lock({member.endpoint()}, "sleep 30 & exec sleep 30", {"--ttl", "3s"});
        }();
        const bool waited = ran.err.find("killing the command") != std::string::npos;
        ::_exit(waited ? exit_error : ran.code);
    }
    int status = 0;
    ::waitpid(gavel, &status, 0);
    ::prctl(PR_SET_CHILD_SUBREAPER, 0);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }

    EXPECT_EQ(WEXITSTATUS(status), exit_lock_lost);
}

TEST_F(Lock, WithKillDoesNotAskFirst) {
    FakeMember member(without_session);

    const auto ran = lock({member.endpoint()},
                          "trap 'echo term > " + file_ + "' TERM; while :; do sleep 0.02; done",
                          {"--ttl", "1s", "--on-lost", "kill"});

    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_EQ(said(), "");
}

TEST_F(Lock, IsLostBeforeItsTtlIsOverWhenNoKeepaliveIsConfirmed) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (is_keepalive(request)) return FakeReply{.hang_up = true};
        return std::nullopt;
    });
    const auto begun = std::chrono::steady_clock::now();

    const auto ran =
        lock({member.endpoint()}, "trap '' TERM; while :; do sleep 0.02; done", {"--ttl", "4s"});

    EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(4));
    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_THAT(ran.err, HasSubstr("no keep-alive was confirmed"));
}

TEST_F(Lock, WithNoneLetsTheCommandGoOnAndSaysSoInTheEnd) {
    FakeMember member(without_session);

    const auto ran = lock({member.endpoint()}, "sleep 1; echo done > " + file_,
                          {"--ttl", "1s", "--on-lost", "none"});

    EXPECT_EQ(ran.code, exit_lock_lost);
    EXPECT_EQ(said(), "done\n");
    EXPECT_THAT(ran.err, HasSubstr("the command is still running without the lock"));
}

TEST_F(Lock, FailsWhenNobodyListens) {
    EXPECT_EQ(lock({test::closed_endpoint()}, "exit 0").code, exit_error);
}

TEST_F(Lock, FailsWhenTheServerRefuses) {
    FakeMember member([](const FakeRequest& request) -> std::optional<FakeReply> {
        if (request.method == "PUT") return problem(409, "deadlock");
        return std::nullopt;
    });

    const auto ran = lock({member.endpoint()}, "exit 0");

    EXPECT_EQ(ran.code, exit_error);
    EXPECT_EQ(ran.err, "gavel: deadlock: it is so (request r-1)\n");
    expect_left(member);
}

// Runs a job as a shell does: as a process group of its own, in the foreground. Stops when it
// stops, wakes it when woken, and ends with its exit code.
[[noreturn]] void control(const std::function<int()>& job) {
    ::signal(SIGTTOU, SIG_IGN);
    const pid_t pid = ::fork();
    if (pid == 0) {
        ::signal(SIGTTOU, SIG_DFL);
        ::setpgid(0, 0);
        while (::tcgetpgrp(STDERR_FILENO) != ::getpgrp()) ::poll(nullptr, 0, 1);
        ::_exit(job());
    }
    ::setpgid(pid, pid);
    ::tcsetpgrp(STDERR_FILENO, pid);
    int status = 0;
    while (::waitpid(pid, &status, WUNTRACED) == pid && WIFSTOPPED(status)) {
        ::kill(::getpid(), SIGSTOP);
        ::tcsetpgrp(STDERR_FILENO, pid);
        ::kill(-pid, SIGCONT);
    }
    ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 98);
}

// `gavel lock` with a shell script, in a process of its own on a terminal of its own. It exits with
// 99 if terminal or lock were not given back.
class OnATerminal {
public:
    // `ssh -t` has no shell that could wake what ^Z stops.
    enum class Jobs { controlled, uncontrolled };

    // `redirect` is called before, in that process.
    explicit OnATerminal(
        const std::string& script, const std::function<void()>& redirect = [] {},
        Jobs jobs = Jobs::controlled) {
        pid_ = ::forkpty(&terminal_, nullptr, nullptr, nullptr);
        if (pid_ != 0) return;
        const auto job = [&script, &redirect] {
            redirect();
            FakeMember member;
            const int code =
                run({"lock", "deploy", "--", "sh", "-c", script}, {member.endpoint()}).code;
            const bool ours = ::tcgetpgrp(STDERR_FILENO) == ::getpgrp();
            const bool released = member.requests("DELETE /v1/locks/deploy").size() == 1;
            return ours && released ? code : 99;
        };
        if (jobs == Jobs::controlled) control(job);
        ::_exit(job());
    }
    ~OnATerminal() { ::close(terminal_); }
    OnATerminal(const OnATerminal&) = delete;
    OnATerminal& operator=(const OnATerminal&) = delete;

    void type(const std::string& text) const {
        EXPECT_EQ(::write(terminal_, text.data(), text.size()), static_cast<ssize_t>(text.size()));
    }
    void go_on() const { ::kill(pid_, SIGCONT); }

    // The next thing that becomes of it.
    int wait() const {
        int status = 0;
        ::waitpid(pid_, &status, WUNTRACED);
        return status;
    }
    int exit_code() const {
        const int status = wait();
        return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    }

private:
    pid_t pid_ = -1;
    int terminal_ = -1;
};

void wait_until_exists(const std::string& file) {
    while (!std::filesystem::exists(file)) ::poll(nullptr, 0, 10);
}

TEST_F(Lock, LetsTheCommandReadFromTheTerminal) {
    OnATerminal lock("touch " + file_ + "; read word; test \"$word\" = hello && exit 5");
    wait_until_exists(file_);

    lock.type("hello\n");

    EXPECT_EQ(lock.exit_code(), 5);
}

TEST_F(Lock, LetsControlCReachTheCommand) {
    OnATerminal lock("trap 'exit 6' INT; touch " + file_ + "; while :; do sleep 0.02; done");
    wait_until_exists(file_);

    lock.type("\x03");

    EXPECT_EQ(lock.exit_code(), 6);
}

TEST_F(Lock, StopsWithTheCommandAndGoesOnWithItInTheForeground) {
    OnATerminal lock("touch " + file_ + "; read word; test \"$word\" = hello && exit 7");
    wait_until_exists(file_);

    lock.type("\x1a");
    ASSERT_TRUE(WIFSTOPPED(lock.wait()));
    lock.go_on();
    lock.type("hello\n");

    EXPECT_EQ(lock.exit_code(), 7);
}

TEST_F(Lock, GoesOnAfterControlZWhereNoShellCouldWakeIt) {
    OnATerminal lock(
        "touch " + file_ + "; read word; test \"$word\" = hello && exit 7", [] {},
        OnATerminal::Jobs::uncontrolled);
    wait_until_exists(file_);

    lock.type("\x1a");
    lock.type("hello\n");

    EXPECT_EQ(lock.exit_code(), 7);
}

// If the command went on while no keep-alive is sent, another would get the lock beside it.
TEST_F(Lock, StopsWithTheCommandThoughItsInputIsNoTerminal) {
    // The shell starts nothing once the file is there: within vfork it could not be stopped.
    OnATerminal lock("sleep 1 & : >" + file_ + "; wait; exit 7",
                     [] { ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO); });
    wait_until_exists(file_);

    lock.type("\x1a");
    ASSERT_TRUE(WIFSTOPPED(lock.wait()));
    lock.go_on();

    EXPECT_EQ(lock.exit_code(), 7);
}

// 'gavel lock ... | tee log': openssl takes the signal that stops others in the background for the
// end of its prompt, top stops itself by another one, and docker goes on trying.
TEST_F(Lock, GivesTheTerminalAtOnceToACommandOfAPipeline) {
    std::array<int, 2> pipe{};
    ASSERT_EQ(::pipe2(pipe.data(), O_CLOEXEC), 0);
    OnATerminal lock("read stat < /proc/$$/stat; set -- $stat; test $5 = $8 && exit 5", [&pipe] {
        ::dup2(pipe[1], STDOUT_FILENO);
        ::signal(SIGTTIN, SIG_DFL);
        if (::fork() != 0) return;
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (;;) ::pause();
    });

    EXPECT_EQ(lock.exit_code(), 5);
    for (const int each : pipe) ::close(each);
}

// What asks for a password, such as sudo and ssh, catches TTIN and TTOU, and stops itself by them
// afterwards, when it has the terminal.
TEST_F(Lock, LetsACommandOfAPipelineGoOnThatStopsItselfWhenItHasTheTerminal) {
    std::array<int, 2> pipe{};
    ASSERT_EQ(::pipe2(pipe.data(), O_CLOEXEC), 0);
    OnATerminal lock("touch " + file_ +
                         "; read word; kill -TTIN $$; kill -TTOU $$; sh -c 'kill -TTOU $$'; exit 5",
                     [&pipe] {
                         ::dup2(pipe[1], STDOUT_FILENO);
                         ::signal(SIGTTIN, SIG_DFL);
                         ::signal(SIGTTOU, SIG_DFL);
                     });
    wait_until_exists(file_);

    lock.type("hello\n");

    EXPECT_EQ(lock.exit_code(), 5);
    for (const int each : pipe) ::close(each);
}

// 'gavel lock ... | less': the pager wants a key after the command has asked for a password.
TEST_F(Lock, LetsOthersOfAPipelineHaveTheTerminalThatItsCommandHadAskedFor) {
    std::array<int, 2> pipe{};
    ASSERT_EQ(::pipe2(pipe.data(), O_CLOEXEC), 0);
    const std::string key_read = file_ + ".key";
    OnATerminal lock("read word; touch " + file_ + "; for i in $(seq 500); do test -e " + key_read +
                         " && exit 5; sleep 0.02; done; exit 6",
                     [&pipe, &key_read, this] {
                         ::dup2(pipe[1], STDOUT_FILENO);
                         ::signal(SIGTTIN, SIG_DFL);
                         if (::fork() != 0) return;
                         wait_until_exists(file_);
                         char key = 0;
                         if (::read(STDIN_FILENO, &key, 1) == 1) std::ofstream{key_read};
                         ::_exit(0);
                     });

    lock.type("hello\n");
    wait_until_exists(file_);
    lock.type("q\n");

    EXPECT_EQ(lock.exit_code(), 5);
    std::filesystem::remove(key_read);
    for (const int each : pipe) ::close(each);
}

}  // namespace
}  // namespace gavel::cli
