#include <gmock/gmock.h>

#include "daemon/peers/send_scheduler.h"
#include "tests/unit/daemon/peer_pair.h"

namespace gavel::daemon {
namespace {

using testing::ElementsAre;

class BusyPeersTest : public PeersTest {
protected:
    void make_busy(std::chrono::milliseconds pace) {
        start_pair([pace](PeerOptions& options) { options.pace = pace; });
        ASSERT_TRUE(until_connected());
        for (int frame = 0; frame < SendScheduler::burst; ++frame) send(heartbeat(1), false);
        ASSERT_TRUE(until([&] { return std::ssize(second->messages) == SendScheduler::burst; }));
        second->messages.clear();
        second->writes.clear();
    }
    void send(const PeerMessage& message, bool is_awaited) {
        first->peers->send(m2, message, is_awaited);
        first->peers->flush();
    }
};

TEST_F(BusyPeersTest, SendWhatWasHeldInItsOrderWithTheNextAwaitedMessage) {
    make_busy(1h);

    send(accept(1), false);
    send(heartbeat(0), false);
    send(accept(2), false);
    send(heartbeat(2), true);

    ASSERT_TRUE(until([&] { return second->messages.size() == 4; }));
    EXPECT_THAT(second->messages,
                ElementsAre(std::pair(m1, accept(1)), std::pair(m1, heartbeat(0)),
                            std::pair(m1, accept(2)), std::pair(m1, heartbeat(2))));
    EXPECT_EQ(second->writes.size(), 1U) << "frames";
}

TEST_F(BusyPeersTest, SendWhatWasHeldWithoutAnotherTurn) {
    make_busy(100ms);

    for (std::uint64_t slot = 1; slot <= 3; ++slot) {
        send(accept(slot), false);
        ASSERT_TRUE(until([&] { return second->messages.size() == slot; }));
    }
}

TEST_F(BusyPeersTest, SendWhatWasHeldBeforeLongWork) {
    make_busy(1h);
    send(heartbeat(0), false);

    first->peers->await_all();
    first->peers->flush();

    EXPECT_TRUE(until([&] { return second->messages.size() == 1; }));
}

TEST_F(BusyPeersTest, HoldNoLargeValueBack) {
    make_busy(1h);

    send(accept(1, std::string(100'000, 'v')), false);

    EXPECT_TRUE(until([&] { return second->messages.size() == 1; }));
}

}  // namespace
}  // namespace gavel::daemon
