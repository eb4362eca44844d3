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

// Draws field values at their limits. Rarely, one value is just beyond its limit.
class BoundaryValues {
public:
    explicit BoundaryValues(std::uint64_t seed) : prng_(seed) {}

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
    // Values of the largest size are rare because they are slow to copy.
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

paxos::Promise promise(BoundaryValues& values) {
    paxos::Promise made{.ballot = values.ballot(),
                        .boot = values.number(),
                        .first = {1},
                        .last = paxos::last_slot,
                        .chosen_prefix = values.slot()};
    made.reports.emplace_back(made.first, paxos::Proposal{values.ballot(), values.value()});
    made.reports.emplace_back(paxos::Slot{2}, paxos::KnownChosen{values.value()});
    made.reports.emplace_back(made.last, paxos::Faulty{});
    return made;
}

std::vector<Alarm> alarms(BoundaryValues& values) {
    std::vector<Alarm> made(values.size(told_alarms_max));
    for (Alarm& alarm : made)
        alarm.values = {{"text", values.text(alarm_bytes_max)}, {"number", values.number()}};
    return made;
}

SnapshotChunk chunk(BoundaryValues& values) {
    using statemachine::Table;
    SnapshotChunk made{.applied = values.number_not_zero()};
    made.rows.push_back({{Table::keys, values.text(row_key_bytes_max - 1) + 'k'}, "value"});
    if (values.either()) return made;
    made.globals = "globals";
    made.hash = values.number();
    return made;
}

PeerMessage draw(std::size_t kind, BoundaryValues& values) {
    switch (kind) {
        case 0:
            return Message{paxos::Canvass{values.number(), values.slot()}};
        case 1:
            return Message{paxos::CanvassAnswer{values.number(), values.either(),
                                                values.ballot_or_none(), values.slot()}};
        case 2:
            return Message{paxos::Prepare{values.ballot(), values.slot()}};
        case 3:
            return Message{promise(values)};
        case 4:
            return Message{paxos::Reject{values.ballot_or_none(), values.ballot_or_none()}};
        case 5:
            return Message{paxos::Accept{values.ballot(), values.slot(), values.value(),
                                         values.slot(), paxos::LearnerMode{}}};
        case 6:
            return Message{paxos::Accepted{values.ballot(), values.slot()}};
        case 7:
            return Message{paxos::Heartbeat{values.ballot(), values.number(), values.slot()}};
        case 8:
            return Message{paxos::HeartbeatAck{values.ballot(), values.number(), values.slot()}};
        case 9:
            return Message{paxos::Learn{values.slot()}};
        case 10:
            return Message{paxos::LearnAnswer{
                values.slot(), values.slot(), values.slot(), {values.value(), values.value()}}};
        case 11:
            return Message{paxos::ReadIndexAsk{values.number()}};
        case 12:
            return Message{paxos::ReadIndexAnswer{values.number(), values.slot()}};
        case 13:
            return Message{paxos::HandOver{values.ballot()}};
        case 14:
            return Message{paxos::Notice{values.ballot(), {0}, values.slot()}};
        case 15:
            return Forward{values.value().command};
        case 16:
            return KeepAlive{values.number(), values.number()};
        case 17:
            return KeepAliveAnswer{values.number(), KeepAliveAnswer::Verdict::not_leader,
                                   values.duration(), values.number()};
        case 18:
            return MemberReport{
                values.number(),
                values.text(label_bytes_max),
                values.text(label_bytes_max),
                values.list(state_hashes_max,
                            [&] { return StateHash{values.number(), values.number()}; }),
                values.number(),
                values.either(),
                values.either()};
        case 19:
            return LeasesAsk{values.number(),
                             values.list(leases_max, [&] { return values.number(); })};
        case 20:
            return LeasesAnswer{values.number(),
                                std::vector<Lease>(values.size(leases_max), {values.number(), 7})};
        case 21:
            return SnapshotAsk{values.number_not_zero(),
                               {statemachine::Table::holders, values.text(row_key_bytes_max)}};
        case 22:
            return chunk(values);
        case 23:
            return Standing{
                values.duration() >> 3,
                values.number(),
                {values.number(), values.number()},
                std::vector<std::uint16_t>(values.either() ? 0 : marked_too_max, 65'535)};
        case 24:
            return Condition{values.either(), 65'535,          values.number(),
                             values.number(), values.number(), values.number(),
                             values.number(), values.number(), alarms(values)};
        case 25:
            return BootstrapBase{values.either(), values.number(), values.text(label_bytes_max),
                                 values.text(label_bytes_max), values.number()};
        default:
            return HandOverAsk{values.either() ? std::uint16_t{0} : std::uint16_t{65'535},
                               values.either()};
    }
}

constexpr std::size_t kinds = std::variant_size_v<PeerMessage> - 1 + std::variant_size_v<Message>;

Hello hello(BoundaryValues& values) {
    Hello made{.format_level = statemachine::newest_level,
               .cluster_id = values.text(label_bytes_max),
               .member = 65'535,
               .incarnation = values.number(),
               .boot = std::numeric_limits<std::uint64_t>::max(),
               .alpha = values.number(),
               .version = values.text(label_bytes_max),
               .peer_address = values.text(address_bytes_max),
               .runs = std::vector<Run>(1 + values.size(runs_max - 1)),
               .writes = std::numeric_limits<std::uint64_t>::max()};
    for (Run& run : made.runs) run = {.id = values.number(), .began = made.writes};
    return made;
}

// Every kind of peer message, with every field at its limits, is received as it was sent and fits
// into its frame. A message with a field beyond its limit is rejected.
TEST(RoundTripTest, PreservesEveryPeerMessage) {
    BoundaryValues values(1);
    std::set<std::pair<std::size_t, std::size_t>> coverage;
    int refused = 0;
    for (int i = 0; i < messages; ++i) {
        values.begin();
        const PeerMessage message = draw(static_cast<std::size_t>(i) % kinds, values);
        const auto* of_paxos = std::get_if<Message>(&message);
        coverage.emplace(message.index(), of_paxos == nullptr ? 0 : of_paxos->index());

        const std::string bytes = encode(message);
        const auto received = decode_peer_message(bytes);

        ASSERT_EQ(received.has_value(), values.fits()) << "message " << i;
        if (!received) {
            ++refused;
            continue;
        }
        ASSERT_TRUE(*received == message) << "message " << i;
        ASSERT_LE(bytes.size(), daemon::message_bytes_max) << "message " << i;
    }
    EXPECT_EQ(coverage.size(), kinds);
    EXPECT_GT(refused, 100);
}

TEST(RoundTripTest, PreservesHandshakesAndRemovalNotices) {
    BoundaryValues values(2);
    int refused = 0;
    for (int i = 0; i < messages / 10; ++i) {
        values.begin();
        const Farewell last{.hello = hello(values),
                            .why = Farewell::Why::set_back,
                            .reason = values.text(reason_bytes_max)};
        const bool fits = values.fits();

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
