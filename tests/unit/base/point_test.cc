#include "base/point.h"

#include <gtest/gtest.h>

namespace gavel {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

TEST(Point, IsARevisionATimeAnAgeOrATag) {
    EXPECT_EQ(read_point("0"), Point{0U});
    EXPECT_EQ(read_point("9007199254740991"), Point{9'007'199'254'740'991U});
    EXPECT_EQ(read_point("90m"), Point{Point::Age{minutes(90)}});
    EXPECT_EQ(read_point("2d"), Point{Point::Age{hours(48)}});
    EXPECT_EQ(read_point("1d1.5h"), Point{Point::Age{hours(25) + minutes(30)}});
    EXPECT_EQ(read_point("2023-11-14T22:13:20Z"), Point{Point::Time{1'700'000'000'000}});
    EXPECT_EQ(read_point("2023-11-14T23:13:20.25+01:00"), Point{Point::Time{1'700'000'000'250}});
    EXPECT_EQ(read_point("v1.2_rc-3"), Point{Point::Tag{"v1.2_rc-3"}});
    EXPECT_EQ(read_point("infinite-past"), Point{Point::Tag{"infinite-past"}});
}

TEST(Point, IsNeverGuessedFromAnotherText) {
    for (const char* text : {"",
                             "-1",
                             "+1",
                             "007",
                             "9007199254740992",
                             "1.5",
                             "12 h",
                             "-2h",
                             "1w",
                             "1.5d",
                             "1d1d",
                             "12h1d",
                             "99999d",
                             "2023-11-14",
                             "2023-11-14T22:13:20",
                             "2023-02-30T00:00:00Z",
                             "2023-11-14T22:13:20Z ",
                             "12023-11-14T22:13:20Z",
                             "a/b",
                             "a b",
                             "_a",
                             "ä"}) {
        EXPECT_FALSE(read_point(text)) << text;
    }
    EXPECT_TRUE(read_point(std::string(63, 'a')));
    EXPECT_FALSE(read_point(std::string(64, 'a')));
}

}  // namespace
}  // namespace gavel
