#include "daemon/node/published_state.h"

#include <gtest/gtest.h>

namespace gavel::daemon {
namespace {

TEST(PublishedState, AdvancesTheClustersTimeWithTheMonotonicClock) {
    PublishedState published;

    published.set_time(1'000'000, {500});

    EXPECT_EQ(published.time({530}), 1'000'030);
}

TEST(PublishedState, SetsTheHistoryIdOnceWhenTheClusterIsBootstrapped) {
    PublishedState published;
    statemachine::Globals globals;
    EXPECT_FALSE(published.set_history_id("c0ffee", globals));
    EXPECT_EQ(published.history_id(), 0U);

    globals.founded_at = 1;

    EXPECT_TRUE(published.set_history_id("c0ffee", globals));
    EXPECT_FALSE(published.set_history_id("c0ffee", globals));
    EXPECT_NE(published.history_id(), 0U);
}

TEST(PublishedState, GivesNullForAStateWithoutSchemas) {
    PublishedState published;

    published.set_schemas({nullptr});
    EXPECT_TRUE(published.schemas() != nullptr);
    published.set_schemas({});
    EXPECT_TRUE(published.schemas() == nullptr);
}

}  // namespace
}  // namespace gavel::daemon
