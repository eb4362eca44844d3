// These tests cover watches and lists next to a busy writer, and how a client checks that its
// member is current.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using testing::Desk;
using ::testing::HasSubstr;

constexpr statemachine::Limits short_histories{.history_changes = 4,
                                               .versions_per_key = 2,
                                               .retained_history_bytes = 8'000,
                                               .segment_bytes = 200};

void rewrite_often(Desk& desk, const std::string& key) {
    for (int i = 0; i < 100; ++i) desk.gateway.put(key, std::to_string(i));
    desk.take_mail();
}

TEST(WatchRetention, AQuietPrefixResumesAndTheBusyOneIsCompacted) {
    Desk desk({}, short_histories);
    desk.gateway.raise_level();
    const std::string since =
        "&since=" + desk.put("/v1/config/app/db", "old")->json()["revision"].dump();
    desk.gateway.put("app/db", "missed");
    rewrite_often(desk, "busy");

    EXPECT_EQ(desk.get("/v1/watch?prefix=app/&wait=0s" + since)->json()["events"].size(), 1U);
    EXPECT_THAT(desk.get("/v1/watch?key=app/db&locks=busy&members=true" + since)->stream,
                HasSubstr("missed"));
    EXPECT_EQ(desk.get("/v1/watch?prefix=app/&key=busy&wait=0s" + since)->code(), "compacted");

    const auto oldest = desk.get("/v1/watch?prefix=b&wait=0s" + since)->json()["oldest_revision"];
    const auto resumed = desk.get("/v1/watch?prefix=b&wait=0s&since=" + oldest.dump())->json();
    EXPECT_EQ(resumed["events"][0]["revision"], oldest.get<int>() + 1);
}

TEST(PagedList, CompletesAtItsRevisionWhileAKeyIsRewritten) {
    Desk desk({}, short_histories);
    for (const char* key : {"app/a", "app/b", "app/z"}) desk.gateway.put(key, "first");
    auto page = desk.get("/v1/config?prefix=app/&limit=1")->json();

    std::string target;
    for (const char* key : {"app/b", "app/z"}) {
        rewrite_often(desk, "app/z");
        desk.gateway.run(statemachine::DeleteKey{.key = "app/b"});
        target = "/v1/config?prefix=app/&limit=1&cursor=" + page["next_cursor"].get<std::string>();
        page = desk.get(target)->json();
        ASSERT_EQ(page["items"].size(), 1U) << page;
        EXPECT_EQ(page["items"][0]["key"], key);
        EXPECT_EQ(page["items"][0]["value"], "first");
    }
    EXPECT_FALSE(page.contains("next_cursor"));
    EXPECT_EQ(desk.get(target)->json(), page) << "the last page can be requested again";
}

