#include "daemon/node/conditions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gavel::daemon {
namespace {

TEST(Condition, FitsItsMessageAndKeepsTheAlarmsThatOnlyThisMemberHas) {
    api::Status own;
    own.alarms.assign(40, "a quota is used up");

    const proto::Condition told = condition_of(own, {"\xff", std::string(2'000, 'x'), "of TLS"});

    ASSERT_EQ(told.alarms.size(), proto::told_alarms_max);
    EXPECT_THAT(told.alarms.front(), ::testing::HasSubstr("more alarms"));
    EXPECT_EQ(told.alarms.back(), "of TLS");
    for (const std::string& alarm : told.alarms)
        EXPECT_TRUE(alarm.size() <= proto::alarm_bytes_max && alarm != "\xff");
}

TEST(Conditions, LastThreeSecondsAndNoLongerThanTheConnection) {
    using namespace std::chrono_literals;
    Conditions conditions;
    const Conditions::Time then = Conditions::Time() + 1h;
    conditions.hear(2, {.ready = true}, then);
    const auto is_known = [&](Conditions::Time now, bool is_connected) {
        api::Status status{.members = {{.member = {.id = 2}, .is_connected = is_connected}}};
        conditions.add_to(status, now);
        return status.members.front().condition.has_value();
    };

    EXPECT_TRUE(is_known(then + 3s, true));
    EXPECT_FALSE(is_known(then + 4s, true));
    EXPECT_FALSE(is_known(then, false));
}

}  // namespace
}  // namespace gavel::daemon
