#include "daemon/node/peer_network.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/utf8.h"
#include "core/membership/member_plan.h"
#include "proto/codec.h"
#include "tests/support/alarms.h"

namespace gavel::daemon {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(Condition, FitsItsMessageAndKeepsTheAlarmsThatOnlyThisMemberHas) {
    core::Status own;
    own.alarms.assign(40, make_alarm(AlarmCode::quota_usage));

    const proto::Condition reported =
        condition_of(own, {alarm_with_text("\xff"), alarm_with_text(std::string(2'000, 'x')),
                           make_alarm(AlarmCode::crl_overdue)});

    ASSERT_EQ(reported.alarms.size(), proto::told_alarms_max);
    EXPECT_THAT(reported.alarms.front(), has_alarm_code(AlarmCode::more_alarms));
    EXPECT_EQ(reported.alarms.back().code, AlarmCode::crl_overdue);
    EXPECT_TRUE(valid_utf8(alarm_message(reported.alarms.at(reported.alarms.size() - 3))));
    EXPECT_FALSE(proto::decode_peer_message(proto::encode(reported)).has_error());
}

TEST(PeerConditions, LastThreeSecondsAndNoLongerThanTheConnection) {
    using namespace std::chrono_literals;
    PeerConditions conditions;
    const PeerConditions::Time then = PeerConditions::Time() + 1h;
    conditions.record(2, {.ready = true}, then);
    const auto is_known = [&](PeerConditions::Time now, bool is_connected) {
        core::Status status{.members = {{.member = {.id = 2}, .is_connected = is_connected}}};
        conditions.add_to(status, now);
        return status.members.front().condition.has_value();
    };

    EXPECT_TRUE(is_known(then + 3s, true));
    EXPECT_FALSE(is_known(then + 4s, true));
    EXPECT_FALSE(is_known(then, false));
}

// Returns the status of one of three members that can all reach each other.
core::Status linked(std::uint16_t own) {
    core::Status status{.member_id = own};
    for (std::uint16_t id = 1; id <= 3; ++id) {
        status.members.push_back({.member = {.id = id, .name = "n"},
                                  .last_contact = std::chrono::seconds(0),
                                  .is_connected = true,
                                  .has_dialled = true});
    }
    return status;
}

core::Status after_report_of(const core::Status& reporter, core::Status status = linked(1)) {
    PeerConditions conditions;
    conditions.record(reporter.member_id, condition_of(reporter, {}), {});
    conditions.add_to(status, {});
    return status;
}

TEST(PeerConditions, ReportABrokenLinkAtOnceAndWithoutAnAlarm) {
    std::vector reporters(3, linked(2));
    reporters[0].members[2].has_dialled = false;
    reporters[1].members[2].last_contact.reset();
    reporters[2].members[2].last_contact = std::chrono::seconds(6);

    for (const core::Status& reporter : reporters) {
        const core::Status status = after_report_of(reporter);
        EXPECT_THAT(status.members[2].unheard_by, ElementsAre(2));
        EXPECT_THAT(status.members[1].condition.value().alarms, IsEmpty());
    }
    EXPECT_THAT(after_report_of(linked(2)).members[2].unheard_by, IsEmpty());
}

TEST(PeerConditions, DoNotTreatAnOfflineMemberAsABrokenLink) {
    core::Status reporter = linked(2);
    reporter.alarms = {make_alarm_about(3, AlarmCode::member_never_connected)};
    core::Status own = linked(1);
    own.members[2].is_connected = false;

    EXPECT_THAT(after_report_of(reporter).members[2].unheard_by, ElementsAre(2));
    EXPECT_THAT(after_report_of(reporter, own).members[2].unheard_by, IsEmpty());
}

TEST(PeerConditions, ShowWhichPeersThisMemberCannotReach) {
    core::Status own = linked(1);
    own.members[2].has_dialled = false;
    // A membership plan would still count it as reachable.
    own.members[2].last_contact = core::reachable_within;

    EXPECT_THAT(after_report_of(linked(2), own).members[2].unheard_by, ElementsAre(1));
}

TEST(PeerConditions, AreDueWhenALinkChanges) {
    PeerConditions conditions;
    core::Status own = linked(1);
    EXPECT_FALSE(conditions.is_due(own, {}));

    for (const bool has_dialled : {false, true}) {
        own.members[2].has_dialled = has_dialled;
        EXPECT_TRUE(conditions.is_due(own, {}));
        EXPECT_FALSE(conditions.is_due(own, {}));
    }
}

class CutOff : public ::testing::Test {
protected:
    // Advances by a second and returns the members that member 1 considers cut off.
    std::vector<int> with_leaders(std::uint16_t own, std::uint16_t of_second) {
        now_ += std::chrono::seconds(1);
        conditions_.record(2, {.leader = of_second}, now_);
        core::Status status{.member_id = 1, .leader_id = own};
        status.members = {{.member = {.id = 1}, .is_connected = true},
                          {.member = {.id = 2}, .is_connected = true},
                          {.member = {.id = 3}, .is_connected = true}};  // It sends no report.
        conditions_.add_to(status, now_);
        conditions_.observe(status, now_);
        std::vector<int> cut_off;
        for (const core::MemberView& view : status.members) {
            if (view.is_cut_off) cut_off.push_back(view.member.id);
        }
        return cut_off;
    }

private:
    PeerConditions conditions_;
    PeerConditions::Time now_;
};

TEST_F(CutOff, IsAMemberThatHasMissedTheLeaderForTwoSeconds) {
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

TEST_F(CutOff, IsNoMemberRightAfterALongElection) {
    for (int second = 0; second < 5; ++second) EXPECT_THAT(with_leaders(0, 0), IsEmpty());

    EXPECT_THAT(with_leaders(1, 0), IsEmpty());
}

}  // namespace
}  // namespace gavel::daemon