TEST(LongPoll, SaysWhenItsResponseIsNotCurrent) {
    Desk desk;
    for (int i = 0; i < 1'100; ++i) desk.gateway.put("k", "v");
    const std::string target = "/v1/watch?key=k&wait=0s&consistency=linearizable&since=";

    const auto first = desk.get(target + "0")->json();
    const auto second = desk.get(target + first["position"].get<std::string>())->json();

    EXPECT_EQ(first["more"], true);
    EXPECT_EQ(second["since"], 1'100);
    EXPECT_FALSE(second.contains("more"));
}

TEST(LongPoll, ThatIsLinearizableFailsInsteadOfReportingNoChanges) {
    Desk desk;
    desk.gateway.failure = core::Failure{core::Failure::Kind::timed_out};

    EXPECT_EQ(desk.get("/v1/watch?key=k&wait=1s&since=0")->status(), 200U);
    EXPECT_EQ(desk.get("/v1/watch?key=k&wait=1s&since=0&consistency=linearizable")->status(), 504U);
}

TEST(WatchStream, SendsBookmarksAtTheRequestedHeartbeat) {
    Desk desk;
    const auto usual = desk.get("/v1/watch?key=k");
    const auto frequent = desk.get("/v1/watch?key=k&heartbeat=1s");
    usual->stream.clear();
    frequent->stream.clear();

    desk.hub.tick(std::chrono::steady_clock::now() + std::chrono::seconds(1));

    EXPECT_EQ(usual->stream, "");
    EXPECT_THAT(frequent->stream, HasSubstr("event: bookmark"));
    for (const char* invalid : {"heartbeat=10ms", "heartbeat=1s&wait=1s"})
        EXPECT_EQ(desk.get(std::string("/v1/watch?key=k&") + invalid)->status(), 400U) << invalid;
}

TEST(WatchStream, ThatIsLinearizableIsConfirmedAfterTheChangesOnlyWhileThereIsAQuorum) {
    Desk desk;
    desk.gateway.put("k", "old");
    const auto usual = desk.get("/v1/watch?key=k");
    const auto stream = desk.get("/v1/watch?key=k&since=0&consistency=linearizable");
    EXPECT_THAT(stream->stream, ::testing::ContainsRegex("old.*\"confirmed_ms\":0}"));

    stream->stream.clear();
    desk.gateway.put("k", "new");
    desk.pass(StreamConfirmer::interval);
    EXPECT_THAT(stream->stream, ::testing::ContainsRegex("new.*\"revision\":2,\"confirmed_ms\""));

    stream->stream.clear();
    desk.gateway.failure = core::Failure{core::Failure::Kind::timed_out};
    desk.pass(StreamConfirmer::interval);
    EXPECT_EQ(stream->stream, "");

    desk.gateway.failure.reset();
    desk.pass(StreamConfirmer::interval);
    EXPECT_THAT(stream->stream, HasSubstr("confirmed_ms"));
    EXPECT_THAT(usual->stream, ::testing::Not(HasSubstr("confirmed_ms")));
}

TEST(WatchStream, ThatIsStillCatchingUpIsConfirmedOnlyAfterItsLastChange) {
    Desk desk;
    for (int i = 0; i < 40; ++i) desk.gateway.put("k", std::string(50'000, 'v'));
    const auto stream = desk.get("/v1/watch?key=k&since=0&consistency=linearizable");
    desk.pass(StreamConfirmer::interval);
    ASSERT_THAT(stream->stream, ::testing::Not(HasSubstr("confirmed_ms")));

    for (int i = 0; i < 100 && !stream->stream.contains("confirmed_ms"); ++i) {
        stream->events.on_drained();
        desk.take_mail();
    }

    ASSERT_TRUE(stream->stream.contains("confirmed_ms"));
    EXPECT_LT(stream->stream.find(R"("revision":40,"key")"), stream->stream.find("confirmed_ms"));
}

TEST(WatchStream, WithALongFilterIsRefusedWhileSuchFiltersTakeTooMuchMemory) {
    Desk desk;
    nlohmann::json filter;
    for (int i = 0; i < 100; ++i)
        filter["keys"].push_back(std::to_string(i) + std::string(400, 'k'));
    const auto stream = desk.post("/v1/watch", filter.dump());
    EXPECT_GT(desk.hub.filter_budget().held(), 40'000U);
    const auto others = desk.hub.filter_budget().take(64U << 20U);

    EXPECT_EQ(desk.post("/v1/watch", filter.dump())->code(), "overloaded");
    EXPECT_EQ(desk.post("/v1/watch", R"({"keys":["k"]})")->status(), 200U);
}

TEST(WatchStream, TakesMoreNamesInABodyThanInAQuery) {
    Desk desk;
    nlohmann::json filter{{"keys", {"k"}}};
    for (int i = 0; i < 10'000; ++i) filter["prefixes"].push_back(std::to_string(i) + '/');
    const auto stream = desk.post("/v1/watch", filter.dump());
    for (const char* key : {"9999/a", "k", "other"}) desk.gateway.put(key, "v");
    desk.take_mail();

    EXPECT_THAT(stream->stream, ::testing::ContainsRegex("9999/a.*\"key\":\"k\""));
    EXPECT_THAT(stream->stream, ::testing::Not(HasSubstr("other")));
    filter["prefixes"].push_back("more/");
    for (const std::string& body :
         {filter.dump(), std::string("{}"), std::string(R"({"keys":[""]})")})
        EXPECT_EQ(desk.post("/v1/watch", body)->status(), 400U);
}

}  // namespace
}  // namespace gavel::api
