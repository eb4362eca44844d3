#include <gmock/gmock.h>

#include <memory>

#include "core/requests/lock_waits.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using namespace std::chrono_literals;

// Many clients wait for one lock at a follower, whose admission queue admits one wait at a time.
class WaitersWithLeaveAfter : public testing::Test {
protected:
    static constexpr std::size_t waiters = 70;

    WaitersWithLeaveAfter() {
        cluster.run_for(3'000);  // The format level is upgraded meanwhile.
        cluster.submit(member, statemachine::AcquireLock{.name = "a", .ttl = 600'000});
        for (std::size_t i = 0; i < waiters; ++i)
            sessions.push_back(cluster.open_session(member, 600'000));
        connect(waiters);
        cluster.run_for(200);
        EXPECT_EQ(queue_length(), waiters);
    }

    // The first `count` clients send their requests, with the same idempotency keys each time.
    void connect(std::size_t count, std::chrono::milliseconds timeout = 10s) {
        for (std::size_t i = 0; i < count; ++i) {
            const statemachine::AcquireLock acquire{
                .name = "a", .session = sessions[i], .wait = 300'000, .leave_after = 3'000};
            cluster.core(member).submit(
                ++ticket, {.command = acquire,
                           .idempotency = statemachine::IdempotencyKey{std::to_string(i), 1},
                           .timeout = timeout,
                           .asker = connections});
        }
    }
    void break_connections() {
        connections = std::make_shared<int>();
        cluster.run_for(400);
    }
    void stall_for(std::uint64_t duration_ms) {
        cluster.held_forwards = 0;
        cluster.run_for(duration_ms);
    }
    // Each message takes 10 ms, so time passes while retries are still in the admission queue.
    void recover() {
        cluster.held_forwards.reset();
        for (int step = 0; step < 400; ++step) {
            cluster.tick();
            cluster.settle_once();
        }
        cluster.run_for(4'000);
    }
    std::size_t queue_length() { return cluster.core(member).machine().queue_length("a"); }

    CoreCluster cluster{3, {}, {.lock_admission = {.in_flight = 1}}};
    const std::uint16_t member = cluster.follower();
    std::vector<statemachine::SessionId> sessions{};
    std::shared_ptr<int> connections = std::make_shared<int>();
    std::uint64_t ticket = 1'000;
};

TEST_F(WaitersWithLeaveAfter, KeepThePlacesOfRetriesThatAwaitAdmissionDuringAStall) {
    break_connections();
    connect(waiters, 60s);

    stall_for(3'300);
    recover();

    EXPECT_EQ(queue_length(), waiters);
}

TEST_F(WaitersWithLeaveAfter, KeepThePlacesOfRetriesThatTheMemberRejectedDuringAStall) {
    break_connections();
    connect(waiters, 7s);
    stall_for(3'700);
    ASSERT_TRUE(std::holds_alternative<core::Failure>(cluster.submitted.at(ticket)));

    connect(waiters, 60s);
    recover();

    EXPECT_EQ(queue_length(), waiters);
}

TEST_F(WaitersWithLeaveAfter, LoseOnlyThePlacesOfClientsThatDoNotRetry) {
    break_connections();
    connect(waiters - 5);

    cluster.run_for(2'000);
    EXPECT_EQ(queue_length(), waiters);
    cluster.run_for(1'500);
    EXPECT_EQ(queue_length(), waiters - 5);
}

}  // namespace
}  // namespace gavel::core
