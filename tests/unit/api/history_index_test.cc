#include "api/watch/resumption.h"

#include <gtest/gtest.h>

#include <string>

#include "api/watch/watch_hub.h"
#include "base/prng.h"

namespace gavel::api {
namespace {

struct IndexedHistory {
    void run(statemachine::Command command) {
        state.apply(state.applied() + 1, {.command = std::move(command)});
    }
    void put(const std::string& key) { run(statemachine::PutKey{.key = key}); }

    statemachine::Machine state{{.history_changes = 2'000}, 8, {{.id = 1}}};
    HistoryIndex index{};
};

TEST(HistoryIndex, SkipsToTheFirstSegmentThatMatchesTheFilter) {
    IndexedHistory history;
    for (int i = 1; i <= 1'900; ++i) history.put(i == 1'000 ? "quiet/a" : "busy");

    EXPECT_EQ(history.index.skip(history.state, {.keys = {"quiet/a"}}, 0), 768U);
    EXPECT_EQ(history.index.skip(history.state, {.prefixes = {"qui"}}, 0), 768U);
    EXPECT_EQ(history.index.skip(history.state, {.keys = {"qui"}}, 0), 1'792U);
    EXPECT_EQ(history.index.skip(history.state, {.locks = {"qui"}}, 0), 1'792U);
    EXPECT_EQ(history.index.skip(history.state, {.keys = {"busy"}}, 5), 5U);
}

TEST(HistoryIndex, SkipsLessPerCallForAFilterWithManyNames) {
    IndexedHistory history;
    for (int i = 1; i <= 1'900; ++i) history.put("busy");

    EXPECT_EQ(
        history.index.skip(history.state, {.keys = std::vector<std::string>(256, "quiet")}, 0),
        1'024U);
}

TEST(HistoryIndex, SkipsNoMatchingEventWhileTheHistoryAdvances) {
    IndexedHistory history;
    Prng prng(1);
    const auto name = [&] { return std::to_string(prng.between(0, 999)); };
    int skips = 0;
    for (int round = 0; round < 300; ++round) {
        // Some rounds make more changes than the history retains.
        for (auto left = round % 100 == 0 ? 2'500 : prng.between(0, 40); left > 0; --left) {
            prng.chance(90) ? history.put(name())
                            : history.run(statemachine::AcquireLock{.name = name(), .ttl = 1'000});
        }
        const core::WatchFilter filter{.prefixes = {name()}, .keys = {name()}, .locks = {name()}};
        const auto after =
            prng.between(history.state.globals().history_floor, history.state.applied());

        const auto skipped = history.index.skip(history.state, filter, after);

        skips += skipped > after ? 1 : 0;
        const auto changes = history.state.history(after, 2'000);
        const auto wanted = select(filter, changes);
        EXPECT_LE(skipped, wanted.empty() ? history.state.applied() : wanted.front()->revision - 1);
    }
    EXPECT_GT(skips, 50);
}

// Its history keeps the changes of quiet prefixes below the floor.
struct IndexedRetainedHistory : IndexedHistory {
    IndexedRetainedHistory() {
        state = {
            {.history_changes = 500, .history_bytes = 1 << 17, .retained_history_bytes = 1 << 21},
            8,
            {{.id = 1}}};
        run(statemachine::RaiseLevel{.level = statemachine::newest_level,
                                     .epoch = state.globals().epochs.back().number});
    }
    // Returns the matching events, and counts the changes that a watch has to look at.
    std::size_t resume(const core::WatchFilter& filter, statemachine::Revision after) {
        std::size_t events = 0;
        for (looked_at = 0; after < state.applied();) {
            const auto changes = state.history(index.skip(state, filter, after), 256);
            events += select(filter, changes).size();
            looked_at += changes.size();
            after = changes.empty() ? state.applied() : changes.back()->revision;
        }
        return events;
    }
    std::size_t looked_at = 0;
};

TEST(HistoryIndex, SkipsTheRetainedChangesOfOtherPrefixes) {
    IndexedRetainedHistory history;
    const core::WatchFilter quiet{.prefixes = {"quiet/"}};
    for (std::size_t round = 1; round <= 6; ++round) {
        history.put("quiet/a");
        for (int i = 0; i < 5'000; ++i) history.put("hot/" + std::to_string(i % 100));
        history.resume(quiet, 1);  // The first watch builds the index.

        EXPECT_EQ(history.resume(quiet, 1), round);
        EXPECT_LE(history.looked_at, 256 * (round + 2));
    }
    EXPECT_GT(history.state.history(1, 10'000).size(), 3'000U);
}

TEST(HistoryIndex, DoesNotSkipAGapThatTheFilterMatches) {
    IndexedRetainedHistory history;
    history.put("early");
    for (int i = 0; i < 1'000; ++i) history.put("hot");
    history.put("early");
    history.run(statemachine::ErasePast{.key = "early"});
    const core::WatchFilter early{.keys = {"early"}};
    ASSERT_GT(early.history_floor(history.state), 1U);

    EXPECT_EQ(history.index.skip(history.state, early, 1), 1U);
}

TEST(HistoryIndex, SkipsTransactionsOfOtherPrefixesUpToTheLatest) {
    IndexedHistory history;
    statemachine::Transact two;
    for (const char* key : {"a", "b"})
        two.then.emplace_back(statemachine::PutOperation{.key = key});
    for (int i = 0; i < 384; ++i) history.run(two);

    EXPECT_EQ(history.index.skip(history.state, {.prefixes = {"quiet/"}}, 0), 384U);
}

}  // namespace
}  // namespace gavel::api
