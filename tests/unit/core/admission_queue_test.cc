#include "core/requests/admission_queue.h"

#include <gmock/gmock.h>

#include <memory>

#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class AdmissionQueueTest : public testing::Test {
protected:
    AdmissionQueue::Refused hold(std::uint64_t ticket, std::uint64_t cost) {
        return admission.hold(cost, {ticket, {.timeout = timeout}, now});
    }
    std::vector<std::uint64_t> admit_next() {
        std::vector<std::uint64_t> tickets;
        while (const auto next = admission.admit_next(now)) tickets.push_back(next->ticket);
        return tickets;
    }
    void advance(std::uint64_t ms) { admission.tick(now = now + ms); }
    void run_cheap_commands(std::uint64_t per_second, std::uint64_t ms) {
        for (const Tick end = now + ms; now < end; advance(1'000 / per_second))
            admission.on_cheap_command(now);
        admission.on_cheap_command(now);
    }
    // Returns how long the next command has to wait after one that took `ms`.
    std::uint64_t pause_after(std::uint64_t ms) {
        hold(1, 200);
        hold(2, 200);
        EXPECT_THAT(admit_next(), ElementsAre(1)) << "one is admitted, whatever its cost";
        admission.on_done(1, now);
        advance(ms);
        const Tick done = now;
        while (admit_next().empty() && now - done < 10'000) advance(1);
        const std::uint64_t pause = now - done;
        admission.on_done(2, now);
        advance(0);
        return pause;
    }

    std::chrono::milliseconds timeout = 10s;
    Tick now{1'000};
    AdmissionQueue admission{{.expensive = 10, .in_flight = 100, .waiting = 1'000}};
};

TEST_F(AdmissionQueueTest, BoundsTheCostInFlight) {
    for (std::uint64_t ticket = 1; ticket <= 4; ++ticket) hold(ticket, 200);

    EXPECT_THAT(admit_next(), ElementsAre(1, 2));
    admission.on_done(2, now);
    admission.on_done(2, now);
    EXPECT_THAT(admit_next(), ElementsAre(3));
}

TEST_F(AdmissionQueueTest, PausesAsLongAsACommandTookWhileCheapOnesAreRare) {
    run_cheap_commands(10, 5'000);

    EXPECT_EQ(pause_after(30), 30U);
}

TEST_F(AdmissionQueueTest, PausesThreeTimesAsLongWhileCheapOnesAreFrequent) {
    run_cheap_commands(50, 5'000);
    EXPECT_EQ(pause_after(30), 90U);

    run_cheap_commands(2, 1'500);
    EXPECT_EQ(pause_after(30), 30U);
}

// A command may have been slow only because there was no leader.
TEST_F(AdmissionQueueTest, BoundsAPause) {
    run_cheap_commands(50, 5'000);

    EXPECT_EQ(pause_after(300), 600U);
}

TEST_F(AdmissionQueueTest, EndsAPauseBeforeTheNextCommandWouldExpire) {
    timeout = 1s;
    run_cheap_commands(50, 5'000);

    EXPECT_EQ(pause_after(300), 250U);
}

TEST_F(AdmissionQueueTest, AdmitsACommandThatFillsTheBudgetDespiteATrickleOfOthers) {
    admission.on_cheap_command(now);
    hold(1, 10);
    EXPECT_THAT(admit_next(), ElementsAre(1));

    hold(2, 100);
    EXPECT_THAT(admit_next(), ElementsAre(2));
    hold(3, 100);
    EXPECT_THAT(admit_next(), IsEmpty());
}

TEST_F(AdmissionQueueTest, RejectsTheMostExpensiveAtOnceWhenItOverflows) {
    hold(1, 500);
    EXPECT_THAT(hold(2, 500), IsEmpty());

    EXPECT_THAT(hold(3, 500), ElementsAre(3));
    EXPECT_THAT(hold(4, 10), ElementsAre(2));
}

TEST_F(AdmissionQueueTest, LeavesACommandHalfOfItsTimeout) {
    hold(1, 400);
    hold(2, 400);
    advance(4'999);

    EXPECT_THAT(admission.expire(now, false), IsEmpty());
    EXPECT_EQ(admission.admit_next(now).value().submission.timeout, 5'001ms);
    EXPECT_THAT(admission.expire(now + 1, false), ElementsAre(2));
}

TEST_F(AdmissionQueueTest, DropsAWaitWhoseClientHasGone) {
    auto client = std::make_shared<int>();
    admission.hold(10, {1, {.timeout = 10s, .asker = client}, now});
    EXPECT_THAT(admission.expire(now, false), IsEmpty());

    client.reset();

    EXPECT_THAT(admission.expire(now, false), ElementsAre(1));
    EXPECT_THAT(admit_next(), IsEmpty());
}

core::Submission expensive_put(std::uint64_t number) {
    return {.command = put("k" + std::to_string(number), std::string(1U << 20U, 'v')),
            .timeout = 10s};
}

TEST(ExpensiveCommands, AreOvertakenByACheapOneAndRejectedBeyondTheLimit) {
    CoreCluster cluster(3, {}, {.admission = {.waiting = 4U << 20U}});
    const auto member = cluster.follower();
    cluster.submit(member, put("light", "1"));
    for (std::uint64_t ticket = 101; ticket <= 106; ++ticket) {
        cluster.core(member).submit(ticket, expensive_put(ticket));
    }

    cluster.submit(member, put("light", "2"));
    EXPECT_EQ(cluster.core(member).machine().key_count(), 2U)
        << "one expensive command came before it";
    EXPECT_EQ(std::get<core::Failure>(cluster.submitted.at(106)).kind,
              core::Failure::Kind::overloaded);

    cluster.run_for(1'000);
    EXPECT_EQ(cluster.core(member).machine().key_count(), 6U);
    EXPECT_EQ(cluster.core(member).machine().key("k106"), nullptr);
}

TEST(ExpensiveCommands, ThatAreQueuedAreRejectedAtShutdown) {
    CoreCluster cluster(1, {}, {.admission = {.in_flight = 1}});
    cluster.submit(cluster.leader(), put("light", "1"));
    cluster.core(1).submit(101, expensive_put(101));
    cluster.core(1).submit(102, expensive_put(102));

    cluster.core(1).begin_shutdown();
    cluster.run_for(100);

    EXPECT_TRUE(cluster.outcome<statemachine::KeyPut>(cluster.submitted.at(101)));
    EXPECT_EQ(std::get<core::Failure>(cluster.submitted.at(102)).kind,
              core::Failure::Kind::shutting_down);
}

// Returns the number of keys after each turn, after five puts were chosen together.
std::vector<std::size_t> keys_by_turn(const Core::Limits& limits) {
    CoreCluster cluster(1, {}, limits);
    Core& core = cluster.core(cluster.leader());
    cluster.settle();
    for (std::uint64_t ticket = 1; ticket <= 5; ++ticket) {
        core.submit(ticket, {.command = put(std::to_string(ticket), "v"), .timeout = 1s});
    }
    for (auto& own : core.end_turn().once_durable) core.receive({1}, std::move(own.message));
    std::vector<std::size_t> keys;
    for (bool has_more = true; has_more; keys.push_back(core.machine().key_count())) {
        has_more = core.end_turn().has_more;
    }
    return keys;
}

TEST(CoreTurn, DefersChosenCommandsWhenItsBudgetIsSpent) {
    EXPECT_THAT(keys_by_turn({}), ElementsAre(5));
    EXPECT_THAT(keys_by_turn({.batch = 1, .turn_cost = 1}), ElementsAre(1, 2, 3, 4, 5));
    EXPECT_THAT(keys_by_turn({.batch = 1, .turn_cost = 1, .unexecuted = 2}), ElementsAre(3, 4, 5));
    EXPECT_THAT(keys_by_turn({.batch = 2, .turn_cost = 1}), ElementsAre(2, 4, 5));
    EXPECT_THAT(keys_by_turn({.batch = 2, .turn_cost = 1, .unexecuted = 2}), ElementsAre(4, 5));
}

TEST(CoreTurn, ExecutesInOneBatchAtItsEnd) {
    CoreCluster cluster(1);
    Core& core = cluster.core(cluster.leader());
    cluster.settle();
    core.submit(1, {.command = put("a", "v"), .timeout = 1s});
    core.submit(2, {.command = put("b", "v"), .timeout = 1s});
    for (auto& own : core.end_turn().once_durable) core.receive({1}, std::move(own.message));
    EXPECT_EQ(core.machine().key_count(), 0U);

    const Turn turn = core.end_turn();

    EXPECT_EQ(turn.answers.size(), 2U);
    EXPECT_FALSE(turn.has_more);
}

TEST(CoreTurn, ExecutesBeforeAHandOverATickOrAForwardedCommand) {
    CoreCluster cluster(1);
    Core& core = cluster.core(cluster.leader());
    cluster.settle();
    const auto choose = [&core](std::uint64_t ticket) {
        core.submit(ticket, {.command = put(std::to_string(ticket), "v"), .timeout = 1s});
        for (auto& own : core.end_turn().once_durable) core.receive({1}, std::move(own.message));
    };

    choose(1);
    core.receive({1}, paxos::Message(paxos::HandOver{}));
    EXPECT_EQ(core.machine().key_count(), 1U);

    choose(2);
    core.tick({}, cluster.true_time());
    EXPECT_EQ(core.machine().key_count(), 2U);

    choose(3);  // This might be the upgrade to the level that the forwarded command needs.
    core.receive({1}, proto::Forward{});
    EXPECT_EQ(core.machine().key_count(), 3U);
}

TEST(CoreTurn, EndsBeforeALongCommandSoThatThePeersReceiveItFirst) {
    CoreCluster cluster(1, {}, {.turn_cost = 8U << 10U});
    Core& core = cluster.core(cluster.leader());
    for (std::uint64_t ticket = 1; ticket <= 20; ++ticket) {
        core.submit(ticket, {.command = put("a/" + std::to_string(ticket), "v"), .timeout = 1s});
    }
    cluster.settle();
    core.submit(21, {.command = statemachine::DeletePrefix{.key = "a"}, .timeout = 1s});
    for (auto& own : core.end_turn().once_durable) core.receive({1}, std::move(own.message));

    const Turn before = core.end_turn();
    EXPECT_TRUE(before.has_more && before.long_command_follows);
    EXPECT_EQ(core.machine().key_count(), 20U);
    const Turn after = core.end_turn();
    EXPECT_FALSE(after.has_more || after.long_command_follows);
    EXPECT_EQ(core.machine().key_count(), 0U);
}

TEST(Cost, CountsTheStateThatAShortCommandTouches) {
    using statemachine::DeletePrefix;
    using statemachine::RollBack;
    CoreCluster cluster(1);
    const auto& state = cluster.core(cluster.leader()).machine();
    const auto is_expensive = [&](const statemachine::Command& command) {
        return AdmissionQueue({}).is_expensive(state.cost_of(command));
    };
    for (int i = 0; i < 20; ++i) cluster.submit(1, put("many/" + std::to_string(i), "v"));
    cluster.submit(1, put("few/large", std::string(10'000, 'v')));
    const auto then = state.revision();
    EXPECT_FALSE(
        is_expensive(statemachine::Transact{.then = {statemachine::GetOperation{"few/large"}}}));
    cluster.submit(1, put("few/large", "no longer"));

    EXPECT_TRUE(is_expensive(DeletePrefix{.key = "many"}));
    EXPECT_FALSE(is_expensive(DeletePrefix{.key = "few"}));
    EXPECT_TRUE(is_expensive(RollBack{.target = "many/", .is_prefix = true, .to = then}));
    EXPECT_TRUE(is_expensive(RollBack{.target = "few/large", .to = then}));
    EXPECT_FALSE(is_expensive(RollBack{.target = "many/1", .to = then}));
}

TEST(Cost, CountsTheNamesOfACertificateThatEachWaitKeeps) {
    CoreCluster cluster(1);
    const auto& state = cluster.core(cluster.leader()).machine();
    const statemachine::AcquireLocks both{.locks = {{"a"}, {"b"}}, .wait = 1'000};
    const statemachine::Caller caller{.by = statemachine::Caller::By::certificate,
                                      .names = std::vector(16, std::string(256, 'n'))};

    EXPECT_EQ(state.cost_of(both), 0U);
    EXPECT_EQ(state.cost_of(both, caller), 2U * (16 * 256 + 1));
}

}  // namespace
}  // namespace gavel::core
