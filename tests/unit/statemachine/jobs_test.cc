#include "statemachine/jobs/jobs.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/client_response.h"
#include "statemachine/refounding.h"
#include "tests/unit/statemachine/tenants.h"

namespace gavel::statemachine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class JobFixture : public Tenants {
protected:
    using Reason = RunRefused::Reason;

    JobFixture() { start({}, job_level); }

    // The acquire opens its own session, as that of `gavel lock` does.
    static AcquireLock once(const std::string& label, std::uint64_t attempts = 1,
                            const std::string& name = "job") {
        return {.name = name,
                .details = {.run = RunTerms{.label = label, .attempts = attempts}},
                .wait = 10'000,
                .ttl = 1'000,
                .session_name = "host"};
    }
    static AcquireLock each_minute() {
        AcquireLock command = once("");
        command.details.run = RunTerms{.every = 60'000, .attempts = 1};
        return command;
    }
    static AcquireLock in(SessionId session, AcquireLock command) {
        command.session = session;
        return command;
    }

    LockGranted begin(const AcquireLock& command, const Caller& caller = {}) {
        return std::get<LockGranted>(as(caller, command));
    }
    SessionId queue(const AcquireLock& command, const std::string& key = {}) {
        return std::get<LockQueued>(as({}, command, key)).session;
    }
    void finish(Token token, std::uint64_t exit_code) {
        as({}, ReleaseLock{.name = "job", .token = token, .exit_code = exit_code});
    }
    void undo(Token token) {
        as({}, ReleaseLock{.name = "job", .token = token, .was_not_started = true});
    }
    Token complete(const AcquireLock& command, std::uint64_t exit_code = 0,
                   const Caller& caller = {}) {
        const Token token = begin(command, caller).token;
        as(caller, ReleaseLock{.name = command.name, .token = token, .exit_code = exit_code});
        return token;
    }
    Token hold_plainly() { return begin({.name = "job", .ttl = 1'000}).token; }

    static Outcome already_run(const std::string& label, RunState state, Token token,
                               std::uint64_t exit_code = 0) {
        return RunRefused{Reason::already_run, state, token, exit_code, label};
    }
    static Outcome too_old(const std::string& label) {
        return RunRefused{.reason = Reason::label_too_old, .label = label};
    }

    const Machine& machine() const { return driver.machine(); }
    const Jobs& jobs() const { return machine().jobs(); }
    JobRun newest() const { return *jobs().runs("job", 0, 1).at(0); }
    std::vector<std::string> labels(const std::string& name = "job") const {
        std::vector<std::string> newest_first;
        for (const auto& one : jobs().runs(name, 0, SIZE_MAX)) newest_first.push_back(one->label);
        return newest_first;
    }
};

using JobRuns = JobFixture;
using JobWaiters = JobFixture;
using JobBounds = JobFixture;

TEST_F(JobRuns, AreRecordedFromTheGrantToTheExitCode) {
    const Caller app = tenant("app");
    date = 5'000;
    const LockGranted granted = begin(once("a"), app);
    EXPECT_EQ(granted.label, "a");
    EXPECT_EQ(granted.attempt, 1U);
    JobRun expected{.lock = "job",
                    .token = granted.token,
                    .label = "a",
                    .attempt = 1,
                    .session = granted.session,
                    .host = "host",
                    .identity = "app",
                    .started_at = 5'000};
    EXPECT_EQ(newest(), expected);

    driver.restart();
    date = 7'000;
    as(app, ReleaseLock{.name = "job", .session = granted.session, .exit_code = 3});

    expected.ended_at = 7'000;
    expected.state = RunState::failed;
    expected.exit_code = 3;
    EXPECT_EQ(newest(), expected);
}

TEST_F(JobRuns, EndWithTheFirstSuccessOfALabel) {
    const Token token = complete(once("a", 3));
    driver.restart();

    EXPECT_EQ(as({}, once("a", 16)), already_run("a", RunState::succeeded, token));
    EXPECT_THAT(machine().sessions(), IsEmpty());
    EXPECT_EQ(begin(once("b")).attempt, 1U);
}

TEST_F(JobRuns, AreRepeatedOnlyAsOftenAsTheAttemptsAllow) {
    complete(once("a", 2), 1);
    const LockGranted second = begin(once("a", 2));
    EXPECT_EQ(second.attempt, 2U);
    EXPECT_EQ(as({}, once("a", 2)), already_run("a", RunState::running, second.token));

    finish(second.token, 7);

    EXPECT_EQ(as({}, once("a", 2)), already_run("a", RunState::failed, second.token, 7));
    EXPECT_EQ(begin(once("a", 3)).attempt, 3U);
}

TEST_F(JobRuns, AreInterruptedByEveryEndWithoutAnExitCode) {
    const auto ends_of = [](const LockGranted& held) -> std::vector<Command> {
        return {ReleaseLock{.name = "job", .token = held.token}, EndSession{held.session},
                ExpireSessions{{held.session}},
                ReleaseLock{.name = "job", .force = true, .exit_code = 0},
                ReleaseLock{.name = "job", .force = true, .was_not_started = true}};
    };
    for (std::size_t way = 0; way < ends_of({}).size(); ++way) {
        const std::string label = std::to_string(way);
        const LockGranted held = begin(once(label));

        as({}, ends_of(held)[way]);

        EXPECT_EQ(as({}, once(label)), already_run(label, RunState::interrupted, held.token));
    }
}

TEST_F(JobRuns, KeepTheExitCodeOfAHolderThatWasAskedToStop) {
    const Token token = begin(once("a")).token;
    as(socket, ReleaseLock{.name = "job", .force = true, .asks_first = true});
    EXPECT_EQ(newest().state, RunState::running);

    finish(token, 0);

    EXPECT_EQ(newest().state, RunState::succeeded);
}

TEST_F(JobRuns, CountAsFailuresUntilOneSucceeds) {
    complete(once("1"), 1);
    expire(begin(once("2")).session);
    EXPECT_EQ(jobs().find("job")->failures, 2U);
    EXPECT_EQ(jobs().find("job")->succeeded_at, 0);

    date = 9'000;
    complete(once("3"));

    EXPECT_EQ(jobs().find("job")->failures, 0U);
    EXPECT_EQ(jobs().find("job")->succeeded_at, 9'000);
}

TEST_F(JobRuns, ThatWereNotStartedLeaveNoTrace) {
    undo(begin(once("a")).token);
    EXPECT_EQ(jobs().find("job"), nullptr);

    complete(once("a", 2), 1);
    const Job before = *jobs().find("job");
    undo(begin(once("a", 2)).token);

    EXPECT_EQ(*jobs().find("job"), before);
    EXPECT_EQ(begin(once("a", 2)).attempt, 2U);
}

TEST_F(JobRuns, AreNotAffectedByAPlainHold) {
    finish(hold_plainly(), 0);
    EXPECT_EQ(jobs().size(), 0U);

    const Token token = complete(once("a"), 1);
    undo(hold_plainly());
    finish(hold_plainly(), 0);

    EXPECT_EQ(as({}, once("a")), already_run("a", RunState::failed, token, 1));
}

TEST_F(JobRuns, TakeTheirLabelFromTheClustersDateUnlessTheyHaveOne) {
    date = 130'000;
    const Token token = complete(each_minute());
    date = 160'000;
    EXPECT_EQ(as({}, each_minute()),
              already_run("1970-01-01T00:02:00Z", RunState::succeeded, token));
    date = 180'000;
    complete(each_minute());
    AcquireLock labelled = once("a");
    labelled.details.run->every = 5'000;
    complete(labelled);

    EXPECT_THAT(labels(), ElementsAre("a", "1970-01-01T00:03:00Z", "1970-01-01T00:02:00Z"));
    EXPECT_EQ(jobs().find("job")->every, 5'000);
}

TEST_F(JobRuns, WithoutAPeriodLeaveTheJobItsOwn) {
    complete(each_minute());
    complete(once("by-hand"));

    EXPECT_EQ(jobs().find("job")->every, 60'000);
}

TEST_F(JobRuns, AreReturnedAgainToTheirHolderAlsoInALaterPeriod) {
    LockGranted granted = begin(each_minute());
    const SessionId session = std::exchange(granted.session, 0);
    date = 600'000;

    EXPECT_EQ(as({}, LeaveQueue{"job", session}), Outcome(granted));
    granted.fresh = false;
    EXPECT_EQ(as({}, in(session, each_minute())), Outcome(granted));
    EXPECT_EQ(jobs().run_count("job"), 1U);
}

TEST_F(JobRuns, AreNeverConfusedWithAnotherHoldOrWaitOfTheSession) {
    const std::vector<AcquireLock> requests{
        {.name = "job", .wait = 10'000}, once("a"), once("b"), once("a", 2), each_minute()};
    const Outcome refused = LockRefused{.reason = LockRefused::Reason::run, .lock = "job"};
    for (const AcquireLock& first : requests) {
        for (const bool waits : {false, true}) {
            start({}, job_level);
            if (waits) hold_plainly();
            const SessionId session = open({});
            as({}, in(session, first));

            for (const AcquireLock& second : requests)
                EXPECT_EQ(as({}, in(session, second)) == refused, second != first);
        }
    }
}

TEST_F(JobRuns, AreListedInPages) {
    const Token first = complete(once("1")), second = complete(once("2"));
    complete(once("3"));
    for (const char* name : {"a", "job/b", "k"}) complete(once("1", 1, name));
    const auto names = [this](const std::string& prefix, const std::string& after,
                              std::size_t limit) {
        std::vector<std::string> found;
        for (const auto& job : jobs().list(prefix, after, limit)) found.push_back(job->lock);
        return found;
    };

    EXPECT_EQ(jobs().runs("job", 0, 2).back()->token, second);
    EXPECT_EQ(jobs().runs("job", second, 2).at(0)->token, first);
    EXPECT_THAT(jobs().runs("job", first, 2), IsEmpty());
    EXPECT_THAT(names("", "", 2), ElementsAre("a", "job"));
    EXPECT_THAT(names("job", "", 9), ElementsAre("job", "job/b"));
    EXPECT_THAT(names("job", "job", 9), ElementsAre("job/b"));
}

TEST_F(JobRuns, AreForgottenWithTheirJobUnlessItIsInUse) {
    EXPECT_EQ(as({}, ForgetJob{"job"}), Outcome(RuleNotFound{}));
    const LockGranted held = begin(once("a"));
    EXPECT_EQ(as({}, ForgetJob{"job"}), Outcome(LockHeld{held.session, held.token}));
    finish(held.token, 0);
    const Token plain = hold_plainly();
    const SessionId waiting = queue(once("b"));
    EXPECT_EQ(as({}, ForgetJob{"job"}), Outcome(LockHeld{}));
    as({}, EndSession{waiting});
    finish(plain, 0);
    EXPECT_GT(machine().cost_of(ForgetJob{"job"}), 0U);

    EXPECT_EQ(as({}, ForgetJob{"job"}), Outcome(Done{}));

    driver.restart();
    EXPECT_EQ(jobs().size(), 0U);
    EXPECT_EQ(begin(once("a")).attempt, 1U);
}

TEST_F(JobRuns, AreForgottenOnlyWithThePermissionToBreakTheLock) {
    const auto caller_with = [this](const std::string& name, Verbs verbs) {
        const Rule rule{.realm = Realm::locks, .name = "job", .verbs = verbs};
        change(SetPolicy{{.name = name, .rules = {rule}}});
        change(SetIdentity{{name, {name}}});
        return token_for(name);
    };
    const Caller runner = caller_with("runner", verb::read | verb::acquire);
    complete(once("a"), 0, runner);

    EXPECT_TRUE(std::holds_alternative<Denied>(as(runner, ForgetJob{"job"})));
    EXPECT_EQ(as(caller_with("breaker", verb::break_lock), ForgetJob{"job"}), Outcome(Done{}));
}

TEST_F(JobRuns, AreNotStartedButDoEndWhileStorageIsFull) {
    const Token token = begin(once("a")).token;
    const auto while_full = [this](Command command) {
        Entry entry{.command = std::move(command)};
        entry.spares_room = true;
        return driver.run(entry).outcome;
    };

    while_full(ReleaseLock{.name = "job", .token = token, .exit_code = 0});

    EXPECT_EQ(while_full(once("a")), already_run("a", RunState::succeeded, token));
    EXPECT_EQ(while_full(in(open({}), once("b"))), Outcome(StorageFull{}));
    EXPECT_EQ(while_full(ForgetJob{"job"}), Outcome(Done{}));
}

TEST_F(JobRuns, SurviveARecoveryWhichInterruptsTheRunningOne) {
    complete(once("a"));
    begin(once("b", 2));
    queue(once("b", 2));

    const Refounding fresh =
        refound(machine(), 1'000'000, {.id = machine().globals().next_member, .name = "n9"});

    Machine recovered(Limits{}, 8, {});
    for (const Row& row : fresh.rows) recovered.load(row);
    ASSERT_TRUE(recovered.finish_load(fresh.globals));
    recovered.check_invariants();
    const auto runs = recovered.jobs().runs("job", 0, 9);
    ASSERT_EQ(runs.size(), 2U);
    EXPECT_EQ(runs[0]->state, RunState::interrupted);
    EXPECT_EQ(runs[1]->state, RunState::succeeded);
}

TEST_F(JobWaiters, LeaveWithTheirSessionsWhenTheLabelSucceeds) {
    const Token token = begin(once("a", 3)).token;
    const SessionId other_label = queue(once("b"));
    const SessionId refused = queue(once("a", 3), "key");
    driver.restart();

    finish(token, 0);

    EXPECT_EQ(newest().session, other_label);
    EXPECT_EQ(machine().queue_length("job"), 0U);
    EXPECT_EQ(machine().session(refused), nullptr);
    const Outcome expected = already_run("a", RunState::succeeded, token);
    const Applied retry = run({}, once("a", 3), "key");
    EXPECT_TRUE(retry.repeated);
    EXPECT_EQ(retry.outcome, expected);
    EXPECT_EQ(as({}, in(refused, once("a", 3))), expected) << "a client continues its wait";
}

TEST_F(JobWaiters, LeaveWhenTheLastAttemptThatTheyAllowStarts) {
    const Token token = begin(once("a", 2)).token;
    const SessionId next = queue(once("a", 2), "next");
    const SessionId patient = queue(once("a", 3));
    queue(once("a", 2), "late");

    finish(token, 1);

    const JobRun second = newest();
    EXPECT_EQ(as({}, once("a", 2), "next"),
              Outcome(LockGranted{second.token, second.started_at, true, next, "a", 2}));
    EXPECT_EQ(as({}, once("a", 2), "late"), already_run("a", RunState::running, second.token));
    EXPECT_EQ(machine().queue_length("job"), 1U);
    EXPECT_EQ(machine().position("job", patient), 1U);
}

TEST_F(JobWaiters, GetTheAttemptThatWasNotStarted) {
    const Token token = begin(once("a", 2)).token;
    const Caller app = tenant("app");
    as(app, once("a", 2));

    undo(token);

    EXPECT_EQ(newest().attempt, 1U);
    EXPECT_EQ(newest().identity, "app");
}

TEST_F(JobWaiters, KeepTheirLabelWhenTheyAskAgainInALaterPeriod) {
    const Token token = hold_plainly();
    const SessionId session = queue(each_minute());
    date = 600'000;
    EXPECT_TRUE(is_queued(as({}, in(session, each_minute()))));

    finish(token, 0);

    EXPECT_THAT(labels(), ElementsAre("1970-01-01T00:00:00Z"));
}

TEST_F(JobWaiters, LeaveNoJobBehindIfTheyGiveUp) {
    hold_plainly();
    const SessionId session = queue(once("a"));
    driver.restart();

    as({}, LeaveQueue{"job", session, machine().attempt("job", session)});

    EXPECT_EQ(jobs().size(), 0U);
}

TEST_F(JobWaiters, AreRefusedInBoundedStepsBeforeAnotherRunStarts) {
    start({.grants_per_command = 2}, job_level);
    const Token token = begin(once("a", 2)).token;
    queue(once("b"));
    for (int waiter = 0; waiter < 3; ++waiter) queue(once("a", 2));

    finish(token, 0);
    EXPECT_EQ(machine().queue_length("job"), 2U);
    EXPECT_EQ(jobs().running("job"), nullptr);
    driver.restart();
    as({}, EndLockDelay{"job", machine().delayed_locks().at(0)->delayed_at});

    EXPECT_EQ(machine().queue_length("job"), 0U);
    EXPECT_THAT(labels(), ElementsAre("b", "a"));
}

TEST_F(JobWaiters, DoNotShortenALockDelayByBeingRefused) {
    start({.grants_per_command = 1}, job_level);
    const Token token = hold_plainly();
    const SessionId delaying = open({}, 5'000);
    as({}, in(delaying, once("a")));
    for (int waiter = 0; waiter < 3; ++waiter) queue(once("a"));
    finish(token, 0);

    expire(delaying);

    EXPECT_EQ(machine().delayed_locks().at(0)->delay, 5'000);
}

TEST_F(JobWaiters, AreNotToldOfAnotherRunOfTheirSessionOnARetry) {
    const SessionId session = open({});
    const LockGranted other = begin(in(session, once("b")));

    EXPECT_EQ(superseding_outcome(machine(), in(session, once("b")), other), std::nullopt);
    EXPECT_EQ(superseding_outcome(machine(), in(session, once("a")), other),
              Outcome(StaleToken{other.token}));
}

TEST_F(JobBounds, DiscardTheLowestLabelAndRefuseItFromThenOn) {
    start({.runs_per_job = 3}, job_level);
    for (const char* label : {"10", "9", "12", "13"}) complete(once(label));
    driver.restart();

    EXPECT_THAT(labels(), ElementsAre("13", "12", "10"));
    EXPECT_EQ(as({}, once("9")), too_old("9"));
    EXPECT_EQ(as({}, once("8")), too_old("8"));
    EXPECT_TRUE(is_granted(as({}, once("11"))));
}

TEST_F(JobBounds, DiscardAllAttemptsOfALabelTogether) {
    start({.runs_per_job = 3}, job_level);
    for (const char* label : {"1", "1", "1", "2"}) complete(once(label, 16), 1);

    EXPECT_THAT(labels(), ElementsAre("2"));
    EXPECT_EQ(as({}, once("1", 16)), too_old("1"));
}

TEST_F(JobBounds, NeverDiscardTheRunningLabel) {
    start({.runs_per_job = 2}, job_level);
    for (const char* label : {"5", "6", "1"}) complete(once(label, 2), 1);
    EXPECT_THAT(labels(), ElementsAre("1", "6"));

    complete(once("1", 2), 1);
    complete(once("7"));

    EXPECT_THAT(labels(), ElementsAre("7"));
    EXPECT_EQ(as({}, once("6")), too_old("6"));
}

TEST_F(JobBounds, RefuseAWaiterWhoseLabelHasBecomeTooOld) {
    start({.runs_per_job = 1}, job_level);
    const Token token = begin(once("2")).token;
    queue(once("3"));
    queue(once("1"), "key");

    finish(token, 0);

    EXPECT_EQ(as({}, once("1"), "key"), too_old("1"));
    EXPECT_EQ(machine().queue_length("job"), 0U);
}

TEST_F(JobBounds, TakeRunsFromTheLargestJobOfTheIdentityWithTheMost) {
    start({.jobs = 12, .runs = 12}, job_level);
    const Caller quiet = tenant("quiet"), busy = tenant("busy");
    for (const char* label : {"1", "2", "3", "4", "5"}) complete(once(label), 0, quiet);

    for (int round = 0; round < 9; ++round) {
        for (const char* name : {"a", "b", "c"})
            complete(once(std::to_string(round), 1, name), 0, busy);
        driver.restart();
    }

    EXPECT_EQ(jobs().run_count("job"), 5U);
    for (const char* name : {"a", "b", "c"}) EXPECT_GE(jobs().run_count(name), 2U);
}

TEST_F(JobBounds, LeaveEachJobItsShareOfAllRuns) {
    start({.jobs = 4, .runs = 8}, job_level);
    for (const char* name : {"a", "b", "c"}) {
        for (const char* label : {"1", "2"}) complete(once(label, 1, name), 0, socket);
    }

    for (const char* label : {"1", "2", "3"}) complete(once(label));

    EXPECT_THAT(labels(), ElementsAre("3", "2"));
}

TEST_F(JobBounds, RefuseANewJobButNoRunOfAnExistingOne) {
    start({.jobs = 1}, job_level);
    const Token token = hold_plainly();
    queue(once("1"));

    EXPECT_EQ(as(socket, once("1", 1, "other")), over(What::jobs));
    finish(token, 0);
    finish(newest().token, 0);
    EXPECT_TRUE(is_granted(as({}, once("2"))));
}

TEST_F(JobBounds, LetAnIdentityOwnAsManyJobsAsItMayHoldLocks) {
    const Caller app = tenant("app", {.locks = 1});
    complete(once("1"), 0, app);
    driver.restart();

    EXPECT_EQ(as(app, once("1", 1, "other")), over(What::own_locks));
    complete(once("2"), 0, app);
    as(app, ForgetJob{"job"});
    EXPECT_TRUE(is_granted(as(app, once("1", 1, "other"))));
}

TEST_F(JobBounds, LetNoTenantTakeAllJobs) {
    start({.jobs = 4}, job_level);
    const Caller greedy = tenant("greedy");
    for (const char* name : {"a", "b"}) complete(once("1", 1, name), 0, greedy);

    EXPECT_EQ(as(greedy, once("1")), over(What::jobs));
    EXPECT_TRUE(is_granted(as(tenant("other"), once("1"))));
}

}  // namespace
}  // namespace gavel::statemachine
