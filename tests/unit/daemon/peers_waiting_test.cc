// Handshakes whose verdict comes later.

#include "tests/unit/daemon/peer_pair.h"

namespace gavel::daemon {
namespace {

class PeersThatWait : public PeersTest {
protected:
    void SetUp() override {
        const auto patient = [](PeerOptions& options) { options.handshake_timeout = 60s; };
        start_pair(patient, patient);
        first->puts_off = true;
        ASSERT_TRUE(until([&] { return first->put_off.size() == 2; })) << "one in each direction";
        first->puts_off = false;
    }

    void decide(const std::optional<proto::Refusal>& refusal) {
        for (const auto& verdict : std::exchange(first->put_off, {})) verdict(refusal);
    }
};

TEST_F(PeersThatWait, ConnectOnlyAfterTheVerdict) {
    io.poll();
    EXPECT_TRUE(first->connected.empty() && second->connected.empty());

    decide(std::nullopt);

    EXPECT_TRUE(first->peers->connected(m2));
    EXPECT_TRUE(until_connected());
}

TEST_F(PeersThatWait, AreJudgedByWhatIsKnownThen) {
    first->refusal = proto::Refusal{"it was removed", proto::Farewell::Why::removed};

    decide(std::nullopt);

    ASSERT_TRUE(until([&] { return !second->farewells.empty(); }));
    EXPECT_TRUE(first->connected.empty() && second->connected.empty());
}

TEST_F(PeersThatWait, TryAgainAfterARefusal) {
    decide(proto::Refusal{"no room"});

    EXPECT_FALSE(first->peers->connected(m2));
    EXPECT_TRUE(until_connected());
}

TEST_F(PeersThatWait, HearNoVerdictOnceTheyHaveEnded) {
    first->peers.reset();

    decide(std::nullopt);

    EXPECT_EQ(first->hellos, 2);
    EXPECT_TRUE(first->connected.empty());
}

}  // namespace
}  // namespace gavel::daemon
