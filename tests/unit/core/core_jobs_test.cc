// Core: how a request that waits for a run learns the end of its wait.

#include <gmock/gmock.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "core/core.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using statemachine::AcquireLock;
using statemachine::LockGranted;
using statemachine::RunRefused;
using statemachine::RunState;

class CoreJobs : public testing::Test {
protected:
    static constexpr std::uint64_t first_ticket = 7'000;

    CoreJobs() { cluster.run_for(1'000); }

    void wait_at(std::uint16_t member, std::uint64_t ticket,
                 std::chrono::milliseconds queue_for = {}) {
        Submission submission{.command = twice, .timeout = std::chrono::seconds(1)};
        submission.queue_for = queue_for;
        cluster.core(member).submit(ticket, std::move(submission));
        cluster.run_for(200);
    }
    statemachine::Token begin() {
        return cluster.outcome<LockGranted>(cluster.submit(leader, twice)).value().token;
    }
    void finish(statemachine::Token token, std::uint64_t exit_code) {
        cluster.submit(leader, statemachine::ReleaseLock{
                                   .name = "job", .token = token, .exit_code = exit_code});
        cluster.run_for(200);
    }
    template <class Outcome>
    Outcome answer_to(std::uint64_t ticket) {
        return cluster.outcome<Outcome>(cluster.submitted.at(ticket)).value();
    }

    // The label comes from the period, so the request itself does not name it.
    AcquireLock twice{
        .name = "job",
        .details = {.run = statemachine::RunTerms{.every = 86'400'000, .attempts = 2}},
        .wait = 30'000,
        .ttl = 60'000};
    const std::string today = "2023-11-14T00:00:00Z";
    CoreCluster cluster{3};
    std::uint16_t leader = cluster.leader();
};

TEST_F(CoreJobs, EveryMemberTellsItsWaitersThatTheLabelHasSucceeded) {
    const auto token = begin();
    for (std::uint16_t member = 1; member <= 3; ++member) wait_at(member, first_ticket + member);

    finish(token, 0);

    for (std::uint16_t member = 1; member <= 3; ++member) {
        EXPECT_EQ(answer_to<RunRefused>(first_ticket + member),
                  (RunRefused{.state = RunState::succeeded, .token = token, .label = today}));
        EXPECT_TRUE(cluster.core(member).machine().sessions().empty());
        EXPECT_EQ(cluster.core(member).status().waiting, 0U);
    }
}

TEST_F(CoreJobs, AfterAFailureOneWaiterGetsTheNextAttemptAndTheOtherIsRefused) {
    const auto token = begin();
    wait_at(cluster.follower(), first_ticket);
    wait_at(leader, first_ticket + 1);

    finish(token, 1);

    const auto granted = answer_to<LockGranted>(first_ticket);
    EXPECT_EQ(granted.label, today);
    EXPECT_EQ(granted.attempt, 2U);
    EXPECT_EQ(answer_to<RunRefused>(first_ticket + 1),
              (RunRefused{.state = RunState::running, .token = granted.token, .label = today}));
}

TEST_F(CoreJobs, AClientThatTookOverItsWaitGetsTheRefusalAlthoughItsSessionHasEnded) {
    const auto token = begin();
    wait_at(cluster.follower(), first_ticket, std::chrono::milliseconds(50));
    twice.session = answer_to<statemachine::LockQueued>(first_ticket).session;
    finish(token, 0);

    wait_at(cluster.follower(), first_ticket + 1);

    EXPECT_EQ(answer_to<RunRefused>(first_ticket + 1).token, token);
}

TEST_F(CoreJobs, TheLeaderContinuesWithRefusalsThatOneCommandCannotMake) {
    cluster = CoreCluster(3, {}, {}, {}, {.grants_per_command = 1});
    leader = cluster.leader();
    cluster.run_for(1'000);
    const auto token = begin();
    for (std::uint64_t waiter = 0; waiter < 4; ++waiter) wait_at(leader, first_ticket + waiter);

    finish(token, 1);
    cluster.run_for(1'000);

    EXPECT_EQ(answer_to<RunRefused>(first_ticket + 3).state, RunState::running);
    EXPECT_TRUE(cluster.core(leader).machine().delayed_locks().empty());
}

}  // namespace
}  // namespace gavel::core
