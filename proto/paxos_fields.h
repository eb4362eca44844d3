#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "base/exhaustive.h"
#include "paxos/messages.h"
#include "paxos/records.h"
#include "paxos/types.h"
#include "proto/encodings.h"
#include "proto/field_table.h"
#include "statemachine/limits.h"

// The field tables of Paxos: its messages, and a slot of the log on disk.
namespace gavel::proto::wire {

using SlotNumber = Unwrapped<&paxos::Slot::number, Number>;
// An empty command is the no-op.
using SlotValue = Unwrapped<&paxos::Value::command, Text<command_bytes_max>>;

// A ballot is written as round * 2^16 + member.
struct BallotOrNone : EncodingDefaults<WireType::varint> {
    static bool is_omitted(paxos::Ballot ballot) { return ballot.number() == 0; }

    static void write(auto& sink, paxos::Ballot ballot) { sink.varint(ballot.number()); }

    static void read(Reader& reader, paxos::Ballot& ballot) {
        ballot = paxos::Ballot::from_number(reader.varint());
        require(ballot.round != 0 && ballot.member.number != 0);
    }
};

struct BallotNumber : BallotOrNone {
    static constexpr bool is_required = true;
};

// This selects who receives the Accepted message: 0 means the sender, 65535 means all members, and
// any other number means that many voters, including the sender.
struct Learners : EncodingDefaults<WireType::varint> {
    static_assert(fields_of<paxos::LearnerMode> == 2);
    using Kind = paxos::LearnerMode::Kind;
    static constexpr std::uint16_t all = 65'535;

    static std::uint16_t number_of(paxos::LearnerMode mode) {
        switch (mode.kind) {
            case Kind::set:
                return mode.size;
            case Kind::broadcast:
                return all;
            case Kind::leader:
                break;
        }
        return 0;
    }

    static bool is_omitted(paxos::LearnerMode mode) { return number_of(mode) == 0; }

    static void write(auto& sink, paxos::LearnerMode mode) { sink.varint(number_of(mode)); }

