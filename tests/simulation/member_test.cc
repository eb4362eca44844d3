#include "tests/simulation/member.h"

#include <gtest/gtest.h>

namespace gavel::simulation {
namespace {

// A complete cluster of one member.
struct SingleMember {
    Settings settings = Settings::of_seed(1);
    Schedule schedule{};
    Reached reached{};
    Trace trace{false};
    Observer observer{(settings.members = 1, settings), schedule, reached, trace};
    Network network{settings, schedule, reached, [](const auto&...) {}};
    Member member{{settings, schedule, network, observer, reached, trace},
                  {1},
                  5'001,
                  MemberAddresses({.member = 1, .peer_address = "10.0.0.2:7500"})};

    void run_for(Time lasts) {
        const Time until = schedule.now() + lasts;
        while (schedule.run_next(until)) {
        }
    }
};

// The World iterates over the members to heal them, and a member that runs may add another one.
TEST(Member, ResumesAfterHealReturnsAndNotDuringIt) {
    SingleMember cluster;
    cluster.member.start();
    cluster.run_for(second);
    cluster.member.pause(60 * second);
    bool answered = false;
    cluster.member.call(
        [](core::Core& core, std::uint64_t ticket) { core.read(ticket, {.stale = true}); },
        [&](const core::Core*, const core::Turn::Answer*) { answered = true; });
    cluster.run_for(second);

    cluster.member.heal();

    EXPECT_FALSE(answered);
    cluster.run_for(second);
    EXPECT_TRUE(answered);
}

}  // namespace
}  // namespace gavel::simulation
