#include "core/leader/key_expiry.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_cluster.h"
#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class ExpiringKeys : public testing::Test {
protected:
    static constexpr statemachine::DurationMs month = 30LL * 24 * 3'600'000;

    void SetUp() override {
        cluster.leader();
        cluster.run_for(3'000);
        ASSERT_GE(state().globals().level, statemachine::key_ttl_level);
    }
    const statemachine::Machine& state() { return cluster.core(cluster.leader()).machine(); }
    void put_for(statemachine::DurationMs ttl, const std::string& key = "k") {
        const statemachine::PutKey command{.key = key, .ttl = ttl};
        ASSERT_TRUE(
            cluster.outcome<statemachine::KeyPut>(cluster.submit(cluster.leader(), command)));
    }
    std::uint64_t commands_within(std::uint64_t ms) {
        const auto before = state().revision();
        cluster.run_for(ms);
        return state().revision() - before;
    }
    void change_leader() {
        const std::uint16_t old = cluster.leader();
        cluster.cut_off(old);
        const auto is_replaced = [&] {
            const auto next = cluster.core(old % 3 + 1).leader().number;
            return next != 0 && next != old;
        };
        while (!is_replaced()) cluster.run_for(10);
        cluster.reconnect(old);
        cluster.run_for(500);
    }

    CoreCluster cluster{3, {}, {}, {}, {.expired_per_command = 2}};
};

TEST_F(ExpiringKeys, ExpireOnTimeOnAnIdleClusterWhichThenStaysIdle) {
    put_for(2'000);

    cluster.run_for(1'990);
    EXPECT_EQ(state().key_count(), 1U);
    cluster.run_for(10);
    EXPECT_EQ(state().key_count(), 0U);
    EXPECT_EQ(commands_within(3'000), 0U);
}

TEST_F(ExpiringKeys, DoNotWaitForTicksOnceTheyAreDue) {
    for (int key = 0; key < 20; ++key) put_for(1'000, std::to_string(key));

    cluster.run_for(1'000);

    EXPECT_EQ(state().key_count(), 0U);
}

TEST_F(ExpiringKeys, CountFromTheProposalAndNotFromTheLastTick) {
    cluster.core(cluster.leader()).set_proposal_time(cluster.now() + 5'000);
    put_for(1'000);

    cluster.run_for(5'990);
    EXPECT_EQ(state().key_count(), 1U);
    cluster.run_for(10);
    EXPECT_EQ(state().key_count(), 0U);
}

TEST_F(ExpiringKeys, AgeThroughASeriesOfShortTerms) {
    put_for(month);
    const auto began = cluster.true_time();

    for (int term = 0; term < 3; ++term) {
        cluster.run_for(5'000);
        change_leader();
    }

    const auto aged = month - (state().key("k")->expires_at - state().globals().elapsed);
    EXPECT_GE(aged, 3 * 4'000);
    EXPECT_LE(aged, cluster.true_time() - began);
}

TEST_F(ExpiringKeys, AreReportedWithTheirTrueRestBetweenCommands) {
    put_for(month);
    cluster.run_for(2'500);
    const auto end = state().key("k")->expires_at;

    EXPECT_EQ(end - ttl_clock(state(), cluster.true_time()), month - 2'500);
    EXPECT_GT(end - ttl_clock(state(), cluster.true_time() + month), month - 3'600'000);
}

class KeyExpiryTest : public CoreParts {
protected:
    KeyExpiryTest() { execute_command(statemachine::RaiseLevel{statemachine::key_ttl_level, 1}); }

    void execute_now(const statemachine::Command& command) {
        context.machine.apply(context.machine.slot().next(),
                              {.command = command, .reading = context.term.reading(context.now)});
        key_expiry.on_applied(command);
    }
    std::size_t commands_within(std::uint64_t seconds) {
        std::size_t count = 0;
        for (; seconds > 0; --seconds) {
            advance(1'000);
            key_expiry.tick();
            if (proposals.empty()) continue;
            proposals.clear();
            execute_now(statemachine::ExpireKeys{});
            ++count;
        }
        return count;
    }

    KeyExpiry key_expiry{context, proposals};
};

TEST_F(KeyExpiryTest, HasOneCommandOpenUntilItIsExecutedOrTheTermChanges) {
    lead();
    execute_now(statemachine::PutKey{.key = "k", .ttl = 1'000});
    for (int tick = 0; tick < 3; ++tick) {
        advance(1'000);
        key_expiry.tick();
    }
    EXPECT_EQ(proposals.size(), 1U);

    proposals.clear();
    key_expiry.start();
    key_expiry.tick();
    EXPECT_EQ(proposals.size(), 1U);
}

TEST_F(KeyExpiryTest, AdvancesTheClockAsOftenAsTheShortestTtlNeeds) {
    lead();
    execute_now(statemachine::PutKey{.key = "long", .ttl = statemachine::key_ttl_ms_max});
    commands_within(7'200);
    EXPECT_EQ(commands_within(3'600), 6U);

    execute_now(statemachine::PutKey{.key = "short", .ttl = 600'000});
    EXPECT_GE(commands_within(600), 16U);
    EXPECT_EQ(context.machine.key("short"), nullptr);
    EXPECT_EQ(commands_within(3'600), 6U);
}

}  // namespace
}  // namespace gavel::core
