#include <gtest/gtest.h>

#include <limits>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/prng.h"
#include "daemon/peers/frame.h"
#include "proto/codec.h"

namespace gavel {
namespace {

using namespace proto;  // NOLINT(google-build-using-namespace)
using paxos::Message;
using statemachine::address_bytes_max;
using statemachine::label_bytes_max;
using statemachine::row_key_bytes_max;

constexpr int messages = 20'000;

// Draws fields at the ends of what they may hold; rarely, one of them is just beyond.
class Edges {
public:
    explicit Edges(std::uint64_t seed) : prng_(seed) {}

    bool fits() const { return fits_; }
    void begin() { fits_ = true; }

    std::uint64_t number() {
        constexpr std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
        const std::uint64_t ends[] = {0, 1, 127, 128, most >> 32, (most >> 32) + 1, most - 1, most};
        return ends[prng_.below(8)];
    }
    std::uint64_t number_not_zero() { return std::max<std::uint64_t>(1, number()); }
    bool either() { return prng_.chance(50); }
    paxos::Slot slot() { return {number()}; }
    paxos::Ballot ballot() {
        if (is_beyond()) return {.round = either() ? 1ULL : 0ULL, .member = {}};
        return {.round = either() ? 1 : (1ULL << 48) - 1, .member = {either() ? one : last}};
    }
    paxos::Ballot ballot_or_none() { return either() ? paxos::Ballot{} : whole_ballot(); }
    std::int64_t duration() {
        if (is_beyond()) return -1;
        return either() ? 0 : std::numeric_limits<std::int64_t>::max();
    }
    std::size_t size(std::size_t most) {
        if (is_beyond()) return most + 1;
        const std::size_t ends[] = {0, 1, most - 1, most};
        return ends[prng_.below(4)];
    }
    std::string text(std::size_t most) { return std::string(size(most), '\xFF'); }
    // Those of the largest size are slow to copy.
    paxos::Value value() {
        return {prng_.chance(2) ? text(command_bytes_max) : std::string(prng_.below(3), 'v')};
    }
    template <class Make>
    auto list(std::size_t most, Make make) {
        std::vector<decltype(make())> made(size(most));
        for (auto& each : made) each = make();
        return made;
    }

private:
    static constexpr std::uint16_t one = 1;
    static constexpr std::uint16_t last = std::numeric_limits<std::uint16_t>::max();

    paxos::Ballot whole_ballot() { return {.round = 1, .member = {either() ? one : last}}; }
    bool is_beyond() {
        if (!fits_ || !prng_.chance(3)) return false;
        fits_ = false;
        return true;
    }

