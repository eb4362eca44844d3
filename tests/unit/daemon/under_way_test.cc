#include "daemon/peers/under_way.h"

#include <gtest/gtest.h>

#include <set>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;

constexpr UnderWay::Time queued{1h};

TEST(UnderWay, HoldsACargoUntilItsWholeFrameHasArrived) {
    const Cargo first{Cargo::Kind::accept, {1}};
    const Cargo second{Cargo::Kind::accept, {2}};
    UnderWay under_way;
    under_way.on_queued(first, queued);
    under_way.on_queued(second, queued);
    under_way.on_framed({first}, 5'000);

    under_way.on_arrived(4'999, queued);
    EXPECT_TRUE(under_way.holds(first));

    under_way.on_arrived(5'000, queued);
    EXPECT_FALSE(under_way.holds(first));
    EXPECT_TRUE(under_way.holds(second));
}

// For how long after its arrival, when its way took so long.
std::chrono::milliseconds held_for(Cargo::Kind kind, std::chrono::milliseconds way) {
    const Cargo cargo{kind, {1}};
    UnderWay under_way;
    under_way.on_queued(cargo, queued);
    under_way.on_framed({cargo}, 5'000);
    auto held = 0ms;
    for (; held < 1min; held += 1ms) {
        under_way.on_arrived(5'000, queued + way + held);
        if (under_way.empty()) break;
    }
    return held;
}

TEST(UnderWay, GivesTheAnswerTimeByHowSlowTheLineWas) {
    EXPECT_EQ(held_for(Cargo::Kind::accept, 400ms), 400ms);
    EXPECT_EQ(held_for(Cargo::Kind::forward, 0ms), 0ms);
    EXPECT_EQ(held_for(Cargo::Kind::forward, 700ms), 1'400ms);
    EXPECT_EQ(held_for(Cargo::Kind::forward, 1min), UnderWay::way_back_max);
}

TEST(Cargo, IsTheSameInAMessageThatIsRepeatedWithANewerNotice) {
    const auto with_notice = [](std::uint64_t slot) {
        return cargo_of(paxos::Message{paxos::Accept{.slot = {9}, .chosen_prefix = {slot}}}, {});
    };

    EXPECT_TRUE(with_notice(7).has_value());
    EXPECT_EQ(with_notice(7), with_notice(8));
}

TEST(Cargo, DiffersWhereTheDataMayDiffer) {
    const paxos::Ballot later{.round = 2};
    const decltype(paxos::Promise::reports) reports(1);
    const std::vector<paxos::Value> values(1);
    const std::vector<proto::PeerMessage> messages{
        paxos::Message{paxos::Heartbeat{}},
        paxos::Message{paxos::Accept{}},
        paxos::Message{paxos::Accept{.ballot = later}},
        paxos::Message{paxos::Accept{.slot = {2}}},
        paxos::Message{paxos::Accept{.value = {"v"}}},
        paxos::Message{paxos::Promise{.reports = reports}},
        paxos::Message{paxos::Promise{.ballot = later, .reports = reports}},
        paxos::Message{paxos::Promise{.first = {2}, .reports = reports}},
        paxos::Message{paxos::Promise{.last = {2}, .reports = reports}},
        paxos::Message{paxos::LearnAnswer{.values = values}},
        paxos::Message{paxos::LearnAnswer{.from = {2}, .values = values}},
        proto::Forward{"one"},
        proto::Forward{"two"},
        proto::SnapshotChunk{},
        proto::SnapshotChunk{.applied = 2},
        proto::SnapshotChunk{.after = {.table = statemachine::Table{2}}},
        proto::SnapshotChunk{.after = {.key = "k"}}};

    std::set<std::optional<Cargo>> cargoes;
    for (const auto& message : messages) cargoes.insert(cargo_of(message, {}));

    EXPECT_EQ(cargoes.size(), messages.size());
}

}  // namespace
}  // namespace gavel::daemon
