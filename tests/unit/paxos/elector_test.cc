#include "paxos/elector.h"

#include <gtest/gtest.h>

#include <set>

namespace gavel::paxos {
namespace {

constexpr std::uint64_t heartbeat = 100, timeout = 500;
constexpr Tick start{1'000};

Elector fresh_elector(std::uint64_t seed = 1) { return {seed, heartbeat, timeout, start}; }

// Milliseconds until it stands.
std::uint64_t wait_of(const Elector& elector, Tick since) {
    Tick now = since;
    while (!elector.due(now)) now = now + 1;
    return now - since;
}

TEST(Elector, StandsWhenItHeardOfNoLeaderForARandomWhile) {
    std::set<std::uint64_t> waits;
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        Elector elector = fresh_elector(seed);
        elector.on_leader_heard(start);
        const std::uint64_t wait = wait_of(elector, start);
        EXPECT_GE(wait, timeout);
        EXPECT_LE(wait, 2 * timeout);
        waits.insert(wait);
    }
    EXPECT_GT(waits.size(), 10U);
}

TEST(Elector, SticksToALeaderHeardLately) {
    Elector elector = fresh_elector();
    EXPECT_TRUE(elector.would_promise(start));

    elector.on_leader_heard(start);

    EXPECT_FALSE(elector.would_promise(start + (timeout - 1)));
    EXPECT_TRUE(elector.would_promise(start + timeout));
}

TEST(Elector, SticksToNobodyWhoHasOnlyBeenPromisedTo) {
    Elector elector = fresh_elector();
    elector.on_leader_heard(start);

    elector.on_promised(start);

    EXPECT_TRUE(elector.would_promise(start));
    EXPECT_GE(wait_of(elector, start), timeout) << "but gives the candidate its time";
}

TEST(Elector, WaitsNoTimeoutForALeaderKnownDead) {
    Elector elector = fresh_elector();
    elector.on_leader_heard(start);

    elector.on_leader_dead(start);

    EXPECT_TRUE(elector.would_promise(start));
    EXPECT_LE(wait_of(elector, start), heartbeat / 2);
    elector.on_defeat(start);
    EXPECT_GE(wait_of(elector, start), timeout) << "answers may take longer than a heartbeat";
    EXPECT_LT(elector.ask_again_ms(), heartbeat) << "the others find out within moments";
}

TEST(Elector, BacksOffAtRandomAfterADefeat) {
    std::set<std::uint64_t> waits;
    Elector elector = fresh_elector();
    for (int defeat = 0; defeat < 20; ++defeat) {
        elector.on_defeat(start);
        waits.insert(wait_of(elector, start));
    }
    EXPECT_GT(waits.size(), 10U);
    EXPECT_GE(*waits.begin(), timeout);
}

TEST(Elector, StandsAtOnceWhenHurried) {
    Elector elector = fresh_elector();
    elector.on_leader_heard(start);

    elector.hurry(start);

    EXPECT_TRUE(elector.due(start));
}

}  // namespace
}  // namespace gavel::paxos
