#include <gmock/gmock.h>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using statemachine::newest_level;

const std::string all_levels = "1-" + std::to_string(newest_level);

class UpgradeOverHttp : public ::testing::Test {
protected:
    using Ms = std::chrono::milliseconds;

    UpgradeOverHttp() {
        for (std::uint16_t id = 2; id <= 3; ++id) {
            desk.gateway.views[id] = {.applied = 0,
                                      .last_contact = Ms(50),
                                      .newest_level = newest_level,
                                      .last_report = Ms(50)};
        }
    }
    std::shared_ptr<testing::FakeCall> upgrade(const std::string& query = "") {
        auto call = desk.post("/v1/upgrade" + query);
        for (int looks = 0; looks < 1'000 && !call->answer; ++looks) desk.pass(Ms(20));
        return call;
    }
    std::vector<std::string> obstacles() {
        const auto call = upgrade();
        EXPECT_EQ(call->code(), "upgrade-blocked");
        EXPECT_EQ(desk.gateway.rises_begun, 0);
        std::vector<std::string> codes;
        for (const auto answer = call->json(); const auto& each : answer["obstacles"]) {
            codes.push_back(each["code"]);
        }
        return codes;
    }
    std::shared_ptr<testing::FakeCall> join(const testing::Desk::Headers& headers) {
        return desk.post("/v1/members",
                         R"({"name":"n4","peer_address":"db4:1","incarnation":"00000000000000ff"})",
                         headers);
    }

    // That command is executed between the plan of an addition and its own command.
    std::shared_ptr<testing::FakeCall> add_behind(const statemachine::MemberChange& change,
                                                  const std::string& body) {
        const auto based_on = desk.get("/v1/members")->json()["epoch"].get<std::uint64_t>();
        auto call = desk.send(Method::post, "/v1/members", body, {{"gavel-levels", all_levels}});
        desk.take_one();  // The status is taken.
        desk.gateway.run(statemachine::ChangeMembers{.based_on = based_on, .changes = {change}});
        desk.take_mail();
        return call;
    }

    testing::Desk desk{{}, {}, {testing::a_member(1), testing::a_member(2), testing::a_member(3)}};
};

TEST_F(UpgradeOverHttp, GivesNoVoteToANewcomerThatPrefersItsRegisteredRole) {
    const auto wants_vote_with = [this](const std::string& preferred) {
        return desk
            .post("/v1/members",
                  R"({"name":"n4","peer_address":"db4:1","role":"voter",)"
                  R"("incarnation":"00000000000000ff"})",
                  {{"gavel-levels", all_levels}, {"prefer", preferred}})
            ->json()["wants_vote"];
    };
    desk.post("/v1/members", R"({"name":"n4","peer_address":"db4:1"})");

    EXPECT_EQ(wants_vote_with("registered-role"), false);
    EXPECT_EQ(wants_vote_with("wait=10, Registered-Role"), false);
    EXPECT_EQ(wants_vote_with("wait=10"), true);
}

TEST_F(UpgradeOverHttp, RaisesTheLevelOnceAndNotInADryRun) {
    EXPECT_EQ(upgrade("?dry_run=true")->json()["dry_run"], true);
    EXPECT_EQ(desk.gateway.level(), 1U);
    EXPECT_EQ(upgrade()->json()["from_level"], 1);
    EXPECT_EQ(upgrade()->json()["from_level"], newest_level);
    EXPECT_EQ(desk.gateway.rises_begun, 1);
}

TEST_F(UpgradeOverHttp, NamesEachObstacle) {
    desk.gateway.views[2].newest_level = 1;
    desk.gateway.views[3].stands_still = true;
    desk.gateway.fills = false;
    desk.post("/v1/members", R"({"name":"n4","peer_address":"db4:1"})");
    EXPECT_THAT(obstacles(), ::testing::ElementsAre("old-program", "cannot-write", "not-in-touch",
                                                    "members-change"));
}

TEST_F(UpgradeOverHttp, CountsNoReportFromBeforeTheRequest) {
    const auto call = desk.post("/v1/upgrade");
    for (int looks = 0; looks < 1'000 && !call->answer; ++looks) {
        *desk.gateway.views[3].last_report += Ms(20);
        desk.pass(Ms(20));
    }
    EXPECT_EQ(call->json()["obstacles"][0]["member_id"], 3);
}

TEST_F(UpgradeOverHttp, SaysThatARiseGoesOnWhenItTakesTooLong) {
    desk.gateway.rises = false;
    desk.gateway.views[1].marked = desk.gateway.views[2].marked = newest_level;
    const auto call = upgrade();
    EXPECT_EQ(call->code(), "outcome-unknown");
    EXPECT_THAT(call->json()["detail"], ::testing::EndsWith("still waiting for: n3"));
}

TEST_F(UpgradeOverHttp, PromisesNoRiseBeforeADirectoryIsMarked) {
    desk.gateway.rises = false;
    EXPECT_THAT(upgrade()->json()["detail"], ::testing::HasSubstr("retry the request"));
    desk.gateway.views[2].marked = newest_level;
    EXPECT_THAT(upgrade()->json()["detail"], ::testing::HasSubstr("continues automatically"));
}

TEST_F(UpgradeOverHttp, SaysOfAnObstacleWhetherTheRiseHasBegun) {
    desk.gateway.views[3].last_report.reset();
    EXPECT_EQ(upgrade()->json()["has_begun"], false);
    desk.gateway.edit_status().wanted_level = newest_level;
    EXPECT_EQ(upgrade()->json()["has_begun"], true);
    desk.gateway.edit_status().wanted_level = 1;
    desk.gateway.views[2].marked = newest_level;
    const auto answer = upgrade()->json();
    EXPECT_EQ(answer["has_begun"], true);
    EXPECT_THAT(answer["detail"], ::testing::HasSubstr("n2 can no longer be rolled back"));
}

TEST_F(UpgradeOverHttp, ShowsNoMoreOfADelayThanIsLeftWhenDatesGoBack) {
    upgrade();
    const auto session = desk.post("/v1/sessions", R"({"lock_delay":"10s"})")->json()["id"];
    desk.put("/v1/locks/a", nlohmann::json{{"session", session}}.dump());
    desk.gateway.run(
        statemachine::ExpireSession{std::stoull(session.get<std::string>().substr(1)), 0});
    desk.gateway.now -= 3'600'000;
    desk.gateway.put("tick", "1");
    EXPECT_EQ(desk.get("/v1/locks/a")->json()["delay"]["remaining"], "10s");
}

TEST_F(UpgradeOverHttp, RecordsAChangedAddress) {
    const std::string body = R"({"peer_address":"db2:7500"})";
    upgrade();
    EXPECT_EQ(desk.put("/v1/members/2", body)->status(), 200U);
    EXPECT_EQ(desk.get("/v1/members/2")->json()["recorded_address"], "db2:7500");
    desk.gateway.views[2].member.peer_address = "old:1";  // It has not moved yet.
    EXPECT_EQ(desk.put("/v1/members/2", body)->json()["members"][1]["recorded_address"],
              "db2:7500");
    EXPECT_EQ(desk.put("/v1/members/3", body)->json()["reason"], "address-taken");
    EXPECT_EQ(desk.put("/v1/members/3", R"({"peer_address":"0.0.0.0:1"})")->status(), 400U);
}

TEST_F(UpgradeOverHttp, KeepsAnOldNewcomerOutFromTheMarkOn) {
    desk.gateway.edit_status().marked = newest_level;
    EXPECT_EQ(join({})->json()["reason"], "old-program");
    upgrade();
    EXPECT_EQ(join({})->json()["reason"], "old-program");
    for (const auto* levels : {"2", "0-2", "1-0", "1-100000"})
        EXPECT_EQ(join({{"gavel-levels", levels}})->code(), "bad-header") << levels;
    EXPECT_EQ(join({{"gavel-levels", "1-2"}})->json()["reason"], "old-program");
    EXPECT_EQ(join({{"gavel-levels", "2-99"}})->status(), 202U);
    EXPECT_EQ(join({{"gavel-levels", all_levels}})->json()["format_level"], newest_level);
}

TEST_F(UpgradeOverHttp, MakesIfMatchOfAQuotaOrASchemaPartOfItsCommand) {
    upgrade();
    for (const auto& [path, body] :
         {std::pair("/v1/quotas/a/", R"({"keys":1})"), std::pair("/v1/schemas/a/", "{}")}) {
        const testing::Desk::Headers once{{"if-match", "*"}, {"idempotency-key", path}};
        EXPECT_EQ(desk.put(path, body, once)->code(), "precondition-failed");
        desk.put(path, body);
        EXPECT_EQ(desk.put(path, body, once)->code(), "precondition-failed");
        EXPECT_EQ(desk.put(path, body, {{"if-match", "*"}})->status(), 200U);
    }
    desk.gateway.put("b/unfit", "1");
    EXPECT_EQ(desk.put("/v1/schemas/b/", "false", {{"if-match", "*"}})->status(), 412U);
    EXPECT_EQ(desk.put("/v1/schemas/b/?check=true", "{}", {{"if-match", "*"}})->status(), 412U);
}

TEST_F(UpgradeOverHttp, ProposesNoAddressThatNobodyAskedFor) {
    upgrade();
    desk.gateway.views[3].member.peer_address = "moved:1";
    desk.gateway.submissions.clear();
    EXPECT_EQ(desk.put("/v1/members/2", R"({"peer_address":"moved:1"})")->json()["reason"],
              "address-taken");
    EXPECT_EQ(
        desk.post("/v1/members", R"({"name":"n4","peer_address":"moved:1"})")->json()["reason"],
        "address-taken");
    EXPECT_TRUE(desk.gateway.submissions.empty());
}

TEST_F(UpgradeOverHttp, GivesNoNewcomerTheRecordOfAMemberThatIsRemovedMeanwhile) {
    upgrade();
    desk.post("/v1/members", R"({"name":"n4","peer_address":"db4:1"})");
    desk.gateway.views[4].member.peer_address = "moved:1";

    const auto call =
        add_behind(statemachine::RemoveMember{4}, R"({"name":"n4","peer_address":"moved:1"})");

    EXPECT_EQ(call->code(), "epoch-mismatch");
    EXPECT_EQ(desk.get("/v1/members/5")->status(), 404U);
}

TEST_F(UpgradeOverHttp, LetsANewcomerThatHasMovedAskAgainWhenTheMembersChanged) {
    upgrade();
    desk.post("/v1/members", R"({"name":"n4","peer_address":"old:1"})");
    desk.gateway.views[4].member.peer_address = "db4:1";

    const auto call =
        add_behind(statemachine::SetRole{3, statemachine::Role::learner},
                   R"({"name":"n4","peer_address":"db4:1","incarnation":"00000000000000ff"})");

    EXPECT_EQ(call->code(), "not-ready");
    EXPECT_EQ(join({{"gavel-levels", all_levels}})->json()["member_id"], 4);
}

TEST_F(UpgradeOverHttp, BlamesNoDirectoryForAnAddressThatIsRecordedMeanwhile) {
    upgrade();
    join({{"gavel-levels", all_levels}});

    const auto call =
        add_behind(statemachine::SetAddress{4, "new:1"}, R"({"name":"n4","peer_address":"db4:1"})");

    EXPECT_EQ(call->code(), "not-ready");
}

TEST_F(UpgradeOverHttp, AsksForNoRetryOfARefusalThatThePlanForesaw) {
    const auto add = [this](const std::string& name, const std::string& more = "") {
        return desk.post("/v1/members", R"({"role":"learner","name":")" + name +
                                            R"(","peer_address":")" + name + ":1\"" + more + "}");
    };
    add("a");
    for (const char* name : {"b", "a"}) add(name, R"(,"incarnation":"00000000000000aa")");

    EXPECT_EQ(add("b")->status(), 409U);
}

TEST_F(UpgradeOverHttp, RecordsAnAddressAgainThoughANewcomerHasTakenIt) {
    upgrade();
    desk.put("/v1/members/3", R"({"peer_address":"new:1"})");
    desk.gateway.views[3].member.peer_address = "old:1";
    ASSERT_EQ(desk.post("/v1/members", R"({"name":"n4","peer_address":"new:1"})")->status(), 202U);

    EXPECT_EQ(desk.put("/v1/members/3", R"({"peer_address":"new:1"})")->status(), 200U);
}

}  // namespace
}  // namespace gavel::api
