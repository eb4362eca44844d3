#include "daemon/node/guest_book.h"

#include <gmock/gmock.h>

namespace gavel::daemon {
namespace {

class Guests : public testing::Test {
protected:
    using Note = GuestBook::Note;
    using Told = std::vector<std::pair<int, Note>>;

    void arrive(std::uint16_t member) {
        book.await(member, {}, [this, member](Note note) { told.emplace_back(member, note); });
    }
    void start(std::uint16_t member) {
        book.on_noted(member);
        arrive(member);
    }

    int writes = 0;
    Told told;
    GuestBook book{[this] { ++writes; }};
};

TEST_F(Guests, AreNotLetInByAWriteThatBeganBeforeTheirNote) {
    start(1);
    start(2);
    start(3);
    EXPECT_EQ(writes, 1);

    book.on_written(true);
    EXPECT_EQ(told, (Told{{1, Note::durable}}));

    book.on_written(true);
    EXPECT_EQ(told, (Told{{1, Note::durable}, {2, Note::durable}, {3, Note::durable}}));
    EXPECT_EQ(writes, 2);
}

TEST_F(Guests, WaitForTheNoteOfTheirLatestStart) {
    start(1);
    start(1);

    book.on_written(true);

    EXPECT_FALSE(book.is_durable(1));
    EXPECT_EQ(told, Told{});
}

TEST_F(Guests, AreTurnedAwayWithoutRoomAndTryAgainThemselves) {
    start(1);

    book.on_written(false);
    EXPECT_FALSE(book.is_durable(1));
    EXPECT_EQ(writes, 1);

    arrive(1);
    EXPECT_EQ(writes, 2);
    book.on_written(true);
    EXPECT_EQ(told, (Told{{1, Note::without_room}, {1, Note::durable}}));
}

TEST_F(Guests, HearOnceOfALateWriteWhichStillCounts) {
    start(1);

    book.tick(GuestBook::Time(GuestBook::patience) - std::chrono::milliseconds(1));
    EXPECT_EQ(told, Told{});
    book.tick(GuestBook::Time(GuestBook::patience));
    book.on_written(true);

    EXPECT_EQ(told, (Told{{1, Note::late}}));
    EXPECT_TRUE(book.is_durable(1));
}

}  // namespace
}  // namespace gavel::daemon
