#include "api/watch/history_index.h"

#include <gtest/gtest.h>

#include <string>

#include "api/watch/watch_hub.h"
#include "base/prng.h"

namespace gavel::api {
namespace {

struct Past {
    void run(statemachine::Command command) {
        state.apply(state.applied() + 1, {.command = std::move(command)});
    }
    void put(const std::string& key) { run(statemachine::PutKey{.key = key}); }

    statemachine::Machine state{{.history_changes = 2'000}, 8, {{.id = 1}}};
    HistoryIndex index{};
};

TEST(HistoryIndex, SkipsToTheStretchThatConcernsAWatcher) {
    Past past;
    for (int i = 1; i <= 1'900; ++i) past.put(i == 1'000 ? "quiet/a" : "busy");

    EXPECT_EQ(past.index.skip(past.state, {.keys = {"quiet/a"}}, 0), 768U);
    EXPECT_EQ(past.index.skip(past.state, {.prefixes = {"qui"}}, 0), 768U);
    EXPECT_EQ(past.index.skip(past.state, {.keys = {"qui"}}, 0), 1'792U);
    EXPECT_EQ(past.index.skip(past.state, {.locks = {"qui"}}, 0), 1'792U);
    EXPECT_EQ(past.index.skip(past.state, {.keys = {"busy"}}, 5), 5U);
}

TEST(HistoryIndex, SkipsLessAtOnceForAWatcherOfManyNames) {
    Past past;
    for (int i = 1; i <= 1'900; ++i) past.put("busy");

    EXPECT_EQ(past.index.skip(past.state, {.keys = std::vector<std::string>(256, "quiet")}, 0),
              1'024U);
}

TEST(HistoryIndex, SkipsNothingThatAWatcherWantsWhileTheHistoryMovesOn) {
    Past past;
    Prng prng(1);
    const auto name = [&] { return std::to_string(prng.between(0, 999)); };
    int skips = 0;
    for (int round = 0; round < 300; ++round) {
        // Now and then more than the history holds.
        for (auto left = round % 100 == 0 ? 2'500 : prng.between(0, 40); left > 0; --left) {
            prng.chance(90) ? past.put(name())
                            : past.run(statemachine::AcquireLock{.name = name(), .ttl = 1'000});
        }
        const WatchFilter filter{.prefixes = {name()}, .keys = {name()}, .locks = {name()}};
        const auto after = prng.between(past.state.globals().history_floor, past.state.applied());

        const auto skipped = past.index.skip(past.state, filter, after);

        skips += skipped > after ? 1 : 0;
        const auto changes = past.state.history(after, 2'000);
        const auto wanted = select(filter, changes);
        EXPECT_LE(skipped, wanted.empty() ? past.state.applied() : wanted.front()->revision - 1);
    }
    EXPECT_GT(skips, 50);
}

}  // namespace
}  // namespace gavel::api
