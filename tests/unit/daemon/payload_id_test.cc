#include "daemon/peers/payload_id.h"

#include <gtest/gtest.h>

#include <vector>

namespace gavel::daemon {
namespace {

TEST(PayloadId, IsTheSameInAMessageThatIsRepeatedWithANewerNotice) {
    const auto with_notice = [](std::uint64_t slot) {
        return payload_id_of(paxos::Message{paxos::Accept{.slot = {9}, .chosen_prefix = {slot}}},
                             {});
    };

    EXPECT_TRUE(with_notice(7).has_value());
    EXPECT_EQ(with_notice(7), with_notice(8));
}

TEST(PayloadId, DiffersWhereTheDataMayDiffer) {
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

    for (std::size_t one = 0; one < messages.size(); ++one) {
        for (std::size_t other = 0; other < one; ++other) {
            EXPECT_NE(payload_id_of(messages[one], {}), payload_id_of(messages[other], {}))
                << "messages " << one << " and " << other;
        }
    }
}

}  // namespace
}  // namespace gavel::daemon
