#include "cli/doctor/diagnosis.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "tests/support/alarms.h"
#include "tests/unit/cli/surveyed.h"

namespace gavel::cli {
namespace {

using std::chrono::milliseconds;
using test::healthy;
using test::lose;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Level = Finding::Level;

// "problem member-unreachable n3", in their order.
std::vector<std::string> found(const Survey& survey) {
    std::vector<std::string> lines;
    for (const auto& each : diagnose(survey)) {
        lines.push_back(std::string(to_string(each.level)) + ' ' + each.code +
                        (each.who.empty() ? "" : ' ' + each.who));
        EXPECT_NE(each.what, "");
        EXPECT_NE(each.advice, "") << "what is wrong is of no use without what to do";
    }
    return lines;
}

TEST(Diagnosis, FindsNothingWhereAllIsWell) {
    EXPECT_THAT(found(healthy()), IsEmpty());
    EXPECT_TRUE(is_healthy(diagnose(healthy())));
    EXPECT_THAT(found(healthy(5)), IsEmpty());
    EXPECT_THAT(found(healthy(1)), ElementsAre("note single-voter"));
    EXPECT_TRUE(is_healthy(diagnose(healthy(1))));
}

TEST(Diagnosis, OfALostMemberSaysWhatIsLeft) {
    auto three = healthy(3);
    lose(three, 3);
    EXPECT_THAT(found(three),
                ElementsAre("problem no-fault-tolerated", "problem member-unreachable n3"));
    EXPECT_FALSE(is_healthy(diagnose(three)));

    auto five = healthy(5);
    lose(five, 3);
    EXPECT_THAT(found(five), ElementsAre("problem member-unreachable n3"));
    EXPECT_EQ(margin_of(five).tolerated(), 1);

    lose(three, 2);
    three.asked[0].status.leader = 0;
    three.asked[0].status.role = "follower";
    EXPECT_THAT(found(three),
                ElementsAre("problem no-leader", "problem no-quorum",
                            "problem member-unreachable n2", "problem member-unreachable n3"));
    EXPECT_EQ(margin_of(three).tolerated(), -1);
    EXPECT_TRUE(is_passing(diagnose(three)));
}

TEST(Diagnosis, TellsAMemberThatIsAwayFromAnAddressThatIsWrong) {
    // n3 answers at another address than the one it tells.
    auto survey = healthy();
    survey.asked[2].url = "http://192.168.0.3:7400";
    survey.asked.push_back({.url = "http://10.0.0.3:7400", .error = "no route"});
    EXPECT_THAT(found(survey), ElementsAre("warning address-unreachable n3"));

    survey = healthy();
    survey.asked.push_back({.url = "http://10.0.0.9:7400", .given = true, .error = "no route"});
    EXPECT_THAT(found(survey), ElementsAre("problem endpoint-unreachable http://10.0.0.9:7400"));
}

TEST(Diagnosis, SeesMembersThatNobodyHeardFrom) {
    auto survey = healthy();
    for (auto& asked : survey.asked) {
        asked.members.push_back({.id = 4, .name = "n4", .wants_vote = true});
        asked.members.push_back({.id = 5, .name = "n5", .last_contact = milliseconds{90'000}});
    }
    EXPECT_THAT(found(survey),
                ElementsAre("problem never-heard-from n4", "problem member-unreachable n5",
                            "note waits-for-vote n4"));
    EXPECT_EQ(margin_of(survey).voters, 3U) << "learners do not vote";
}

TEST(Diagnosis, CountsAVoterThatTheLeaderHearsThoughWeDoNot) {
    auto survey = healthy();
    lose(survey, 3);
    for (auto& asked : survey.asked) {
        for (auto& member : asked.members) member.last_contact = milliseconds{30};
    }
    EXPECT_EQ(margin_of(survey).alive, 3U);
    EXPECT_THAT(found(survey), ElementsAre("problem member-unreachable n3"));
}

TEST(Diagnosis, IsUnsureOfAVoterThatCannotBeAskedIfNobodyKnowsBetter) {
    doctor::MemberStatus asked;
    doctor::ClusterView picture{
        .reference = &asked, .members = {{.id = 2, .voter = true}}, .unqueryable = {2}};
    EXPECT_EQ(doctor::margin_of(picture).alive, 0U);
    EXPECT_EQ(doctor::margin_of(picture).unsure, 1U);

    asked.leader = 1;

    EXPECT_EQ(doctor::margin_of(picture).alive, 0U);
    EXPECT_EQ(doctor::margin_of(picture).unsure, 0U);
}

TEST(Diagnosis, CountsNoVoterThatAnswersButIsCutOffFromTheLeader) {
    auto survey = healthy();
    const auto cut_off = survey.asked[2];
    lose(survey, 3);
    survey.asked[2] = cut_off;
    survey.asked[2].status.leader = 0;

    EXPECT_THAT(found(survey),
                ElementsAre("problem no-leader-known n3", "problem no-fault-tolerated"));
}

TEST(Diagnosis, CountsOnlyVotersThatHearEachOther) {
    auto survey = healthy();
    survey.asked[1].members[2].last_contact = milliseconds{5'000};
    EXPECT_THAT(found(survey), IsEmpty()) << "one of them may just have started";

    survey.asked[2].members[1].last_contact.reset();
    EXPECT_THAT(found(survey),
                ElementsAre("problem no-fault-tolerated", "problem members-apart n2, n3"));

    for (auto& asked : survey.asked) {
        asked.status.leader = 0;
        for (auto& member : asked.members) member.last_contact.reset();
    }
    EXPECT_EQ(margin_of(survey).tolerated(), -1);
}

TEST(Diagnosis, SeesAQuorumWhereAllHearOnlyTheLeader) {
    auto survey = healthy(5);
    for (std::size_t one = 1; one < 5; ++one) {
        for (std::size_t other = 1; other < 5; ++other)
            survey.asked[one].members[other].last_contact.reset();
    }

    EXPECT_EQ(margin_of(survey).tolerated(), 0);
}

TEST(Diagnosis, CountsASilentEndpointForTheClusterThatNamesIt) {
    auto survey = healthy();
    lose(survey, 2);
    survey.asked[0].status.role = "follower";
    survey.asked[2].status.cluster = "c2";
    survey.asked[2].status.role = "leader";
    survey.asked[2].members = {survey.asked[2].members[2]};

    EXPECT_EQ(survey.best()->status.cluster, "c1");
}

TEST(Diagnosis, SaysThatItHasNotAskedMembersThatTellTheAddressOfAnother) {
    auto survey = healthy();
    survey.asked.resize(1);
    Asked& alone = survey.asked[0];
    for (auto& member : alone.members) member.client_address = alone.url;
    EXPECT_THAT(found(survey), ElementsAre("note not-asked n2", "note not-asked n3"));
    EXPECT_TRUE(survey.is_partial());

    alone.status.leader = 0;
    alone.members[1].last_contact = alone.members[2].last_contact = milliseconds{60'000};
    EXPECT_THAT(found(survey), testing::Contains("problem quorum-unknown"));
    for (const auto& finding : diagnose(survey))
        EXPECT_THAT(finding.advice, testing::Not(HasSubstr("recover")));
}

TEST(Diagnosis, FindsASharedAddressHoweverItIsSpelled) {
    auto survey = healthy();
    survey.asked.resize(1);
    auto& members = survey.asked[0].members;
    members[0].client_address = "http://balancer:7400";
    members[1].client_address = members[2].client_address = "https://10.0.0.1:7400";

    EXPECT_THAT(found(survey), ElementsAre("note not-asked n2", "note not-asked n3"));
}

TEST(Diagnosis, BlamesNoMemberForASharedAddressThatIsDown) {
    auto survey = healthy();
    survey.asked = {survey.asked[1], {.url = "http://balancer:7400", .error = "no route"}};
    for (auto& member : survey.asked[0].members) member.client_address = "http://balancer:7400";

    EXPECT_THAT(found(survey), ElementsAre("warning address-unreachable n2", "note not-asked n1",
                                           "note not-asked n3"));
}

TEST(Diagnosis, CountsNoMoreVotersThanAMemberDoesButKeepsTheQuorum) {
    auto survey = healthy(5);
    survey.alive_told = 4;
    EXPECT_EQ(margin_of(survey).tolerated(), 1);
    survey.alive_told = 1;
    EXPECT_EQ(margin_of(survey).tolerated(), 0);
}

TEST(Diagnosis, BelievesAlarmsOfSilenceWhateverTheListsSay) {
    auto survey = healthy();
    survey.asked[1].status.alarms = {make_alarm_about(3, AlarmCode::member_never_connected)};
    survey.asked[2].status.alarms = {make_alarm_about(2, AlarmCode::member_unreachable)};

    EXPECT_THAT(found(survey), testing::Contains("problem members-apart n2, n3"));
    EXPECT_EQ(margin_of(survey).tolerated(), 0);
}

TEST(Diagnosis, ShowsTheAlarmsOfFoundersThatWait) {
    auto survey = healthy();
    for (auto& asked : survey.asked) asked.status.is_bootstrapping = true;
    survey.asked[1].status.alarms = {make_alarm(AlarmCode::disk_space_low)};

    EXPECT_THAT(found(survey), ElementsAre("problem not-founded n1, n2, n3", "problem alarm n2"));
}

TEST(Diagnosis, NamesADamagedLogWhereNobodyLeads) {
    auto survey = healthy();
    for (auto& asked : survey.asked) {
        asked.status.leader = 0;
        asked.status.role = "follower";
    }
    const std::string on_the_majority = diagnose(survey).front().advice;
    EXPECT_THAT(on_the_majority, testing::StartsWith("A leader election takes"));

    survey.asked[1].status.alarms = {make_alarm(AlarmCode::log_entry_corrupt)};

    EXPECT_EQ(found(survey).front(), "problem no-leader");
    EXPECT_THAT(diagnose(survey).front().advice,
                testing::StartsWith(on_the_majority + " A log entry is corrupt"));
}

TEST(Diagnosis, CountsNoVoterThatCannotWrite) {
    for (const AlarmCode code :
         {AlarmCode::disk_full, AlarmCode::disk_stalled, AlarmCode::snapshot_waiting_for_disk,
          AlarmCode::data_file_removed}) {
        auto survey = healthy();
        survey.asked[2].status.alarms = {make_alarm(code)};

        EXPECT_EQ(margin_of(survey).tolerated(), 0);
        EXPECT_EQ(diagnose(survey).front().code, "no-fault-tolerated");
        EXPECT_EQ(diagnose(survey).front().advice,
                  "First fix the disk of n3; see the alarms for details.");

        lose(survey, 2);
        EXPECT_EQ(diagnose(survey).front().code, "no-quorum");
    }
}

TEST(Diagnosis, CountsNoVoterThatHasYetToCatchUp) {
    auto lags = healthy();
    lags.asked[0].members[2].lag = KnownMember::lag_limit;
    EXPECT_EQ(margin_of(lags).tolerated(), 1);
    lags.asked[0].members[2].lag = KnownMember::lag_limit + 1;
    auto fetches = healthy();
    fetches.asked[2].status.alarms = {make_alarm(AlarmCode::snapshot_fetching)};

    for (auto survey : {lags, fetches}) {
        EXPECT_EQ(margin_of(survey).tolerated(), 0);
        EXPECT_EQ(diagnose(survey).front().advice,
                  "Wait for n3 to catch up, and do not stop any member until then.");

        lose(survey, 2);
        EXPECT_EQ(diagnose(survey).front().code, "no-quorum");
        EXPECT_THAT(diagnose(survey).front().advice, testing::Not(HasSubstr("recover")));
    }
}

TEST(Diagnosis, BelievesOthersAboutADiskOnlyWhereItsMemberHasNotTold) {
    auto survey = healthy();
    survey.asked[0].status.alarms = {make_alarm_about(3, AlarmCode::member_disk_unwritable)};
    EXPECT_EQ(margin_of(survey).tolerated(), 1);

    survey.asked.pop_back();
    EXPECT_EQ(margin_of(survey).tolerated(), 0);
}

TEST(Diagnosis, BlamesNoNetworkForAMemberThatInstallsASnapshot) {
    auto survey = healthy();
    survey.asked[0].members[2].last_contact = milliseconds{20'000};
    survey.asked[2].members[0].last_contact.reset();
    ASSERT_THAT(found(survey), testing::Contains("problem members-apart n1, n3"));

    survey.asked[2].status.alarms = {make_alarm(AlarmCode::snapshot_installing)};

    EXPECT_THAT(found(survey), testing::Not(testing::Contains("problem members-apart n1, n3")));
}

TEST(Diagnosis, AdvisesARemovalByIdWhereTheNameIsANumber) {
    auto survey = healthy();
    lose(survey, 3);
    survey.asked[0].members[2].name = "2";

    EXPECT_THAT(diagnose(survey).back().advice, HasSubstr("gavel member rm 3,"));
}

TEST(Diagnosis, StaysWithItsClusterWhereAnotherAnswersAtAMembersAddress) {
    auto survey = healthy();
    survey.asked[1].given = survey.asked[2].given = false;
    survey.asked[2].status.cluster = "c2";
    survey.asked[2].status.role = "leader";
    survey.asked[2].status.applied = 5'000;

    EXPECT_EQ(survey.best()->status.cluster, "c1");
    EXPECT_THAT(found(survey), ElementsAre("problem different-clusters n3"));
}

TEST(Diagnosis, AdvisesNoRemovalOfTheMemberThatHasTheNameOfAWipedOneNow) {
    auto survey = healthy();
    auto wiped = survey.asked[2];
    wiped.url = "http://10.0.0.9:7400";
    wiped.status.id = 9;
    wiped.status.leader = 0;
    wiped.status.role = "follower";
    wiped.status.is_bootstrapping = true;
    survey.asked.push_back(wiped);

    EXPECT_THAT(found(survey), ElementsAre("problem member-removed http://10.0.0.9:7400"));
}

TEST(Diagnosis, WarnsOfRecoveryWhileOthersWereNotEvenTried) {
    auto survey = healthy();
    lose(survey, 2);
    lose(survey, 3);
    survey.asked[0].status.leader = 0;
    EXPECT_THAT(diagnose(survey)[1].advice, testing::StartsWith("Start the members"));

    survey.asked[0].members[1].client_address.clear();
    EXPECT_THAT(diagnose(survey)[1].advice, testing::StartsWith("Check the other members first"));
}

TEST(Diagnosis, CannotTellAtOnceWhetherAMemberHasEnded) {
    Survey survey = healthy();
    EXPECT_FALSE(may_have_ended(survey));
    lose(survey, 3);
    EXPECT_FALSE(may_have_ended(survey)) << "nobody has heard from it for long";

    const auto last_heard = [&survey](milliseconds ago) {
        for (auto& asked : survey.asked) {
            for (auto& member : asked.members) {
                if (member.id == 3) member.last_contact = ago;
            }
        }
    };
    last_heard(milliseconds{300});
    EXPECT_TRUE(may_have_ended(survey));
    last_heard(milliseconds{2800});  // As it is at the second look.
    EXPECT_FALSE(may_have_ended(survey));
    EXPECT_EQ(margin_of(survey).tolerated(), 0);
}

TEST(Diagnosis, SeesClustersAndLeadersThatDiffer) {
    auto survey = healthy();
    survey.asked[2].status.cluster = "c2";
    survey.asked[2].status.leader = 3;
    EXPECT_THAT(found(survey), ElementsAre("problem different-clusters n3"));

    survey = healthy();
    survey.asked[2].status.leader = 3;
    EXPECT_THAT(found(survey), ElementsAre("warning leaders-differ"));
    survey.asked[2].status.leader = 0;
    EXPECT_THAT(found(survey), ElementsAre("problem no-leader-known n3"));
}

TEST(Diagnosis, TakesNoMemberOfAnotherClusterForOneOfThisBecauseOfItsNumber) {
    // Where n3 was there is a member 3 of another cluster; n3 itself is gone.
    auto survey = healthy();
    auto foreign = survey.asked[2];
    lose(survey, 3);
    foreign.url = "http://10.0.0.9:7400";
    foreign.status.cluster = "c2";
    survey.asked.push_back(foreign);

    EXPECT_EQ(survey.find(3), nullptr);
    EXPECT_THAT(found(survey),
                ElementsAre("problem different-clusters n3", "problem no-fault-tolerated",
                            "problem member-unreachable n3"));

    // Nor is it at one of our endpoints that this one is.
    survey = healthy();
    survey.asked[2].status.cluster = "c2";
    survey.asked[2].url = "http://10.0.0.9:7400";
    EXPECT_THAT(found(survey),
                ElementsAre("problem different-clusters n3", "note endpoints-incomplete n3"));
}

TEST(Diagnosis, SeesEvenVotersVersionsAndLag) {
    EXPECT_THAT(found(healthy(4)), ElementsAre("warning even-voters"));
    EXPECT_THAT(found(healthy(2)),
                ElementsAre("problem no-fault-tolerated", "warning even-voters"));

    auto survey = healthy();
    survey.asked[1].status.version = "0.2.0";
    survey.asked[0].members[2].lag = 5'000;
    survey.asked[0].members[1].lag = 4'096;
    EXPECT_THAT(found(survey), ElementsAre("problem no-fault-tolerated", "warning lagging n3",
                                           "warning versions-differ"));
}

TEST(Diagnosis, TellsTheNextStepOfAnUpgrade) {
    auto survey = healthy();
    survey.asked[0].status.newest_level = 2;
    EXPECT_THAT(found(survey), ElementsAre("warning not-compared n1"));
    survey.asked[0].status.compared = 90;
    EXPECT_THAT(found(survey), ElementsAre("note upgrade-next n2, n3"));
    for (auto& asked : survey.asked) {
        asked.status.newest_level = 2;
        asked.status.alarms = {make_alarm(AlarmCode::upgrade_available)};
    }
    EXPECT_THAT(found(survey), ElementsAre("warning not-compared n2, n3"));
    for (auto& asked : survey.asked) asked.status.compared = 90;
    EXPECT_THAT(found(survey), ElementsAre("warning upgrade-due"));
    survey.asked[0].status.alarms = {make_alarm_about(2, AlarmCode::state_diverged)};
    EXPECT_THAT(found(survey), testing::Contains("warning not-compared"));
    for (auto& asked : survey.asked) asked.status.alarms.clear();
    survey.asked[1].status.level = 2;
    EXPECT_THAT(found(survey), ElementsAre());
}

TEST(Diagnosis, DoesNotTakeAMemberThatItCannotAskForOneThatTheUpgradeWaitsFor) {
    auto survey = healthy();
    survey.asked[0].status.newest_level = 2;
    survey.asked[2].error = "connection refused";
    const auto findings = diagnose(survey);
    const auto next = std::ranges::find(findings, "upgrade-next", &Finding::code);
    ASSERT_NE(next, findings.end());
    EXPECT_THAT(next->what, testing::HasSubstr("could not be queried"));
}

TEST(Diagnosis, AdvisesNoRiseWhileAMemberThatIsAwayMayBeOld) {
    auto survey = healthy(5);
    for (auto& asked : survey.asked) {
        asked.status.newest_level = 2;
        asked.status.compared = 90;
    }
    lose(survey, 3);
    EXPECT_THAT(found(survey), testing::Contains("note upgrade-next n3"));
    survey.asked[1].status.marked_level = 2;
    EXPECT_THAT(found(survey), testing::Contains("warning upgrade-due"));
}

TEST(Diagnosis, SeesWhatFillsAndWhatRaisesAlarms) {
    auto survey = healthy();
    survey.asked[0].status.log_bytes = 13ULL << 30;
    survey.asked[1].status.state_bytes = 9ULL << 30;
    survey.asked[2].status.alarms = {make_alarm_about(9, AlarmCode::member_never_connected)};
    survey.asked[2].status.ready = false;
    survey.asked[0].status.key_bytes = 4ULL << 30;
    EXPECT_THAT(found(survey), ElementsAre("problem log-filling n1", "problem keys-filling",
                                           "problem state-filling n2", "problem not-ready n3",
                                           "problem alarm n3"));
    EXPECT_THAT(diagnose(survey)[0].what, HasSubstr("13.0 GiB of 16.0 GiB"));

    auto full = healthy();
    for (auto& asked : full.asked) asked.status.alarms = {make_alarm(AlarmCode::quota_usage)};
    EXPECT_THAT(found(full), ElementsAre("warning alarm n1, n2, n3")) << "told by all, shown once";

    survey.asked[0].status = healthy().asked[0].status;
    survey.asked[0].status.log_bytes = 12ULL << 30;
    survey.asked[1].status.state_bytes = 8ULL << 30;
    survey.asked.pop_back();
    EXPECT_THAT(diagnose(survey),
                testing::Each(testing::Field(&Finding::code, "endpoints-incomplete")))
        << "three quarters and half may be used";
}

TEST(Diagnosis, SaysThatClocksDifferOnlyWhenTheySurelyDo) {
    auto survey = healthy();
    survey.asked[1].clock_ahead = milliseconds{1'007};
    EXPECT_THAT(found(survey), IsEmpty()) << "as far as can be told";
    survey.asked[1].clock_ahead = milliseconds{1'008};
    EXPECT_THAT(found(survey), ElementsAre("warning clocks-differ n2"));
    survey.asked[1].clock_ahead = std::nullopt;
    EXPECT_THAT(found(survey), IsEmpty());
}

TEST(Diagnosis, NamesTheEndpointsThatAreMissing) {
    auto survey = healthy();
    survey.asked[1].given = survey.asked[2].given = false;
    EXPECT_THAT(found(survey), ElementsAre("note endpoints-incomplete n2, n3"));
    EXPECT_EQ(diagnose(survey)[0].advice,
              "export GAVEL_ENDPOINTS=http://10.0.0.1:7400,http://10.0.0.2:7400,"
              "http://10.0.0.3:7400");

    for (auto& asked : survey.asked) asked.members[2].client_address = "http://127.0.0.1:7400";
    EXPECT_THAT(found(survey),
                ElementsAre("warning advertises-loopback n3", "note endpoints-incomplete n2, n3"));
}

TEST(Diagnosis, FindsAPlaintextAdvertisedAddressWhateverTheCaseOfItsScheme) {
    for (const std::string scheme : {"http", "HTTP", "https", "HTTPS"}) {
        auto survey = healthy(1);
        survey.asked[0].status.clients.mode = "require";
        survey.asked[0].members[0].client_address = scheme + "://10.0.0.1:7400";

        const auto findings = found(survey);

        EXPECT_EQ(std::ranges::count(findings, "warning tls-next n1"), scheme.size() == 4 ? 1 : 0)
            << scheme;
    }
}

TEST(Diagnosis, TellsOfChangesUnderWay) {
    auto survey = healthy();
    survey.asked[0].has_pending = true;
    EXPECT_THAT(found(survey), ElementsAre("note members-change"));
}

TEST(Survey, BelievesTheLeaderOfTheHighestBallot) {
    auto survey = healthy();
    survey.asked[2].status.role = "leader";
    survey.asked[2].status.ballot = 131075;
    EXPECT_EQ(survey.best()->status.id, 3U);
    lose(survey, 3);
    EXPECT_EQ(survey.best()->status.id, 1U);
    lose(survey, 1);
    EXPECT_EQ(survey.best()->status.id, 2U);
    lose(survey, 2);
    EXPECT_EQ(survey.best(), nullptr);
}

}  // namespace
}  // namespace gavel::cli
