#include "daemon/node/conditions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gavel::daemon {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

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

TEST(Conditions, TakeAnOldAlarmForNoBrokenLinkWhenAMemberComesBack) {
    using namespace std::chrono_literals;
    Conditions conditions;
    Conditions::Time now;
    const auto missing_third = [&](std::chrono::milliseconds last_contact) {
        conditions.hear(2, {.alarms = {"member 3 (n3) was never heard from"}}, now += 1s);
        api::Status status{.member_id = 1};
        status.members = {
            {.member = {.id = 2}, .is_connected = true},
            {.member = {.id = 3}, .last_contact = last_contact, .is_connected = true}};
        conditions.add_to(status, now);
        conditions.observe(status, now);
        return status.members.back().unheard_by;
    };

    for (const auto silence : {11s, 12s, 13s, 0s, 0s})
        EXPECT_THAT(missing_third(silence), IsEmpty());
    EXPECT_THAT(missing_third(0s), ElementsAre(2));
}

class CutOff : public ::testing::Test {
protected:
    // Who is cut off a second later, as member 1 sees it.
    std::vector<int> with_leaders(std::uint16_t own, std::uint16_t of_second) {
        now_ += std::chrono::seconds(1);
        conditions_.hear(2, {.leader = of_second}, now_);
        api::Status status{.member_id = 1, .leader_id = own};
        status.members = {{.member = {.id = 1}, .is_connected = true},
                          {.member = {.id = 2}, .is_connected = true},
                          {.member = {.id = 3}, .is_connected = true}};  // It tells nothing.
        conditions_.add_to(status, now_);
        conditions_.observe(status, now_);
        std::vector<int> cut_off;
        for (const api::MemberView& view : status.members) {
            if (view.is_cut_off) cut_off.push_back(view.member.id);
        }
        return cut_off;
    }

private:
    Conditions conditions_;
    Conditions::Time now_;
};

TEST_F(CutOff, IsWhoHasMissedTheLeaderForTwoSecondsOnEnd) {
    for (int round = 0; round < 2; ++round) {
        EXPECT_THAT(with_leaders(3, 0), IsEmpty());
        EXPECT_THAT(with_leaders(3, 0), IsEmpty());
        EXPECT_THAT(with_leaders(3, 0), ElementsAre(2));
        EXPECT_THAT(with_leaders(3, 3), IsEmpty());
    }
}

TEST_F(CutOff, MayBeThisMember) {
    EXPECT_THAT(with_leaders(0, 3), IsEmpty());
    EXPECT_THAT(with_leaders(0, 3), IsEmpty());
    EXPECT_THAT(with_leaders(0, 3), ElementsAre(1));
}

TEST_F(CutOff, IsNobodyRightAfterALongElection) {
    for (int second = 0; second < 5; ++second) EXPECT_THAT(with_leaders(0, 0), IsEmpty());

    EXPECT_THAT(with_leaders(1, 0), IsEmpty());
}

}  // namespace
}  // namespace gavel::daemon
