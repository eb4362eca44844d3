#include "core/leader/leader_term.h"

#include <gmock/gmock.h>

namespace gavel::core {
namespace {

TEST(LeaderTerm, NeedsANewStartAfterAnotherLeadersStart) {
    LeaderTerm term;
    term.begin({1, {1}}, {100});
    EXPECT_FALSE(term.is_established());
    term.establish({200});
    EXPECT_TRUE(term.is_established());
    term.supersede();
    EXPECT_FALSE(term.is_established());
    EXPECT_TRUE(term.needs_new_start());
    term.end();
    EXPECT_FALSE(term.needs_new_start());
    EXPECT_FALSE(term.start().has_value());
}

TEST(LeaderTerm, ItsReadingsCountFromOne) {
    LeaderTerm term;
    term.begin({1, {1}}, {100});
    EXPECT_EQ(term.reading({100}).at, 1);
    EXPECT_EQ(term.reading({350}).at, 251);
}

}  // namespace
}  // namespace gavel::core
