#include "cli/common/duration.h"

#include <gtest/gtest.h>

namespace gavel::cli {
namespace {

using std::chrono::milliseconds;

TEST(Duration, IsReadInEveryUnitAndInSums) {
    EXPECT_EQ(*parse_duration("250ms"), milliseconds(250));
    EXPECT_EQ(*parse_duration("15s"), milliseconds(15'000));
    EXPECT_EQ(*parse_duration("2m"), milliseconds(120'000));
    EXPECT_EQ(*parse_duration("24h"), milliseconds(86'400'000));
    EXPECT_EQ(*parse_duration("87840h"), std::chrono::hours(87'840))
        << "the longest life of a token";
    EXPECT_EQ(*parse_duration("1m30s"), milliseconds(90'000));
    EXPECT_EQ(*parse_duration("12.3s"), milliseconds(12'300));
    EXPECT_EQ(*parse_duration("0s"), milliseconds(0));
}

TEST(Duration, IsRoundedAndMayLackDigitsAroundItsPoint) {
    EXPECT_EQ(*parse_duration(".5s"), milliseconds(500));
    EXPECT_EQ(*parse_duration("1.s"), milliseconds(1'000));
    EXPECT_EQ(*parse_duration("1.23456s"), milliseconds(1'235));
}

TEST(Duration, RefusesWhatHasNoUnitOrIsNoNumber) {
    for (const char* text :
         {"", "15", "s", "-1s", "1d", "1s ", " 1s", "1e3s", "nans", "infs", "1s2", "99999999h"}) {
        EXPECT_FALSE(parse_duration(text)) << text;
    }
}

TEST(Duration, IsWrittenInTheLargestUnitThatLosesNothing) {
    EXPECT_EQ(format_duration(milliseconds(15'000)), "15s");
    EXPECT_EQ(format_duration(milliseconds(1'500)), "1500ms");
    EXPECT_EQ(format_duration(milliseconds(120'000)), "2m");
    EXPECT_EQ(format_duration(milliseconds(90'000)), "90s");
    EXPECT_EQ(format_duration(milliseconds(7'200'000)), "2h");
    EXPECT_EQ(format_duration(milliseconds(0)), "0ms");
}

TEST(Duration, IsShortenedToTwoUnitsForPeople) {
    EXPECT_EQ(brief_duration("59.5s"), "59.5s");
    EXPECT_EQ(brief_duration("90.25s"), "1m30s");
    EXPECT_EQ(brief_duration("86399.2s"), "23h59m");
    EXPECT_EQ(brief_duration("2592000s"), "720h");
    EXPECT_EQ(brief_duration("soon"), "soon");
}

}  // namespace
}  // namespace gavel::cli
