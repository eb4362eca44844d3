// What a watcher that reads the history may cost, and that a quiet one keeps its place in it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "api/watch/watch_stream.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using testing::Desk;
using ::testing::HasSubstr;

TEST(HistoryPiece, EndsWithTheRevisionThatReachesItsBytes) {
    statemachine::Machine state{{}, 8, {{.id = 1}}};
    const statemachine::PutKey put{.key = "k", .value = Bytes(std::string(100'000, 'v'))};
    for (int i = 0; i < 20; ++i) state.apply(state.applied() + 1, {.command = put});

    const auto piece = HistoryPiece::read(state, 2, 250'000);

    EXPECT_EQ(piece.changes.size(), 3U);
    EXPECT_EQ(piece.through, 5U);
    EXPECT_FALSE(piece.is_last);
    EXPECT_TRUE(HistoryPiece::read(state, 17, 250'000).is_last);
}

TEST(HistoryPiece, EndsWithTheRevisionThatReachesItsEvents) {
    statemachine::Machine state{{}, 8, {{.id = 1}}};
    statemachine::Transact many;
    for (int i = 0; i < 128; ++i)
        many.then.emplace_back(statemachine::PutOperation{.key = std::to_string(i)});
    for (int i = 0; i < 100; ++i) state.apply(state.applied() + 1, {.command = many});

    const auto piece = HistoryPiece::read(state, 0, SIZE_MAX);

    EXPECT_EQ(piece.through, 16U);
    EXPECT_FALSE(piece.is_last);
}

TEST(HistoryPiece, IsFollowedByOthersUntilAStreamHasEverything) {
    Desk desk;
    for (int i = 0; i < 30; ++i) desk.gateway.put("loud", std::string(100'000, 'v'));
    desk.gateway.put("quiet", "at last");

    const auto call = desk.get("/v1/watch?key=zero&key=quiet&prefix=a/b&prefix=a&since=0");
    desk.take_mail();

    EXPECT_THAT(call->stream, HasSubstr("at last"));
}

TEST(HistoryPiece, WithALargeRevisionWaitsForItsTurnAndMissesNothingMeanwhile) {
    Desk desk;
    for (int i = 0; i < 300; ++i) desk.gateway.put("a/" + std::to_string(i), "v");
    desk.gateway.run(statemachine::DeletePrefix{.key = "a"});
    desk.take_mail();

    const auto stream = desk.send(Method::get, "/v1/watch?prefix=&since=300");
    const auto poll = desk.send(Method::get, "/v1/watch?key=later&since=300&wait=10s");
    desk.gateway.put("later", "v");
    ASSERT_TRUE(desk.take_one());
    EXPECT_TRUE(stream->streaming);
    EXPECT_EQ(stream->stream, "");
    desk.take_mail();

    EXPECT_THAT(stream->stream, ::testing::ContainsRegex("id: 301.*later.*id: 302"));
    EXPECT_EQ(poll->json()["events"][0]["key"], "later");
}

TEST(QuietWatcher, ThatResumesFarBehindIsToldItsPositionOnceItHasCaughtUp) {
    Desk desk({}, {.history_changes = 10});
    for (int i = 0; i < 30; ++i) desk.gateway.put("loud", "v");

    EXPECT_THAT(desk.get("/v1/watch?key=quiet&since=21")->stream, HasSubstr("id: 30."));
    EXPECT_EQ(desk.get("/v1/watch?key=quiet&since=29")->stream, "");
}

TEST(QuietWatcher, AgesByAllThatTheHistoryCounts) {
    Desk desk;
    const auto call = desk.get("/v1/watch?key=quiet");
    call->stream.clear();

    statemachine::Transact many{.author = std::string(256, 'a'), .reason = std::string(256, 'r')};
    for (int i = 0; i < 128; ++i)
        many.then.emplace_back(statemachine::PutOperation{.key = std::to_string(i)});
    for (int i = 0; i < 60; ++i) desk.gateway.run(many);
    desk.take_mail();

    EXPECT_THAT(call->stream, HasSubstr("event: bookmark"));
}

}  // namespace
}  // namespace gavel::api
