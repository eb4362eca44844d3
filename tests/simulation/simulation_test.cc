#include <gmock/gmock.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <sstream>

#include "tests/simulation/campaign.h"
#include "tests/support/paths.h"

namespace gavel::simulation {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::IsSupersetOf;

TEST(Simulation, GivesTheSameTraceForTheSameSeed) {
    for (const std::uint64_t seed : {7U, 21U, 42U}) {
        const RunResult once = run(Settings::of_seed(seed));
        const RunResult again = run(Settings::of_seed(seed));

        EXPECT_GT(once.trace_lines, 100U);
        EXPECT_EQ(once.trace_hash, again.trace_hash) << "seed " << seed;
        EXPECT_EQ(once.trace_lines, again.trace_lines) << "seed " << seed;
    }
}

TEST(Simulation, GivesAnotherTraceForAnotherSeed) {
    EXPECT_NE(run(Settings::of_seed(7)).trace_hash, run(Settings::of_seed(8)).trace_hash);
}

// The faults that a campaign promises, each by its own counter.
TEST(Simulation, FailsACampaignThatNeverMetOneOfItsFaults) {
    const Reached nothing;
    const auto all = never_reached(nothing);
    EXPECT_THAT(
        all, IsSupersetOf({"clock jumped ahead", "clock jumped back", "clock drifted", "disk slow",
                           "disk stalled", "member paused", "member restarted", "message late",
                           "message lost", "message overtaken", "message repeated",
                           "partition, one-way", "partition, symmetric"}));

    Reached reached;
    for (const auto& what : all) reached.count(what);
    EXPECT_THAT(never_reached(reached), IsEmpty());
    for (const auto& what : all) {
        Reached all_but_one;
        for (const auto& other : all) {
            if (other != what) all_but_one.count(other);
        }
        EXPECT_THAT(never_reached(all_but_one), ElementsAre(what));
    }
}

TEST(Simulation, PassesTheSeedsThatOnceFailed) {
    std::ifstream file(test::source_folder() + "/tests/simulation/regressions.txt");
    ASSERT_TRUE(file);
    for (std::string line; std::getline(file, line);) {
        std::uint64_t seed = 0;
        if (line.empty() || line.front() == '#' || !(std::istringstream(line) >> seed)) continue;
        EXPECT_EQ(run(Settings::of_seed(seed)).failure.value_or("none"), "none") << line;
    }
}

// Three members without a fault, on slow disks, and bursts of the largest values.
std::uint64_t leaders_lost_to_bulk(core::AdmissionQueue::Limits admission) {
    Settings settings{.seed = 1, .members = 3, .alpha = 512, .heartbeat_ms = 100};
    settings.election_timeout_ms = 500;
    settings.tick_ms = 10;
    settings.core_limits.admission = admission;
    settings.chaos = 6 * second;
    settings.delay = settings.sync = 500;
    settings.state_commit_every = second;
    settings.log_cut_at_least = settings.keys = settings.locks = settings.clients = 1;
    settings.snapshot_bytes = 64U << 10U;
    settings.think = 10 * millisecond;
    settings.request_timeout = 4 * second;
    settings.session_ttl_ms = 3'000;
    settings.bulk_every = second;
    settings.bulk_commands = 60;
    settings.bulk_largest_percent = 100;
    settings.write_mib = 60 * millisecond;
    settings.send_mib = settings.execute_mib = 2 * millisecond;
    const RunResult result = run(settings);
    EXPECT_EQ(result.failure.value_or("none"), "none");
    EXPECT_GT(result.reached.times("bulk executed"), 20U);
    return result.reached.times("leader changed before the healing");
}

TEST(Simulation, LosesALeaderToLargeCommandsOnlyWithoutTheSluice) {
    EXPECT_EQ(leaders_lost_to_bulk({}), 0U);
    EXPECT_GT(leaders_lost_to_bulk({.expensive = ~0ULL}), 0U);
}

// Some seed among the first few hundred runs into what is broken on purpose. The simulator's own
// checks of the order of disk and answers are off: the consequences must show. Where it is not the
// point, nobody's directory is lost, which is a minority's trouble of its own.
std::optional<std::string> what_shows(Sabotage sabotage, std::uint64_t likely) {
    // A change of the core reshuffles the seeds, so the search only begins at the likely one.
    for (std::uint64_t tried = 0; tried < 400; ++tried) {
        const std::uint64_t seed = (likely - 1 + tried) % 400 + 1;
        Settings settings = Settings::of_seed(seed);
        const bool forgets = sabotage == Sabotage::forgetful_is_welcome;
        if ((settings.set_back_every != 0) != forgets) continue;
        settings.sabotage = sabotage;
        if (!forgets) settings.flaky_members = (settings.members - 1U) / 2U;
        if (auto outcome = run(settings); outcome.failure) {
            std::printf("seed %s shows it\n", std::to_string(seed).c_str());
            std::fflush(stdout);
            return outcome.failure;
        }
    }
    return std::nullopt;
}

bool did_not_pass(int status) { return status != 0; }

// A core may itself find that something cannot be, and halts: then that is what shows.
void expect_it_shows(Sabotage sabotage, std::uint64_t likely_seed = 1) {
    const auto look = [sabotage, likely_seed] {
        const auto shown = what_shows(sabotage, likely_seed);
        std::fprintf(stderr, "%s\n", shown ? shown->c_str() : "nothing shows");
        std::_Exit(shown ? 1 : 0);
    };
    EXPECT_EXIT(look(), did_not_pass, "");
}

TEST(Sabotaged, AnswersBeforeDurableShow) { expect_it_shows(Sabotage::answers_before_durable); }
TEST(Sabotaged, AnAcceptorThatForgetsShows) { expect_it_shows(Sabotage::acceptor_forgets); }
TEST(Sabotaged, AnUnreadableEntryCalledNoneShows) {
    expect_it_shows(Sabotage::unreadable_is_none, 124);
}
TEST(Sabotaged, UnconfirmedReadsShow) { expect_it_shows(Sabotage::reads_are_not_confirmed); }
TEST(Sabotaged, AMemberThatForgotAndIsWelcomeShows) {
    expect_it_shows(Sabotage::forgetful_is_welcome);
}
TEST(Sabotaged, ATornStateShows) { expect_it_shows(Sabotage::state_is_torn); }

}  // namespace
}  // namespace gavel::simulation
