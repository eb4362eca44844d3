#include <gmock/gmock.h>

#include <cstddef>
#include <limits>
#include <string>
#include <vector>

#include "statemachine/jobs/labels.h"

namespace gavel::statemachine {
namespace {

constexpr DurationMs label_hour = 3'600'000;
constexpr DurationMs label_day = 24 * label_hour;
constexpr TimeMs label_midnight = 1'799'452'800'000;  // This is 2027-01-09T00:00:00Z.

TEST(PeriodLabel, IsTheStartOfThePeriodInUtc) {
    EXPECT_EQ(period_label(label_midnight, label_day, 0), "2027-01-09T00:00:00Z");
    EXPECT_EQ(period_label(label_midnight + 23 * label_hour, label_day, 0), "2027-01-09T00:00:00Z");
    EXPECT_EQ(period_label(label_midnight + 7'100, 1'000, 0), "2027-01-09T00:00:07Z");
}

TEST(PeriodLabel, FollowsTheOffset) {
    EXPECT_EQ(period_label(label_midnight + label_hour, label_day, 3 * label_hour),
              "2027-01-08T03:00:00Z");
    EXPECT_EQ(period_label(label_midnight + 3 * label_hour, label_day, 3 * label_hour),
              "2027-01-09T03:00:00Z");
}

TEST(PeriodLabel, CountsTheLastQuarterForTheNextPeriodButAtMost150Seconds) {
    EXPECT_EQ(period_label(label_midnight - 15'001, 60'000, 0), "2027-01-08T23:59:00Z");
    EXPECT_EQ(period_label(label_midnight - 15'000, 60'000, 0), "2027-01-09T00:00:00Z");
    EXPECT_EQ(period_label(label_midnight - 150'001, label_day, 0), "2027-01-08T00:00:00Z");
    EXPECT_EQ(period_label(label_midnight - 150'000, label_day, 0), "2027-01-09T00:00:00Z");
}

TEST(PeriodLabel, ExistsForEveryDate) {
    EXPECT_EQ(period_label(-1, label_day, label_hour), "1969-12-31T01:00:00Z");
    EXPECT_EQ(period_label(std::numeric_limits<TimeMs>::max(), label_day, 0),
              "9999-01-01T00:00:00Z");
}

TEST(LabelOrder, ComparesDigitsAsNumbersAndIsTotal) {
    const std::string huge(40, '9');
    const std::vector<std::string> ascending{
        "",   "-",  "0",        "00", "01",   "1",     "1-9", "1-10", "01a",     "9",
        "10", huge, "1" + huge, "a",  "v1.9", "v1.10", "v2",  "z",    "\xC3\xA4"};
    for (std::size_t left = 0; left < ascending.size(); ++left) {
        for (std::size_t right = 0; right < ascending.size(); ++right) {
            EXPECT_EQ(compare_labels(ascending[left], ascending[right]), left <=> right)
                << ascending[left] << " and " << ascending[right];
        }
    }
}

}  // namespace
}  // namespace gavel::statemachine
