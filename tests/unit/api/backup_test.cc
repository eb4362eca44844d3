#include <gtest/gtest.h>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using testing::Desk;

const std::string first_chunk = "00000003\r\none\r\n";

TEST(BackupResource, SendsAPieceWhenTheOneBeforeHasLeft) {
    Desk desk;
    const auto written = desk.gateway.put("a", "v");

    const auto call = desk.get("/v1/backup");

    EXPECT_EQ(call->status(), 200U);
    EXPECT_EQ(call->field("Content-Type"), "application/vnd.gavel.backup");
    EXPECT_EQ(call->field("Transfer-Encoding"), "chunked");
    EXPECT_EQ(call->stream, first_chunk) << "no more until it has been taken";
    EXPECT_EQ(desk.gateway.pieces_read, 1);
    ASSERT_EQ(desk.gateway.backups_asked.size(), 1U);
    EXPECT_EQ(desk.gateway.backups_asked[0], written) << "what was acknowledged is in it";

    call->events.on_drained();
    desk.take_mail();
    EXPECT_EQ(call->stream, first_chunk + "00000003\r\ntwo\r\n");
    EXPECT_FALSE(call->ended);
    call->events.on_drained();
    desk.take_mail();
    EXPECT_TRUE(call->stream.ends_with("two\r\n00000005\r\nthree\r\n0\r\n\r\n"));
    EXPECT_FALSE(call->ended) << "the last piece has as much time as the others";
    call->events.on_drained();
    EXPECT_TRUE(call->ended);
    EXPECT_EQ(desk.gateway.backups_open, 0) << "it is closed at its end";
}

TEST(BackupResource, HasABoundedNumberUnderWay) {
    Desk desk;
    const auto one = desk.get("/v1/backup");
    const auto two = desk.get("/v1/backup");

    const auto three = desk.get("/v1/backup");
    EXPECT_EQ(three->status(), 503U);
    EXPECT_EQ(three->code(), "overloaded");

    one->events.on_gone();
    EXPECT_EQ(desk.gateway.backups_open, 1);
    EXPECT_EQ(desk.get("/v1/backup")->status(), 200U);
    EXPECT_EQ(two->stream, first_chunk);
}

TEST(BackupResource, EndsEarlyWhenItCannotGoOn) {
    Desk desk;
    desk.gateway.backup_pieces = {"one", ""};
    const auto unreadable = desk.get("/v1/backup");
    unreadable->events.on_drained();
    desk.take_mail();
    EXPECT_TRUE(unreadable->ended);
    EXPECT_EQ(unreadable->stream, first_chunk) << "the final chunk is missing";

    desk.gateway.backup_pieces = {"one", "two", "three"};
    const auto slow = desk.get("/v1/backup");
    desk.pass(std::chrono::minutes(9));
    slow->events.on_drained();
    desk.pass(std::chrono::minutes(10) - std::chrono::milliseconds(1));
    EXPECT_FALSE(slow->ended);
    desk.pass(std::chrono::milliseconds(1));
    EXPECT_TRUE(slow->ended) << "it holds pages of the state";
    EXPECT_EQ(desk.gateway.backups_open, 0);
}

TEST(BackupResource, IsRefusedWhenItsFirstPieceCannotBeRead) {
    Desk desk;
    desk.gateway.backup_pieces = {""};

    EXPECT_EQ(desk.get("/v1/backup")->status(), 503U);

    EXPECT_EQ(desk.gateway.backups_open, 0);
}

TEST(BackupResource, NeedsNoLeaderWhenItMayBeStale) {
    Desk desk;
    EXPECT_EQ(desk.get("/v1/backup?consistency=stale")->status(), 200U);
    EXPECT_TRUE(desk.gateway.reads.empty());
    EXPECT_EQ(desk.gateway.backups_asked.at(0), 0U);

    desk.gateway.failure = core::Failure{core::Failure::Kind::no_leader};
    const auto call = desk.get("/v1/backup");
    EXPECT_EQ(call->status(), 503U);
    EXPECT_EQ(call->code(), "no-leader");
}

TEST(BackupResource, HasAHeadOfItsOwn) {
    Desk desk;
    const auto call = desk.ask(Method::head, "/v1/backup");
    EXPECT_EQ(call->status(), 200U);
    EXPECT_FALSE(call->streaming);
    EXPECT_TRUE(desk.gateway.backups_asked.empty());
}

TEST(BackupResource, HasAHeadThatNeedsALeaderWhereTheBackupDoes) {
    Desk desk;
    desk.gateway.failure = core::Failure{core::Failure::Kind::no_leader};

    EXPECT_EQ(desk.ask(Method::head, "/v1/backup")->status(), 503U);
    EXPECT_EQ(desk.ask(Method::head, "/v1/backup?consistency=stale")->status(), 200U);
    EXPECT_TRUE(desk.gateway.backups_asked.empty());
}

}  // namespace
}  // namespace gavel::api
