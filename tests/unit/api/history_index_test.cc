#include "api/watch/history_index.h"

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

}  // namespace
}  // namespace gavel::api
