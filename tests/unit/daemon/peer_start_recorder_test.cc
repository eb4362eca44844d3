#include "daemon/node/peer_admission.h"

#include <gmock/gmock.h>

namespace gavel::daemon {
namespace {

class PeerStarts : public testing::Test {
protected:
    using Outcome = PeerStartRecorder::Outcome;
    static constexpr proto::Acquaintance start{.incarnation = 5, .boot = 2, .run = 7};

    void arrive(std::uint16_t member) {
        recorder.record(member, start, {},
                        [this](Outcome outcome) { outcomes.push_back(outcome); });
    }

    std::vector<int> written;
    std::vector<Outcome> outcomes;
    PeerStartRecorder recorder{
        [this](std::uint16_t member, const auto&) { written.push_back(member); }};
};

TEST_F(PeerStarts, AreWrittenOneAtATime) {
    arrive(1);
    arrive(2);
    EXPECT_FALSE(recorder.is_recorded(1, start));

    recorder.on_written(true);

    EXPECT_EQ(written, std::vector{1});
    EXPECT_EQ(outcomes, std::vector(2, Outcome::written));
    EXPECT_TRUE(recorder.is_recorded(1, start));
    EXPECT_FALSE(recorder.is_recorded(2, start));
}

TEST_F(PeerStarts, AreKnownByTheirStartAlone) {
    arrive(1);
    recorder.on_written(true);

    EXPECT_TRUE(recorder.is_recorded(1, {.incarnation = 5, .boot = 2, .run = 7, .writes = 9}));
    EXPECT_FALSE(recorder.is_recorded(1, {.incarnation = 6, .boot = 2, .run = 7}));
    EXPECT_FALSE(recorder.is_recorded(1, {.incarnation = 5, .boot = 3, .run = 7}));
    EXPECT_FALSE(recorder.is_recorded(1, {.incarnation = 5, .boot = 2, .run = 8}));
}

TEST_F(PeerStarts, GainNothingFromAWriteThatAnotherRecordMayReplace) {
    arrive(1);

    recorder.forget(1);
    recorder.on_written(true);

    EXPECT_FALSE(recorder.is_recorded(1, start));
}

TEST_F(PeerStarts, AreRejectedWithoutDiskSpace) {
    arrive(1);

    recorder.on_written(false);

    EXPECT_EQ(outcomes, std::vector{Outcome::no_space});
    EXPECT_FALSE(recorder.is_recorded(1, start) || recorder.is_writing());
}

TEST_F(PeerStarts, TimeOutOnceWhileALateWriteStillCounts) {
    const PeerStartRecorder::Time late(PeerStartRecorder::wait_max);
    arrive(1);

    recorder.tick(late - std::chrono::milliseconds(1));
    EXPECT_TRUE(outcomes.empty());
    recorder.tick(late);
    EXPECT_TRUE(recorder.is_writing_since({}));
    recorder.on_written(true);

    EXPECT_EQ(outcomes, std::vector{Outcome::timed_out});
    EXPECT_TRUE(recorder.is_recorded(1, start));
    EXPECT_FALSE(recorder.is_writing_since({}));
}

}  // namespace
}  // namespace gavel::daemon
