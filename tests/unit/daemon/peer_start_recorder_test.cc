#include "daemon/node/peer_start_recorder.h"

#include <gmock/gmock.h>

namespace gavel::daemon {
namespace {

class Guests : public testing::Test {
protected:
    using Word = GuestBook::Word;
    static constexpr proto::Acquaintance start{.incarnation = 5, .boot = 2, .run = 7};

    void arrive(std::uint16_t member) {
        book.await(member, start, {}, [this](Word word) { told.push_back(word); });
    }

    std::vector<int> written;
    std::vector<Word> told;
    GuestBook book{[this](std::uint16_t member, const auto&) { written.push_back(member); }};
};

TEST_F(Guests, AreWrittenOneAtATime) {
    arrive(1);
    arrive(2);
    EXPECT_FALSE(book.has(1, start));

    book.on_written(true);

    EXPECT_EQ(written, std::vector{1});
    EXPECT_EQ(told, std::vector(2, Word::look_again));
    EXPECT_TRUE(book.has(1, start));
    EXPECT_FALSE(book.has(2, start));
}

TEST_F(Guests, AreKnownByTheirStartAlone) {
    arrive(1);
    book.on_written(true);

    EXPECT_TRUE(book.has(1, {.incarnation = 5, .boot = 2, .run = 7, .writes = 9}));
    EXPECT_FALSE(book.has(1, {.incarnation = 6, .boot = 2, .run = 7}));
    EXPECT_FALSE(book.has(1, {.incarnation = 5, .boot = 3, .run = 7}));
    EXPECT_FALSE(book.has(1, {.incarnation = 5, .boot = 2, .run = 8}));
}

TEST_F(Guests, GainNothingFromAWriteThatAnotherNoteMayReplace) {
    arrive(1);

    book.forget(1);
    book.on_written(true);

    EXPECT_FALSE(book.has(1, start));
}

TEST_F(Guests, AreTurnedAwayWithoutRoom) {
    arrive(1);

    book.on_written(false);

    EXPECT_EQ(told, std::vector{Word::no_room});
    EXPECT_FALSE(book.has(1, start) || book.is_writing());
}

TEST_F(Guests, HearOnceOfALateWriteWhichStillCounts) {
    const GuestBook::Time late(GuestBook::patience);
    arrive(1);

    book.tick(late - std::chrono::milliseconds(1));
    EXPECT_TRUE(told.empty());
    book.tick(late);
    EXPECT_TRUE(book.is_writing_since({}));
    book.on_written(true);

    EXPECT_EQ(told, std::vector{Word::too_late});
    EXPECT_TRUE(book.has(1, start));
    EXPECT_FALSE(book.is_writing_since({}));
}

}  // namespace
}  // namespace gavel::daemon
