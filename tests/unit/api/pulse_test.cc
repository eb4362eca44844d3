#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/alarms.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using testing::Desk;
using ::testing::HasSubstr;
using ::testing::Not;

// Returns what the pulse sends within the given number of sampling intervals.
std::string sent_within(Desk& desk, testing::FakeCall& pulse, int samples) {
    desk.take_mail();
    for (int i = 0; i < samples; ++i) desk.pass(std::chrono::milliseconds(200));
    return std::exchange(pulse.stream, {});
}

bool reports_a_change(Desk& desk, testing::FakeCall& pulse) {
    return sent_within(desk, pulse, 1).contains("event: changed");
}

TEST(PulseStream, ReportsMatchingChangesOncePerSampleAndNoOthers) {
    Desk desk;
    const auto pulse = desk.get("/v1/pulse?prefix=app/");
    EXPECT_TRUE(reports_a_change(desk, *pulse));

    desk.gateway.put("other", "v");
    EXPECT_FALSE(reports_a_change(desk, *pulse));

    for (int i = 0; i < 50; ++i) desk.gateway.put("app/a", "secret");
    EXPECT_EQ(sent_within(desk, *pulse, 1), "event: changed\ndata: {\"revision\":51}\n\n");
}

TEST(PulseStream, ReportsTheQueueOfItsLockAndTheHoldersLeases) {
    using statemachine::AcquireLock;
    Desk desk;
    desk.gateway.lease = std::chrono::seconds(7);
    const auto holder = desk.gateway.open_session();
    const auto one = desk.gateway.open_session();
    const auto other = desk.gateway.open_session();
    for (const char* name : {"a", "ab"})
        desk.gateway.run(AcquireLock{.name = name, .session = holder});
    const auto pulse = desk.get("/v1/pulse?lock=a");
    EXPECT_THAT(sent_within(desk, *pulse, 0), HasSubstr(R"("expires_in":"7s")"));

    desk.gateway.run(AcquireLock{.name = "ab", .session = one, .wait = 9'000});
    EXPECT_FALSE(reports_a_change(desk, *pulse));
    desk.gateway.run(AcquireLock{.name = "a", .session = one, .wait = 9'000});
    EXPECT_TRUE(reports_a_change(desk, *pulse));

    desk.gateway.run(statemachine::EndSession{one});
    desk.gateway.run(AcquireLock{.name = "a", .session = other, .wait = 9'000});
    EXPECT_TRUE(reports_a_change(desk, *pulse)) << "the queue is as long as it was";
    desk.gateway.run(AcquireLock{.name = "a", .session = other, .details = {"{}"}, .wait = 9'000});
    EXPECT_TRUE(reports_a_change(desk, *pulse)) << "only its metadata is another";
    const json waited = desk.get("/v1/locks?waited")->json().at("locks");
    ASSERT_EQ(waited.size(), 1U);
    EXPECT_EQ(waited[0].at("name"), "a");
    EXPECT_TRUE(waited[0].contains("waited_since"));
}

TEST(PulseStream, ReportsAWaitThatStartedAndEndedBetweenTwoSamples) {
    for (const char* target : {"/v1/pulse?locks=", "/v1/pulse?session=s2"}) {
        Desk desk;
        const auto holder = desk.gateway.open_session();
        const auto brief = desk.gateway.open_session();
        desk.gateway.run(statemachine::AcquireLock{.name = "a", .session = holder});
        const auto pulse = desk.get(target);
        sent_within(desk, *pulse, 1);

        desk.gateway.run(statemachine::AcquireLock{.name = "a", .session = brief, .wait = 9'000});
        desk.gateway.run(statemachine::ReleaseLock{.name = "a", .session = brief});

        EXPECT_TRUE(reports_a_change(desk, *pulse)) << target;
        EXPECT_FALSE(reports_a_change(desk, *pulse)) << target;
    }
}

TEST(PulseStream, ReportsThatAKeysHistoryWasErased) {
    Desk desk;
    desk.gateway.raise_level();
    for (const char* value : {"1", "2"}) desk.gateway.put("k", value);
    const auto pulse = desk.get("/v1/pulse?key=k&prefix=");
    sent_within(desk, *pulse, 1);

    desk.gateway.run(statemachine::ErasePast{"k"});

    EXPECT_TRUE(reports_a_change(desk, *pulse));
}

TEST(PulseStream, HidesUnreadableLocksOfAnAnonymousSession) {
    namespace verb = statemachine::verb;
    Desk desk;
    const auto session = desk.gateway.open_session();
    desk.change_access(statemachine::EnableAccess{});
    const auto some = desk.enrol(
        "some", {.rules = {{statemachine::Realm::locks, "pub/", verb::read | verb::acquire}}});
    const auto pulse = desk.get("/v1/pulse?session=s1", {some});
    sent_within(desk, *pulse, 1);

    desk.gateway.run(statemachine::AcquireLock{.name = "secret", .session = session});
    EXPECT_FALSE(reports_a_change(desk, *pulse));
    desk.gateway.run(statemachine::AcquireLock{.name = "pub/a", .session = session});
    EXPECT_TRUE(reports_a_change(desk, *pulse));
}

TEST(PulseStream, ReportsTheEndOfItsSession) {
    Desk desk;
    const auto session = desk.gateway.open_session();
    const auto pulse = desk.get("/v1/pulse?session=s1");
    sent_within(desk, *pulse, 1);

    desk.gateway.run(statemachine::EndSession{session});

    EXPECT_TRUE(reports_a_change(desk, *pulse));
}

TEST(PulseStream, BeatsEachSecondAndSendsHealthWhenItChanges) {
    Desk desk({.cluster_name = "production"});
    const auto pulse = desk.get("/v1/pulse?members");
    EXPECT_THAT(sent_within(desk, *pulse, 0), HasSubstr("event: health"));
    const std::string quiet = sent_within(desk, *pulse, 5);
    EXPECT_THAT(quiet, HasSubstr(R"("cluster_name":"production")"));
    EXPECT_THAT(quiet, Not(HasSubstr("event: health")));

    desk.gateway.edit_status().leader_id = 0;

    EXPECT_THAT(sent_within(desk, *pulse, 5), HasSubstr(R"("code":"no-leader-known")"));
}

TEST(PulseStream, HidesUnreadableDataAndClosesWhenTheCallerLosesItsRights) {
    Desk desk;
    desk.gateway.lease = std::chrono::seconds(7);
    const auto holder = desk.gateway.open_session();
    desk.gateway.run(statemachine::AcquireLock{.name = "a", .session = holder});
    desk.change_access(statemachine::EnableAccess{});
    const auto app = desk.enrol(
        "app", {.rules = {{statemachine::Realm::config, "app/", statemachine::verb::read}}});
    const auto pulse = desk.get("/v1/pulse?key=secret&lock=a&session=s1&members", {app});
    const std::string first = sent_within(desk, *pulse, 6);
    EXPECT_THAT(first, HasSubstr("event: beat"));
    EXPECT_THAT(first, Not(HasSubstr("event: health")));
    EXPECT_THAT(first, Not(HasSubstr("event: leases")));

    desk.gateway.put("secret", "v");
    desk.gateway.run(statemachine::EndSession{holder});
    EXPECT_FALSE(reports_a_change(desk, *pulse));

    desk.change_access(statemachine::SetPolicy{{.name = "app"}});
    EXPECT_THAT(sent_within(desk, *pulse, 1), HasSubstr("event: access"));
    EXPECT_TRUE(pulse->ended);
    EXPECT_EQ(desk.watches.taken(), 0U);
}

TEST(Health, HasTheAlarmsOfOthersAndNamesAMissingMemberOnce) {
    using namespace std::chrono_literals;
    Desk desk({}, {}, {testing::a_member(1), testing::a_member(2), testing::a_member(3)});
    const auto& own = desk.gateway.edit_status();
    desk.gateway.views[2] = {.last_contact = 100ms,
                             .version = own.version,
                             .newest_level = statemachine::newest_level,
                             .condition = core::Condition{
                                 .ready = true,
                                 .leader_id = own.leader_id,
                                 .alarms = {make_alarm(AlarmCode::disk_space_low),
                                            make_alarm_about(3, AlarmCode::member_unreachable)}}};
    desk.gateway.views[3] = {.last_contact = 20s};

    const json health = desk.get("/v1/health")->json();

    std::vector<std::string> problems;
    for (const json& finding : health.at("findings")) {
        if (finding.at("level") == "problem")
            problems.push_back(finding.at("code").get<std::string>() + ' ' +
                               finding.at("who").get<std::string>());
    }
    EXPECT_THAT(problems,
                ::testing::ElementsAre("no-fault-tolerated ", "member-unreachable n3", "alarm n2"));
    EXPECT_EQ(health.at("findings").at(2).at("alarm"), "disk-space-low");
    EXPECT_EQ(health.at("alive"), 2);
}

TEST(Health, DoesNotCountItsOwnMemberWhileThatIsFarBehind) {
    using namespace std::chrono_literals;
    Desk desk({}, {}, {testing::a_member(1), testing::a_member(2), testing::a_member(3)});
    desk.gateway.views[2] = desk.gateway.views[3] = {.applied = 100, .last_contact = 100ms};
    EXPECT_EQ(desk.get("/v1/health")->json().at("alive"), 3);

    desk.gateway.views[2].applied = 10'000;

    EXPECT_EQ(desk.get("/v1/health")->json().at("alive"), 2);
}

}  // namespace
}  // namespace gavel::api
