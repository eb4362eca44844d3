#include <gmock/gmock.h>

#include "cli/doctor/procedure_diagnosis.h"
#include "cli/survey/stop_safety.h"
#include "tests/support/alarms.h"
#include "tests/unit/cli/surveyed.h"

namespace gavel::cli {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;

// Returns n1's view of a cluster whose states were all verified at slot 100.
Asked compared_view(std::size_t members = 3) {
    Asked view = test::healthy(members).asked.front();
    for (KnownMember& member : view.members) member.compared = 100;
    return view;
}

TEST(StopBlockers, AreNoneWhenAllOtherVotersWereComparedSince) {
    Asked view = compared_view();
    view.members.push_back({.id = 4, .name = "a-learner-that-is-away"});

    EXPECT_THAT(find_stop_blockers(view, 1, 100), IsEmpty());
}

TEST(StopBlockers, CountNoComparisonFromBeforeTheLockWasAcquired) {
    Asked view = compared_view();
    view.members[2].compared = 99;

    EXPECT_THAT(find_stop_blockers(view, 1, 100),
                ElementsAre("n3 has not had its state verified yet"));
}

TEST(StopBlockers, NameEachVoterThatIsUnhealthy) {
    Asked view = compared_view(5);
    view.members[1].last_contact = std::chrono::seconds(3);
    view.members[2].lag = KnownMember::lag_limit + 1;
    view.status.alarms = {make_alarm_about(4, AlarmCode::member_disk_unwritable),
                          make_alarm_about(5, AlarmCode::state_diverged)};
    view.status.ready = false;
    view.has_pending = true;

    EXPECT_THAT(find_stop_blockers(view, 1, 100),
                ElementsAre("n2 is unreachable", "n3 has not caught up",
                            "n4 cannot write to its disk", "n5 has a diverged state",
                            "n1 is not ready", "a membership change is in progress"));
}

TEST(StopBlockers, NameTheDiskOfTheMemberThatWasAskedUnlessThatOneStops) {
    Asked view = compared_view();
    view.status.alarms = {make_alarm(AlarmCode::disk_stalled)};

    EXPECT_THAT(find_stop_blockers(view, 2, 100), ElementsAre("n1 cannot write to its disk"));
    EXPECT_THAT(find_stop_blockers(view, 1, 100), IsEmpty());
}

TEST(StopBlockers, IncludeABrokenLinkOnlyForAThirdVoter) {
    Asked view = compared_view();
    view.members[2].unheard_by = {2};

    EXPECT_THAT(find_stop_blockers(view, 1, 100), ElementsAre("n2 cannot reach n3"));
    EXPECT_THAT(find_stop_blockers(view, 2, 100), IsEmpty());
    EXPECT_THAT(find_stop_blockers(view, 3, 100), IsEmpty());
    view.members[0].voter = false;
    EXPECT_THAT(find_stop_blockers(view, 1, 100), IsEmpty());
}

TEST(OutageBlockers, IncludeTheLossOfQuorumWithoutTheMember) {
    const auto lack = ElementsAre("there is no quorum without n1");

    EXPECT_THAT(find_outage_blockers(compared_view(1), 100), lack);
    EXPECT_THAT(find_outage_blockers(compared_view(2), 100), lack);
    EXPECT_THAT(find_outage_blockers(compared_view(3), 100), IsEmpty());
}

TEST(RestartDiagnosis, WarnsOfARestartOnlyOnceItIsOverdueAndTheMemberIsDown) {
    using namespace std::chrono_literals;
    Survey survey = test::healthy();
    survey.turns = {.holder = RestartQueue::Entry{"s7", "restart of n2"},
                    .restart = RestartQueue::Restart{.elapsed = 6min, .ready_within = 20min}};
    EXPECT_THAT(diagnose_restarts(survey), ElementsAre(Field(&Finding::code, "restarting")));

    survey.turns.restart->elapsed = 21min;
    EXPECT_THAT(diagnose_restarts(survey), IsEmpty()) << "it is well again";

    test::lose(survey, 2);

    EXPECT_THAT(diagnose_restarts(survey), ElementsAre(Field(&Finding::code, "restart-ended")));
}

}  // namespace
}  // namespace gavel::cli
