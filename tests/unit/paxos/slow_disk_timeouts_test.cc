#include "paxos/slow_disk_timeouts.h"

#include <gtest/gtest.h>

#include "tests/unit/paxos/driven.h"

namespace gavel::paxos {
namespace {

// Returns how long a member with these commit times waits after the message before it canvasses.
std::uint64_t wait_after(const Message& message, std::initializer_list<std::uint64_t> commits_ms) {
    Driven driven;
    driven.hears(m2, message);
    for (const auto took_ms : commits_ms) driven.step(Committed{took_ms});
    std::uint64_t waited_ms = 100;
    while (sent<Canvass>(driven.pass(100)).empty()) waited_ms += 100;
    return waited_ms;
}

TEST(SlowDisk, GivesACandidateMoreTimeOnlyWhileItLasts) {
    const Prepare prepare{newer, {1}};

    EXPECT_GE(wait_after(prepare, {3'000, 3'000}), 12'000U);
    EXPECT_LE(wait_after(prepare, {600'000, 600'000}), 41'000U);
    EXPECT_LE(wait_after(prepare, {1, 3'000}), 1'000U) << "one stall";
    EXPECT_LE(wait_after(prepare, {3'000, 3'000, 1}), 1'000U) << "it is quick again";
    EXPECT_LE(wait_after(Heartbeat{newer, 1, {}}, {3'000, 3'000}), 1'000U) << "a silent leader";
}

TEST(SlowDisk, GivesADeadCandidateNoMoreTime) {
    Driven driven;
    driven.hears(m2, Prepare{{.round = 9, .member = m2}, {1}});
    for (int commits = 0; commits < 2; ++commits) driven.step(Committed{3'000});

    driven.step(PeerDied{m2});

    EXPECT_FALSE(sent<Canvass>(driven.pass(1'000)).empty());
}

TEST(SlowDisk, GivesALeaderMoreTimeOnlyWhileTheOthersAreSlowToo) {
    for (const bool is_other_fast : {false, true}) {
        Driven driven;
        const Ballot ballot = driven.lead();
        for (int commits = 0; commits < 2; ++commits) driven.step(Committed{3'000});
        driven.hold_disk(true);
        driven.propose("slow");
        if (is_other_fast) driven.hears(m2, Accepted{ballot, {1}});

        for (int beat = 0; beat < 5; ++beat) {
            driven.hears(m2, HeartbeatAck{ballot, 1, {}});
            driven.pass(100);
        }

        EXPECT_EQ(driven.replica().role(), is_other_fast ? Role::follower : Role::leader);
    }
}

TEST(SlowDisk, OfAnotherMemberDoublesTheTimeoutOncePerBallotUntilThereIsALeader) {
    SlowDiskTimeouts timeouts(500);
    for (const std::uint64_t usual_ms : {4'000U, 8'000U, 16'000U, 32'000U, 32'000U}) {
        timeouts.on_new_ballot();
        timeouts.on_late_promise();
        timeouts.on_late_promise();
        EXPECT_EQ(timeouts.candidate_timeout_ms(2'000), usual_ms);
    }
    timeouts.on_leader();
    EXPECT_EQ(timeouts.candidate_timeout_ms(2'000), 2'000U);
}

}  // namespace
}  // namespace gavel::paxos
