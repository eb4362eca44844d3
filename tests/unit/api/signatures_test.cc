#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using testing::Desk;

const Desk::Headers by_ann{{"gavel-author", "ann"}, {"gavel-reason", "why"}};

json latest_events(Desk& desk, const Desk::Headers& who = {}) {
    return desk.get("/v1/changes", who)->json().at("events");
}

TEST(Signatures, StandOnDeletionsAndChangesOfMembersFromLevelFourOn) {
    for (const bool has_risen : {false, true}) {
        Desk desk;
        if (has_risen) desk.gateway.raise_level();
        desk.put("/v1/config/a/b", "1", by_ann);
        desk.remove("/v1/config/a?recursive", by_ann);
        ASSERT_EQ(desk.remove("/v1/members/2?force", by_ann)->status(), 200U);

        const json events = latest_events(desk);

        ASSERT_EQ(events.size(), 3U);
        EXPECT_EQ(events[0].at("event"), "member");
        for (const json& event : events) {
            const bool is_signed = has_risen || event.at("event") == "put";
            EXPECT_EQ(event.value("author", "") + event.value("reason", ""),
                      is_signed ? "annwhy" : "");
            EXPECT_TRUE(event.contains("time") && !event.contains("value")) << event;
        }
    }
}

TEST(Signatures, RefuseNoChangeOfMembersWhenTheyAreUnfit) {
    Desk desk;
    desk.gateway.raise_level();

    EXPECT_EQ(desk.remove("/v1/members/2?force", {{"gavel-reason", "\xff"}})->status(), 200U);
}

TEST(LastRelease, KeepsTheNameOfASessionThatHasEndedFromLevelFourOn) {
    for (const bool has_risen : {false, true}) {
        Desk desk;
        if (has_risen) desk.gateway.raise_level();
        const auto session = desk.gateway.open_session("build-7");
        desk.gateway.run(statemachine::AcquireLock{.name = "a", .session = session});
        desk.gateway.run(statemachine::EndSession{session});

        EXPECT_EQ(desk.get("/v1/locks/a")->json().at("last_release").value("session_name", ""),
                  has_risen ? "build-7" : "");
    }
}

TEST(RecentChanges, AreThoseThatMayBeReadAndNoRoutineOfLocks) {
    Desk desk;
    desk.gateway.put("app/a", "v");
    desk.put("/v1/locks/a?ttl=9s");
    desk.remove("/v1/locks/a?force=true&ask_first=false&reason=hangs");
    for (int i = 0; i < 600; ++i) desk.put("/v1/locks/" + std::to_string(i) + "?ttl=9s");
    desk.gateway.put("secret", "v");
    desk.change_access(statemachine::EnableAccess{});
    const auto app =
        desk.enrol("app", {.rules = {{statemachine::Realm::config, "app/",
                                      statemachine::verb::read | statemachine::verb::history}}});

    const json all = latest_events(desk);

    ASSERT_EQ(all.size(), 3U);
    EXPECT_EQ(all[1].at("change"), "broken");
    EXPECT_EQ(latest_events(desk, {app}), json::array({all[2]}));
    EXPECT_EQ(desk.get("/v1/changes?limit=1")->json().at("events"), json::array({all[0]}));
}

TEST(RollBackIfAsAt, IsRefusedAfterAnyLastingChangeSinceTheDryRun) {
    using Act = std::function<void(Desk&)>;
    const std::vector<std::pair<Act, unsigned>> cases{
        {[](Desk& desk) { desk.put("/v1/config/a/changed", "3"); }, 412},
        {[](Desk& desk) { desk.put("/v1/config/a/new", "1"); }, 412},
        {[](Desk& desk) { desk.remove("/v1/config/a/changed"); }, 412},
        {[](Desk& desk) { desk.put("/v1/config/b", "1"); }, 200},
        {[](Desk& desk) {
             desk.put("/v1/config/a/alive?session=s" + std::to_string(desk.gateway.open_session()),
                      "1");
         },
         200}};
    for (const auto& [meanwhile, status] : cases) {
        Desk desk;
        desk.gateway.raise_level();
        json body{{"prefix", "a/"}, {"to_revision", desk.gateway.put("a/changed", "1")}};
        desk.gateway.put("a/changed", "2");
        body["if_as_at"] = desk.post("/v1/rollback?dry_run", body.dump())->json().at("revision");
        meanwhile(desk);

        EXPECT_EQ(desk.post("/v1/rollback?dry_run", body.dump())->status(), status);
        EXPECT_EQ(desk.post("/v1/rollback", body.dump())->status(), status);
        EXPECT_EQ(desk.get("/v1/config/a/changed")->answer.value().content() == "1", status == 200);
    }
}

TEST(RollBackIfAsAt, TakesNothingForGrantedThatIsForgotten) {
    Desk desk({}, {.versions_per_key = 2});
    desk.gateway.raise_level();
    const auto to = desk.gateway.put("a/x", "1");
    const json body{
        {"prefix", "a/"}, {"to_revision", to}, {"if_as_at", desk.gateway.put("a/k", "1")}};
    const std::string ephemeral =
        "/v1/config/a/k?session=s" + std::to_string(desk.gateway.open_session());
    for (int i = 0; i < 5; ++i) desk.put(ephemeral, "2", {{"if-match", "*"}});

    EXPECT_EQ(desk.post("/v1/rollback", body.dump())->code(), "compacted");
}

TEST(RollBackIfAsAt, NeedsHistoryByTheLevelOfTheStateThatAnswersADryRun) {
    namespace verb = statemachine::verb;
    Desk desk({}, {.history_changes = 2});
    desk.gateway.run(statemachine::RaiseLevel{statemachine::tenant_level, 1});
    desk.change_access(statemachine::EnableAccess{});
    const auto app =
        desk.enrol("app", {.rules = {{statemachine::Realm::config, "", verb::read | verb::write}}});
    const auto old = desk.gateway.put("k", "1");
    for (int i = 0; i < 5; ++i) desk.gateway.put("k", "2");
    json body{{"key", "k"}, {"to_revision", desk.gateway.put("k", "3")}};
    desk.gateway.lag_at_level(statemachine::files_level - 1);

    EXPECT_EQ(desk.post("/v1/rollback?dry_run", body.dump(), {app})->status(), 200U);
    body["if_as_at"] = old;
    EXPECT_EQ(desk.post("/v1/rollback?dry_run", body.dump(), {app})->status(), 403U);
}

TEST(RollBackIfAsAt, KeepsItsRefusalUnderAnIdempotencyKey) {
    Desk desk;
    const auto first = desk.gateway.put("a/x", "1");
    const std::string body = json{{"prefix", "a/"}, {"to_revision", 0}, {"if_as_at", first}}.dump();
    desk.gateway.put("a/new", "1");
    const Desk::Headers key{{"idempotency-key", "k"}};
    EXPECT_EQ(desk.post("/v1/rollback", body, key)->status(), 412U);

    desk.remove("/v1/config/a/new");

    EXPECT_EQ(desk.post("/v1/rollback", body, key)->status(), 412U);
}

}  // namespace
}  // namespace gavel::api
