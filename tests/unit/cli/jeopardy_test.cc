#include "cli/lock/jeopardy.h"

#include <gmock/gmock.h>

namespace gavel::cli {
namespace {

using std::chrono::milliseconds;
using testing::EndsWith;
using testing::Eq;
using testing::Optional;

constexpr BootClock::time_point jeopardy_start{std::chrono::hours{5}};
constexpr auto never_kept = BootClock::time_point::max();

constexpr BootClock::time_point after_start(int ms) { return jeopardy_start + milliseconds{ms}; }
Lease confirmed_at(int ms) { return {.ttl = milliseconds{10'000}, .confirmed = after_start(ms)}; }

const Lease endangered_lease = confirmed_at(0);

Jeopardy jeopardy(OnLost on_lost = OnLost::term) { return {"deploy", "s7", on_lost}; }

TEST(Jeopardy, BeginsAtHalfOfTheTtlAndSaysWhatWillComeOfIt) {
    Jeopardy of_lock = jeopardy();

    EXPECT_EQ(of_lock.look(endangered_lease, "", after_start(4999)), std::nullopt);
    EXPECT_EQ(of_lock.next_look(endangered_lease), after_start(5000));
    EXPECT_THAT(of_lock.look(endangered_lease, "", after_start(5000)),
                Optional(Eq("deploy is at risk: no keep-alive for session s7 has been confirmed "
                            "for 5.0s; in 2.5s the lock will be considered lost and the command "
                            "will be sent SIGTERM, then SIGKILL 1.5s later")));
}

TEST(Jeopardy, IsToldOnce) {
    Jeopardy of_lock = jeopardy();
    of_lock.look(endangered_lease, "", after_start(5000));

    EXPECT_EQ(of_lock.next_look(endangered_lease), never_kept);
    EXPECT_EQ(of_lock.look(endangered_lease, "refused", after_start(5001)), std::nullopt);
    EXPECT_EQ(of_lock.look(endangered_lease, "refused", after_start(7400)), std::nullopt);
}

TEST(Jeopardy, IsOverWithTheNextConfirmationAndMayBeginAnew) {
    Jeopardy of_lock = jeopardy();
    of_lock.look(endangered_lease, "", after_start(5000));
    const Lease renewed = confirmed_at(6000);

    EXPECT_THAT(
        of_lock.look(renewed, "", after_start(6100)),
        Optional(Eq("deploy is no longer at risk: a keep-alive for session s7 was confirmed")));
    EXPECT_EQ(of_lock.look(renewed, "", after_start(6200)), std::nullopt);
    EXPECT_EQ(of_lock.next_look(renewed), after_start(11'000));
    EXPECT_NE(of_lock.look(renewed, "", after_start(11'000)), std::nullopt);
}

// What counts is when it was sent: one whose answer took long may leave the lock where it was.
TEST(Jeopardy, GoesOnAfterAConfirmationThatCameTooLate) {
    Jeopardy of_lock = jeopardy();
    of_lock.look(endangered_lease, "", after_start(5000));

    EXPECT_EQ(of_lock.look(confirmed_at(1000), "", after_start(6000)), std::nullopt);
    EXPECT_NE(of_lock.look(confirmed_at(1001), "", after_start(6000)), std::nullopt);
}

TEST(Jeopardy, PromisesNoMoreTimeThanThereIsWhenItIsNoticedLate) {
    EXPECT_THAT(jeopardy().look(endangered_lease, "", after_start(7199)),
                Optional(testing::HasSubstr("for 7.1s; in 0.3s the lock will be considered lost")));
}

TEST(Jeopardy, SaysWhatOtherEndsThereAreAndWhatTheLastKeepAliveMetWith) {
    EXPECT_THAT(jeopardy(OnLost::kill).look(endangered_lease, "", after_start(5000)),
                Optional(EndsWith(
                    "in 4.0s the lock will be considered lost and the command will be killed")));
    EXPECT_THAT(
        jeopardy(OnLost::none)
            .look(endangered_lease, "timed-out: a (request r)", after_start(5000)),
        Optional(EndsWith("in 4.0s the lock will be considered lost and the command will be left "
                          "running without the lock; last error: timed-out: a (request r)")));
}

}  // namespace
}  // namespace gavel::cli