    static void read(Reader& reader, paxos::LearnerMode& mode) {
        std::uint16_t number = 0;
        Number::read(reader, number);
        mode.kind = number == all ? Kind::broadcast : Kind::set;
        if (mode.kind == Kind::set) mode.size = number;
    }
};

// ---- The log ------------------------------------------------------------------------------------

inline bool is_accepted_or_chosen(const paxos::LogEntry& entry) {
    return entry.proposal.ballot || entry.chosen;
}

// docs/storage.md has the framing.
template <>
inline constexpr auto fields<paxos::LogEntry> = Fields{
    // A value that was only learned has no ballot.
    inner_field<1, &paxos::LogEntry::proposal, &paxos::Proposal::ballot, BallotOrNone>,
    field<2, &paxos::LogEntry::chosen>,
    inner_field<3, &paxos::LogEntry::proposal, &paxos::Proposal::value, SlotValue>,
    check<is_accepted_or_chosen>,
};

// ---- Messages -----------------------------------------------------------------------------------

template <>
inline constexpr auto fields<paxos::Canvass> = Fields{
    field<1, &paxos::Canvass::number>,
    field<2, &paxos::Canvass::chosen_prefix, SlotNumber>,
};

template <>
inline constexpr auto fields<paxos::CanvassAnswer> = Fields{
    field<1, &paxos::CanvassAnswer::number>,
    field<2, &paxos::CanvassAnswer::would>,
    field<3, &paxos::CanvassAnswer::promised, BallotOrNone>,
    field<4, &paxos::CanvassAnswer::chosen_prefix, SlotNumber>,
};

template <>
inline constexpr auto fields<paxos::Prepare> = Fields{
    field<1, &paxos::Prepare::ballot, BallotNumber>,
    field<2, &paxos::Prepare::from, SlotNumber>,
};

template <>
inline constexpr auto fields<paxos::Proposal> = Fields{
    field<1, &paxos::Proposal::ballot, BallotNumber>,
    field<2, &paxos::Proposal::value, SlotValue>,
};

template <>
inline constexpr auto fields<paxos::KnownChosen> = Fields{
    field<1, &paxos::KnownChosen::value, SlotValue>,
};

template <>
inline constexpr auto alternatives<paxos::Report> = Alternatives{
    alternative<2, paxos::Proposal>,
    alternative<3, paxos::KnownChosen>,
    alternative<4, paxos::Faulty>,
};

using SlotReport = std::pair<paxos::Slot, paxos::Report>;

template <>
inline constexpr auto fields<SlotReport> = Fields{
    field<1, &SlotReport::first, SlotNumber>,
    choice<paxos::Report, &SlotReport::second>,
};

inline bool reports_its_slots_in_order(const paxos::Promise& promise) {
    const auto& reports = promise.reports;
    if (reports.empty()) return true;
    return promise.first <= reports.front().first && reports.back().first <= promise.last &&
           std::ranges::adjacent_find(reports, std::greater_equal(), &SlotReport::first) ==
               reports.end();
}

template <>
inline constexpr auto fields<paxos::Promise> = Fields{
    field<1, &paxos::Promise::ballot, BallotNumber>,
    field<2, &paxos::Promise::boot>,
    field<3, &paxos::Promise::first, SlotNumber>,
    field<4, &paxos::Promise::last, SlotNumber>,
    field<5, &paxos::Promise::chosen_prefix, SlotNumber>,
    field<6, &paxos::Promise::reports, List<unlimited>>,
    check<reports_its_slots_in_order>,
};

template <>
inline constexpr auto fields<paxos::Reject> = Fields{
    field<1, &paxos::Reject::refused, BallotOrNone>,
    field<2, &paxos::Reject::promised, BallotOrNone>,
};

template <>
inline constexpr auto fields<paxos::Accept> = Fields{
    field<1, &paxos::Accept::ballot, BallotNumber>,
    field<2, &paxos::Accept::slot, SlotNumber>,
    field<3, &paxos::Accept::chosen_prefix, SlotNumber>,
    field<4, &paxos::Accept::value, SlotValue>,
    field<5, &paxos::Accept::learner_mode, Learners>,
};

template <>
inline constexpr auto fields<paxos::Accepted> = Fields{
    field<1, &paxos::Accepted::ballot, BallotNumber>,
    field<2, &paxos::Accepted::slot, SlotNumber>,
};

template <>
inline constexpr auto fields<paxos::Heartbeat> = Fields{
    field<1, &paxos::Heartbeat::ballot, BallotNumber>,
    field<2, &paxos::Heartbeat::round>,
    field<3, &paxos::Heartbeat::chosen_prefix, SlotNumber>,
};

template <>
inline constexpr auto fields<paxos::HeartbeatAck> = Fields{
    field<1, &paxos::HeartbeatAck::ballot, BallotNumber>,
    field<2, &paxos::HeartbeatAck::round>,
    field<3, &paxos::HeartbeatAck::executed, SlotNumber>,
};

inline bool names_a_range(const paxos::Notice& notice) { return notice.first <= notice.last; }

template <>
inline constexpr auto fields<paxos::Notice> = Fields{
    field<1, &paxos::Notice::ballot, BallotNumber>,
    field<2, &paxos::Notice::first, SlotNumber>,
    field<3, &paxos::Notice::last, SlotNumber>,
    check<names_a_range>,
};

template <>
inline constexpr auto fields<paxos::Learn> = Fields{field<1, &paxos::Learn::from, SlotNumber>};

template <>
inline constexpr auto fields<paxos::LearnAnswer> = Fields{
    field<1, &paxos::LearnAnswer::from, SlotNumber>,
    field<2, &paxos::LearnAnswer::oldest, SlotNumber>,
    field<3, &paxos::LearnAnswer::chosen_prefix, SlotNumber>,
    field<4, &paxos::LearnAnswer::values, List<unlimited, SlotValue>>,
};

template <>
inline constexpr auto fields<paxos::ReadIndexAsk> = Fields{field<1, &paxos::ReadIndexAsk::number>};

template <>
inline constexpr auto fields<paxos::ReadIndexAnswer> = Fields{
    field<1, &paxos::ReadIndexAnswer::number>,
    field<2, &paxos::ReadIndexAnswer::index, SlotNumber>,
};

template <>
inline constexpr auto fields<paxos::HandOver> = Fields{
    field<1, &paxos::HandOver::ballot, BallotNumber>,
};

// These share their numbers with the other alternatives of PeerMessage (proto/peer_fields.h).
template <>
inline constexpr auto alternatives<paxos::Message> = Alternatives{
    alternative<1, paxos::Accept>,
    alternative<2, paxos::Accepted>,
    alternative<3, paxos::Heartbeat>,
    alternative<4, paxos::HeartbeatAck>,
    alternative<6, paxos::ReadIndexAsk>,
    alternative<7, paxos::ReadIndexAnswer>,
    alternative<10, paxos::Canvass>,
    alternative<11, paxos::CanvassAnswer>,
    alternative<12, paxos::Prepare>,
    alternative<13, paxos::Promise>,
    alternative<14, paxos::Reject>,
    alternative<15, paxos::Learn>,
    alternative<16, paxos::LearnAnswer>,
    alternative<17, paxos::HandOver>,
    alternative<24, paxos::Notice>,
};

}  // namespace gavel::proto::wire
