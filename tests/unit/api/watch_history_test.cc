// These tests bound the cost of reading the history, and check that an idle watch keeps its
// position.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "api/watch/history_piece.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using testing::Desk;
using ::testing::HasSubstr;

TEST(HistoryPiece, EndsWithTheRevisionThatReachesItsBytes) {
    statemachine::Machine state{{}, 8, {{.id = 1}}};
    const statemachine::PutKey put{.key = "k", .value = Bytes(std::string(100'000, 'v'))};
    for (int i = 0; i < 20; ++i) state.apply(state.slot().next(), {.command = put});

    const auto piece = HistoryPiece::read(state, {.prefixes = {""}}, 2, 250'000);

    EXPECT_EQ(piece.changes.size(), 3U);
    EXPECT_EQ(piece.through, 5U);
    EXPECT_FALSE(piece.is_last);
    EXPECT_TRUE(HistoryPiece::read(state, {.prefixes = {""}}, 17, 250'000).is_last);
}

TEST(HistoryPiece, EndsWithTheRevisionThatReachesItsEvents) {
    statemachine::Machine state{{}, 8, {{.id = 1}}};
    statemachine::Transact many;
    for (int i = 0; i < 128; ++i)
        many.then.emplace_back(statemachine::PutOperation{.key = std::to_string(i)});
    for (int i = 0; i < 100; ++i) state.apply(state.slot().next(), {.command = many});

    const auto piece = HistoryPiece::read(state, {.prefixes = {""}}, 0, SIZE_MAX);

    EXPECT_EQ(piece.through, 8U);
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

TEST(HistoryPiece, WithALargeRevisionIsQueuedAndMissesNothingMeanwhile) {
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

TEST(HistoryPiece, WithALargeValueIsQueued) {
    Desk desk;
    desk.gateway.put("k", std::string(100'000, 'v'));

    const auto stream = desk.send(Method::get, "/v1/watch?key=k&since=0");
    ASSERT_TRUE(desk.take_one());
    EXPECT_TRUE(stream->streaming);
    EXPECT_EQ(stream->stream, "");
    desk.take_mail();

    EXPECT_THAT(stream->stream, HasSubstr("id: 1."));
}

TEST(WatchBatch, IsDeliveredAtOnceToAllFiltersWithTheSameSelection) {
    Desk desk;
    for (int i = 0; i < 1'000; ++i) desk.gateway.put("a/" + std::to_string(i), "v");
    std::vector<std::shared_ptr<testing::FakeCall>> streams(1'200);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        streams[i] = desk.get("/v1/watch?prefix=a/&key=own/" + std::to_string(i));
        streams[i]->takes = i + 1 == streams.size();
    }

    desk.gateway.run(statemachine::DeletePrefix{.key = "a"});
    ASSERT_TRUE(desk.take_one());

    EXPECT_THAT(streams.back()->stream, HasSubstr("id: 1001."));
}

TEST(WatchBatch, SkipsFiltersWithDistinctLargeSelectionsWhichThenReadTheHistory) {
    constexpr int filters = 50;
    constexpr int keys = 1'000;
    Desk desk;
    for (int i = 0; i < keys; ++i) desk.gateway.put("a/all/" + std::to_string(i), "v");
    for (int i = 0; i <= filters; ++i) desk.gateway.put("a/own/" + std::to_string(i), "v");
    const auto target = [](int i) {
        return "/v1/watch?prefix=a/all/&key=a/own/" + std::to_string(i);
    };
    std::vector<std::shared_ptr<testing::FakeCall>> streams(filters);
    for (std::size_t i = 0; i < streams.size(); ++i)
        streams[i] = desk.get(target(static_cast<int>(i)));
    const auto poll = desk.get(target(filters) + "&wait=10s");
    const auto small = desk.get("/v1/watch?key=a/all/999");
    const auto before = desk.gateway.applied();
    const auto& last = streams.back();
    last->stream.clear();
    for (const auto& other : streams) other->takes = other == last;

    desk.gateway.run(statemachine::DeletePrefix{.key = "a"});
    ASSERT_TRUE(desk.take_one());

    EXPECT_EQ(last->stream, "");
    EXPECT_THAT(small->stream, HasSubstr("event: delete"));
    EXPECT_EQ(poll->json()["since"], before);
    for (const auto& other : streams) {
        if (other != last && !other->ended) other->events.on_gone();
    }
    desk.gateway.put("a/all/later", "v");
    desk.take_mail();
    last->events.on_drained();
    desk.take_mail();
    EXPECT_EQ(std::ranges::count(last->stream, '{'), keys + 2);
    EXPECT_THAT(last->stream, ::testing::EndsWith(std::to_string(before + 2) + ".c1a2b3c4\n\n"));
}

TEST(WatchNames, AreBoundedForLargeFiltersThatDiffer) {
    constexpr std::size_t names = 128;
    Desk desk;
    std::string shared = "/v1/watch?";
    for (std::size_t i = 1; i < names; ++i) shared += "key=" + std::to_string(i) + "&";
    const auto watch = [&](std::size_t own) {
        return desk.get(shared + "key=o" + std::to_string(own));
    };
    const auto first = watch(0);
    for (std::size_t own = 1; own < WatchHub::names_max / names; ++own)
        ASSERT_TRUE(watch(own)->streaming);

    EXPECT_EQ(watch(9'999)->code(), "overloaded");
    EXPECT_EQ(desk.get(shared + "key=other&wait=1s")->code(), "overloaded");
    EXPECT_TRUE(watch(1)->streaming);
    EXPECT_EQ(desk.get(shared + "key=other", {{"last-event-id", "0.c1a2b3c4"}})->stream,
              "retry: 1000\n\n");
    const auto few = desk.get("/v1/watch?key=few");
    ASSERT_TRUE(few->streaming);
    few->events.on_gone();  // Its name counts against the limit, too.
    first->events.on_gone();
    EXPECT_TRUE(watch(9'999)->streaming);
}

TEST(QuietWatcher, ThatResumesFarBehindReceivesItsPositionOnceItHasCaughtUp) {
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