    Prng prng_;
    bool fits_ = true;
};

paxos::Promise promise(Edges& edges) {
    paxos::Promise made{.ballot = edges.ballot(),
                        .boot = edges.number(),
                        .first = {1},
                        .last = paxos::last_slot,
                        .chosen_prefix = edges.slot()};
    made.reports.emplace_back(made.first, paxos::Proposal{edges.ballot(), edges.value()});
    made.reports.emplace_back(paxos::Slot{2}, paxos::KnownChosen{edges.value()});
    made.reports.emplace_back(made.last, paxos::Faulty{});
    return made;
}

std::vector<Alarm> alarms(Edges& edges) {
    std::vector<Alarm> made(edges.size(told_alarms_max));
    for (Alarm& alarm : made)
        alarm.values = {{"text", edges.text(alarm_bytes_max)}, {"number", edges.number()}};
    return made;
}

SnapshotChunk chunk(Edges& edges) {
    using statemachine::Table;
    SnapshotChunk made{.applied = edges.number_not_zero()};
    made.rows.push_back({{Table::keys, edges.text(row_key_bytes_max - 1) + 'k'}, "value"});
    if (edges.either()) return made;
    made.globals = "globals";
    made.hash = edges.number();
    return made;
}

PeerMessage draw(std::size_t kind, Edges& edges) {
    switch (kind) {
        case 0:
            return Message{paxos::Canvass{edges.number(), edges.slot()}};
        case 1:
            return Message{paxos::CanvassAnswer{edges.number(), edges.either(),
                                                edges.ballot_or_none(), edges.slot()}};
        case 2:
            return Message{paxos::Prepare{edges.ballot(), edges.slot()}};
        case 3:
            return Message{promise(edges)};
        case 4:
            return Message{paxos::Reject{edges.ballot_or_none(), edges.ballot_or_none()}};
        case 5:
            return Message{paxos::Accept{edges.ballot(), edges.slot(), edges.value(), edges.slot(),
                                         paxos::LearnerMode{}}};
        case 6:
            return Message{paxos::Accepted{edges.ballot(), edges.slot()}};
        case 7:
            return Message{paxos::Heartbeat{edges.ballot(), edges.number(), edges.slot()}};
        case 8:
            return Message{paxos::HeartbeatAck{edges.ballot(), edges.number(), edges.slot()}};
        case 9:
            return Message{paxos::Learn{edges.slot()}};
        case 10:
            return Message{paxos::LearnAnswer{
                edges.slot(), edges.slot(), edges.slot(), {edges.value(), edges.value()}}};
        case 11:
            return Message{paxos::ReadIndexAsk{edges.number()}};
        case 12:
            return Message{paxos::ReadIndexAnswer{edges.number(), edges.slot()}};
        case 13:
            return Message{paxos::HandOver{edges.ballot()}};
        case 14:
            return Message{paxos::Notice{edges.ballot(), {0}, edges.slot()}};
        case 15:
            return Forward{edges.value().command};
        case 16:
            return KeepAlive{edges.number(), edges.number()};
        case 17:
            return KeepAliveAnswer{edges.number(), KeepAliveAnswer::Verdict::not_leader,
                                   edges.duration(), edges.number()};
        case 18:
            return MemberReport{edges.number(),
                                edges.text(label_bytes_max),
                                edges.text(label_bytes_max),
                                edges.list(state_hashes_max,
                                           [&] {
                                               return StateHash{edges.number(), edges.number()};
                                           }),
                                edges.number(),
                                edges.either(),
                                edges.either()};
        case 19:
            return LeasesAsk{edges.number(),
                             edges.list(leases_max, [&] { return edges.number(); })};
        case 20:
            return LeasesAnswer{edges.number(),
                                std::vector<Lease>(edges.size(leases_max), {edges.number(), 7})};
        case 21:
            return SnapshotAsk{edges.number_not_zero(),
                               {statemachine::Table::holders, edges.text(row_key_bytes_max)}};
        case 22:
            return chunk(edges);
        case 23:
            return Standing{
                edges.duration() >> 3,
                edges.number(),
                {edges.number(), edges.number()},
                std::vector<std::uint16_t>(edges.either() ? 0 : marked_too_max, 65'535)};
        case 24:
            return Condition{edges.either(), 65'535,         edges.number(),
                             edges.number(), edges.number(), edges.number(),
                             edges.number(), edges.number(), alarms(edges)};
        case 25:
            return BootstrapBase{edges.either(), edges.number(), edges.text(label_bytes_max),
                                 edges.text(label_bytes_max)};
        default:
            return HandOverAsk{edges.either() ? std::uint16_t{0} : std::uint16_t{65'535},
                               edges.either()};
    }
}

constexpr std::size_t kinds = std::variant_size_v<PeerMessage> - 1 + std::variant_size_v<Message>;

Hello hello(Edges& edges) {
    Hello made{.format_level = statemachine::newest_level,
               .cluster_id = edges.text(label_bytes_max),
               .member = 65'535,
               .incarnation = edges.number(),
               .boot = std::numeric_limits<std::uint64_t>::max(),
               .alpha = edges.number(),
               .version = edges.text(label_bytes_max),
               .peer_address = edges.text(address_bytes_max),
               .runs = std::vector<Run>(1 + edges.size(runs_max - 1)),
               .writes = std::numeric_limits<std::uint64_t>::max()};
    for (Run& run : made.runs) run = {.id = edges.number(), .began = made.writes};
    return made;
}

// Of members to one another: every kind, with every field at its limits, is received as it was
// sent, and fits the frame that carries it. What is beyond a limit is refused.
TEST(WholeWay, IsOpenToEveryMessageOfMembers) {
    Edges edges(1);
    std::set<std::pair<std::size_t, std::size_t>> met;
    int refused = 0;
    for (int i = 0; i < messages; ++i) {
        edges.begin();
        const PeerMessage message = draw(static_cast<std::size_t>(i) % kinds, edges);
        const auto* of_paxos = std::get_if<Message>(&message);
        met.emplace(message.index(), of_paxos == nullptr ? 0 : of_paxos->index());

        const std::string bytes = encode(message);
        const auto received = decode_peer_message(bytes);

        ASSERT_EQ(received.has_value(), edges.fits()) << "message " << i;
        if (!received) {
            ++refused;
            continue;
        }
        ASSERT_TRUE(*received == message) << "message " << i;
        ASSERT_LE(bytes.size(), daemon::message_bytes_max) << "message " << i;
    }
    EXPECT_EQ(met.size(), kinds);
    EXPECT_GT(refused, 100);
}

TEST(WholeWay, IsOpenToWhatMembersSayFirstAndLast) {
    Edges edges(2);
    int refused = 0;
    for (int i = 0; i < messages / 10; ++i) {
        edges.begin();
        const Farewell last{.hello = hello(edges),
                            .why = Farewell::Why::set_back,
                            .reason = edges.text(reason_bytes_max)};
        const bool fits = edges.fits();

        const std::string bytes = encode(last);
        const auto received = decode_farewell(bytes);

        ASSERT_EQ(received.has_value(), fits) << "farewell " << i;
        if (!received) {
            ++refused;
            continue;
        }
        ASSERT_TRUE(*received == last) << "farewell " << i;
        ASSERT_LE(bytes.size(), daemon::hello_payload_max) << "farewell " << i;
        ASSERT_TRUE(decode_hello(encode(last.hello)).value() == last.hello) << "hello " << i;
    }
    EXPECT_GT(refused, 100);
}

}  // namespace
}  // namespace gavel
