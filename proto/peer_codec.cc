#include <limits>
#include <type_traits>
#include <utility>

#include "base/exhaustive.h"
#include "proto/access_codec.h"
#include "proto/ballot.h"
#include "proto/codec.h"
#include "proto/health_codec.h"
#include "proto/legacy/health_messages.h"
#include "proto/peer.pb.h"
#include "proto/row_order.h"
#include "proto/shortcuts.h"
#include "proto/wire.h"
#include "statemachine/limits.h"

namespace gavel::proto {
namespace {

using statemachine::address_bytes_max;
using statemachine::label_bytes_max;

void put(const paxos::Canvass& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Canvass> == 2);
    auto& message = *to.mutable_canvass();
    message.set_number(from.number);
    message.set_chosen_prefix(from.chosen_prefix.number);
}

void put(const paxos::CanvassAnswer& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::CanvassAnswer> == 4);
    auto& message = *to.mutable_canvass_answer();
    message.set_number(from.number);
    message.set_would(from.would);
    message.set_promised(from.promised.number());
    message.set_chosen_prefix(from.chosen_prefix.number);
}

void put(const paxos::Prepare& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Prepare> == 2);
    auto& message = *to.mutable_prepare();
    message.set_ballot(from.ballot.number());
    message.set_from(from.from.number);
}

void put(const paxos::Proposal& from, schema::Report& to) {
    static_assert(fields_of<paxos::Proposal> == 2);
    auto& accepted = *to.mutable_accepted();
    accepted.set_ballot(from.ballot.number());
    accepted.set_command(from.value.command.view().data(), from.value.command.size());
}

void put(const paxos::KnownChosen& from, schema::Report& to) {
    static_assert(fields_of<paxos::KnownChosen> == 1);
    to.mutable_known_chosen()->set_command(from.value.command.view().data(),
                                           from.value.command.size());
}

void put(const paxos::Faulty&, schema::Report& to) {
    static_assert(fields_of<paxos::Faulty> == 0);
    to.mutable_faulty();
}

void put(const paxos::Promise& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Promise> == 6);
    auto& message = *to.mutable_promise();
    message.set_ballot(from.ballot.number());
    message.set_boot(from.boot);
    message.set_first(from.first.number);
    message.set_last(from.last.number);
    message.set_chosen_prefix(from.chosen_prefix.number);
    for (const auto& [slot, report] : from.reports) {
        auto& listed = *message.add_reports();
        listed.set_slot(slot.number);
        std::visit([&listed](const auto& alternative) { put(alternative, listed); }, report);
    }
}

void put(const paxos::Reject& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Reject> == 2);
    auto& message = *to.mutable_reject();
    message.set_refused(from.refused.number());
    message.set_promised(from.promised.number());
}

constexpr std::uint32_t all_learners = 65'535;

std::uint32_t number_of(paxos::LearnerMode mode) {
    static_assert(fields_of<paxos::LearnerMode> == 2);
    switch (mode.kind) {
        case paxos::LearnerMode::Kind::set:
            return mode.size;
        case paxos::LearnerMode::Kind::broadcast:
            return all_learners;
        case paxos::LearnerMode::Kind::leader:
            break;
    }
    return 0;
}

paxos::LearnerMode learner_mode(std::uint32_t number, Check& check) {
    static_assert(fields_of<paxos::LearnerMode> == 2);
    using Kind = paxos::LearnerMode::Kind;
    check.that(number <= all_learners);
    if (number == 0) return {};
    if (number == all_learners) return {.kind = Kind::broadcast};
    return {.kind = Kind::set, .size = static_cast<std::uint16_t>(number)};
}

void put(const paxos::Accept& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Accept> == 5);
    static_assert(fields_of<paxos::Value> == 1);
    auto& message = *to.mutable_accept();
    message.set_ballot(from.ballot.number());
    message.set_slot(from.slot.number);
    message.set_chosen_prefix(from.chosen_prefix.number);
    message.set_command(from.value.command.view().data(), from.value.command.size());
    message.set_learners(number_of(from.learner_mode));
}

void put(const paxos::Accepted& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Accepted> == 2);
    auto& message = *to.mutable_accepted();
    message.set_ballot(from.ballot.number());
    message.set_slot(from.slot.number);
}

void put(const paxos::Heartbeat& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Heartbeat> == 3);
    auto& message = *to.mutable_heartbeat();
    message.set_ballot(from.ballot.number());
    message.set_round(from.round);
    message.set_chosen_prefix(from.chosen_prefix.number);
}

void put(const paxos::HeartbeatAck& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::HeartbeatAck> == 3);
    auto& message = *to.mutable_heartbeat_ack();
    message.set_ballot(from.ballot.number());
    message.set_round(from.round);
    message.set_executed(from.executed.number);
}

void put(const paxos::Learn& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Learn> == 1);
    to.mutable_learn()->set_from(from.from.number);
}

void put(const paxos::LearnAnswer& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::LearnAnswer> == 4);
    auto& message = *to.mutable_learn_answer();
    message.set_from(from.from.number);
    message.set_oldest(from.oldest.number);
    message.set_chosen_prefix(from.chosen_prefix.number);
    for (const auto& value : from.values) {
        message.add_commands(value.command.view().data(), value.command.size());
    }
}

void put(const paxos::ReadIndexAsk& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::ReadIndexAsk> == 1);
    to.mutable_read_index_ask()->set_number(from.number);
}

void put(const paxos::ReadIndexAnswer& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::ReadIndexAnswer> == 2);
    auto& message = *to.mutable_read_index_answer();
    message.set_number(from.number);
    message.set_index(from.index.number);
}

void put(const paxos::HandOver& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::HandOver> == 1);
    to.mutable_hand_over()->set_ballot(from.ballot.number());
}

void put(const paxos::Notice& from, schema::PeerMessage& to) {
    static_assert(fields_of<paxos::Notice> == 3);
    auto& message = *to.mutable_notice();
    message.set_ballot(from.ballot.number());
    message.set_first(from.first.number);
    message.set_last(from.last.number);
}

void put(const paxos::Message& from, schema::PeerMessage& to) {
    std::visit([&to](const auto& message) { put(message, to); }, from);
}

void put(const Forward& from, schema::PeerMessage& to) {
    static_assert(fields_of<Forward> == 1);
    to.mutable_forward()->set_entry(from.entry.view().data(), from.entry.size());
}

void put(const KeepAlive& from, schema::PeerMessage& to) {
    static_assert(fields_of<KeepAlive> == 3);
    auto& message = *to.mutable_keep_alive();
    message.set_number(from.number);
    message.set_session(from.session);
    put_caller(from.caller, message);
}

void put(const KeepAliveAnswer& from, schema::PeerMessage& to) {
    static_assert(fields_of<KeepAliveAnswer> == 4);
    auto& message = *to.mutable_keep_alive_answer();
    message.set_number(from.number);
    message.set_verdict(static_cast<schema::KeepAliveAnswer::Verdict>(from.verdict));
    message.set_expires_in_ms(from.expires_in);
    message.set_leader_start(from.leader_start);
}

void put(const LeasesAsk& from, schema::PeerMessage& to) {
    static_assert(fields_of<LeasesAsk> == 2);
    auto& message = *to.mutable_leases_ask();
    message.set_number(from.number);
    for (const auto session : from.sessions) message.add_sessions(session);
}

void put(const LeasesAnswer& from, schema::PeerMessage& to) {
    static_assert(fields_of<LeasesAnswer> == 2);
    static_assert(fields_of<Lease> == 2);
    auto& message = *to.mutable_leases_answer();
    message.set_number(from.number);
    for (const auto& lease : from.leases) {
        auto& listed = *message.add_leases();
        listed.set_session(lease.session);
        listed.set_expires_in_ms(lease.expires_in);
    }
}

void put(const HandOverAsk& from, schema::PeerMessage& to) {
    static_assert(fields_of<HandOverAsk> == 2);
    to.mutable_hand_over_ask()->set_to(from.to);
    to.mutable_hand_over_ask()->set_force(from.force);
}

void put(const statemachine::RowKey& from, schema::RowKey& to) {
    static_assert(fields_of<statemachine::RowKey> == 2);
    to.set_table(static_cast<std::uint32_t>(from.table));
    to.set_key(from.key);
}

void put(const SnapshotAsk& from, schema::PeerMessage& to) {
    static_assert(fields_of<SnapshotAsk> == 2);
    auto& message = *to.mutable_snapshot_ask();
    message.set_applied(from.applied);
    put(from.after, *message.mutable_after());
}

void put(const SnapshotChunk& from, schema::PeerMessage& to) {
    static_assert(fields_of<SnapshotChunk> == 5);
    static_assert(fields_of<EncodedRow> == 2);
    auto& message = *to.mutable_snapshot_chunk();
    message.set_applied(from.applied);
    put(from.after, *message.mutable_after());
    for (const auto& row : from.rows) {
        auto& listed = *message.add_rows();
        put(row.key, *listed.mutable_key());
        listed.set_value(row.value);
    }
    message.set_globals(from.globals);
    message.set_hash(from.hash);
}

void put(const BootstrapBase& from, schema::PeerMessage& to) {
    static_assert(fields_of<BootstrapBase> == 5);
    auto& message = *to.mutable_bootstrap_base();
    message.set_is_decided(from.is_decided);
    message.set_base(from.base);
    message.set_client_address(from.client_address);
    message.set_version(from.version);
    message.set_marked(from.marked);
}

template <OneOf<Standing, Condition, MemberReport> Health>
void put(const Health& from, schema::PeerMessage& to) {
    put_health(from, to);
}

paxos::Slot slot(std::uint64_t number) { return {number}; }

paxos::Value value(std::string* command, Check& check) {
    static_assert(fields_of<paxos::Value> == 1);
    return {check.bytes(command, command_bytes_max)};
}

paxos::Canvass take(schema::Canvass& from, Check&) {
    static_assert(fields_of<paxos::Canvass> == 2);
    return {.number = from.number(), .chosen_prefix = slot(from.chosen_prefix())};
}

paxos::CanvassAnswer take(schema::CanvassAnswer& from, Check& check) {
    static_assert(fields_of<paxos::CanvassAnswer> == 4);
    return {.number = from.number(),
            .would = from.would(),
            .promised = ballot_or_none(from.promised(), check),
            .chosen_prefix = slot(from.chosen_prefix())};
}

paxos::Prepare take(schema::Prepare& from, Check& check) {
    static_assert(fields_of<paxos::Prepare> == 2);
    return {.ballot = ballot(from.ballot(), check), .from = slot(from.from())};
}

paxos::Report take(schema::Report& from, Check& check) {
    static_assert(fields_of<paxos::Proposal> == 2);
    static_assert(fields_of<paxos::KnownChosen> == 1);
    static_assert(fields_of<paxos::Faulty> == 0);
    switch (from.report_case()) {
        case schema::Report::kAccepted: {
            auto& accepted = check.known(*from.mutable_accepted());
            return paxos::Proposal{ballot(accepted.ballot(), check),
                                   value(accepted.mutable_command(), check)};
        }
        case schema::Report::kKnownChosen: {
            auto& chosen = check.known(*from.mutable_known_chosen());
            return paxos::KnownChosen{value(chosen.mutable_command(), check)};
        }
        case schema::Report::kFaulty:
            check.known(from.faulty());
            return paxos::Faulty{};
        case schema::Report::REPORT_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

paxos::Promise take(schema::Promise& from, Check& check) {
    static_assert(fields_of<paxos::Promise> == 6);
    paxos::Promise promise{.ballot = ballot(from.ballot(), check),
                           .boot = from.boot(),
                           .first = slot(from.first()),
                           .last = slot(from.last()),
                           .chosen_prefix = slot(from.chosen_prefix())};
    promise.reports.reserve(static_cast<std::size_t>(from.reports_size()));
    for (auto& listed : *from.mutable_reports()) {
        const paxos::Slot at = slot(listed.slot());
        check.that(promise.first <= at && at <= promise.last);
        check.that(promise.reports.empty() || promise.reports.back().first < at);
        promise.reports.emplace_back(at, take(check.known(listed), check));
    }
    return promise;
}

paxos::Reject take(schema::Reject& from, Check& check) {
    static_assert(fields_of<paxos::Reject> == 2);
    return {.refused = ballot_or_none(from.refused(), check),
            .promised = ballot_or_none(from.promised(), check)};
}

paxos::Accept take(schema::Accept& from, Check& check) {
    static_assert(fields_of<paxos::Accept> == 5);
    return {.ballot = ballot(from.ballot(), check),
            .slot = slot(from.slot()),
            .value = value(from.mutable_command(), check),
            .chosen_prefix = slot(from.chosen_prefix()),
            .learner_mode = learner_mode(from.learners(), check)};
}

paxos::Accepted take(schema::Accepted& from, Check& check) {
    static_assert(fields_of<paxos::Accepted> == 2);
    return {.ballot = ballot(from.ballot(), check), .slot = slot(from.slot())};
}

paxos::Heartbeat take(schema::Heartbeat& from, Check& check) {
    static_assert(fields_of<paxos::Heartbeat> == 3);
    return {.ballot = ballot(from.ballot(), check),
            .round = from.round(),
            .chosen_prefix = slot(from.chosen_prefix())};
}

paxos::HeartbeatAck take(schema::HeartbeatAck& from, Check& check) {
    static_assert(fields_of<paxos::HeartbeatAck> == 3);
    return {.ballot = ballot(from.ballot(), check),
            .round = from.round(),
            .executed = slot(from.executed())};
}

paxos::Learn take(schema::Learn& from, Check&) {
    static_assert(fields_of<paxos::Learn> == 1);
    return {.from = slot(from.from())};
}

paxos::LearnAnswer take(schema::LearnAnswer& from, Check& check) {
    static_assert(fields_of<paxos::LearnAnswer> == 4);
    paxos::LearnAnswer answer{.from = slot(from.from()),
                              .oldest = slot(from.oldest()),
                              .chosen_prefix = slot(from.chosen_prefix())};
    answer.values.reserve(static_cast<std::size_t>(from.commands_size()));
    for (auto& command : *from.mutable_commands()) answer.values.push_back(value(&command, check));
    return answer;
}

paxos::ReadIndexAsk take(schema::ReadIndexAsk& from, Check&) {
    static_assert(fields_of<paxos::ReadIndexAsk> == 1);
    return {.number = from.number()};
}

paxos::ReadIndexAnswer take(schema::ReadIndexAnswer& from, Check&) {
    static_assert(fields_of<paxos::ReadIndexAnswer> == 2);
    return {.number = from.number(), .index = slot(from.index())};
}

paxos::HandOver take(schema::HandOver& from, Check& check) {
    static_assert(fields_of<paxos::HandOver> == 1);
    return {.ballot = ballot(from.ballot(), check)};
}

paxos::Notice take(schema::Notice& from, Check& check) {
    static_assert(fields_of<paxos::Notice> == 3);
    check.that(from.first() <= from.last());
    return {.ballot = ballot(from.ballot(), check),
            .first = slot(from.first()),
            .last = slot(from.last())};
}

Forward take(schema::Forward& from, Check& check) {
    static_assert(fields_of<Forward> == 1);
    return {.entry = check.bytes(from.mutable_entry(), command_bytes_max)};
}

KeepAlive take(schema::KeepAlive& from, Check& check) {
    static_assert(fields_of<KeepAlive> == 3);
    return {.number = from.number(), .session = from.session(), .caller = take_caller(from, check)};
}

KeepAliveAnswer take(schema::KeepAliveAnswer& from, Check& check) {
    static_assert(fields_of<KeepAliveAnswer> == 4);
    return {.number = from.number(),
            .verdict = check.alternative<KeepAliveAnswer::Verdict::not_owner>(from.verdict()),
            .expires_in = check.duration(from.expires_in_ms()),
            .leader_start = from.leader_start()};
}

LeasesAsk take(schema::LeasesAsk& from, Check& check) {
    static_assert(fields_of<LeasesAsk> == 2);
    check.that(static_cast<std::size_t>(from.sessions_size()) <= leases_max);
    return {.number = from.number(), .sessions = {from.sessions().begin(), from.sessions().end()}};
}

LeasesAnswer take(schema::LeasesAnswer& from, Check& check) {
    static_assert(fields_of<LeasesAnswer> == 2);
    static_assert(fields_of<Lease> == 2);
    check.that(static_cast<std::size_t>(from.leases_size()) <= leases_max);
    LeasesAnswer answer{.number = from.number()};
    for (auto& listed : *from.mutable_leases()) {
        auto& lease = check.known(listed);
        answer.leases.push_back({lease.session(), check.duration(lease.expires_in_ms())});
    }
    return answer;
}

HandOverAsk take(schema::HandOverAsk& from, Check& check) {
    static_assert(fields_of<HandOverAsk> == 2);
    check.that(from.to() <= std::numeric_limits<statemachine::MemberNumber>::max());
    return {.to = static_cast<statemachine::MemberNumber>(from.to()), .force = from.force()};
}

bool is_table(std::uint32_t number) {
    using statemachine::Table;
    switch (static_cast<Table>(number)) {
        case Table::sessions:
        case Table::locks:
        case Table::waiters:
        case Table::keys:
        case Table::history:
        case Table::requests:
        case Table::idempotency:
        case Table::versions:
        case Table::schemas:
        case Table::quotas:
        case Table::holders:
        case Table::access:
        case Table::delays:
        case Table::writes:
        case Table::gaps:
            return number <= std::numeric_limits<std::uint8_t>::max();
    }
    return false;
}

statemachine::RowKey take(schema::RowKey& from, Check& check) {
    static_assert(fields_of<statemachine::RowKey> == 2);
    check.that(is_table(from.table()) || (from.table() == 0 && from.key().empty()));
    return {static_cast<statemachine::Table>(from.table()),
            check.text(from.mutable_key(), statemachine::row_key_bytes_max)};
}

SnapshotAsk take(schema::SnapshotAsk& from, Check& check) {
    static_assert(fields_of<SnapshotAsk> == 2);
    check.that(from.has_after());
    SnapshotAsk ask{.applied = from.applied(),
                    .after = take(check.known(*from.mutable_after()), check)};
    check.that(ask.applied != 0 || ask.after == statemachine::RowKey{});
    return ask;
}

SnapshotChunk take(schema::SnapshotChunk& from, Check& check) {
    static_assert(fields_of<SnapshotChunk> == 5);
    static_assert(fields_of<EncodedRow> == 2);
    check.that(from.has_after() && from.applied() != 0);
    SnapshotChunk chunk{.applied = from.applied(),
                        .after = take(check.known(*from.mutable_after()), check),
                        .rows = {},
                        .globals = check.text(from.mutable_globals(), snapshot_globals_bytes_max),
                        .hash = from.hash()};
    check.that(from.rows_size() != 0 || !chunk.globals.empty());
    check.that(chunk.hash == 0 || !chunk.globals.empty());
    RowOrder order(chunk.after);
    for (auto& listed : *from.mutable_rows()) {
        auto& row = check.known(listed);
        check.that(row.has_key());
        EncodedRow taken{.key = take(check.known(*row.mutable_key()), check),
                         .value = check.text(row.mutable_value(), snapshot_row_bytes_max)};
        check.that(order.accept(taken.key));
        chunk.rows.push_back(std::move(taken));
    }
    return chunk;
}

BootstrapBase take(schema::BootstrapBase& from, Check& check) {
    static_assert(fields_of<BootstrapBase> == 5);
    return {.is_decided = from.is_decided(),
            .base = from.base(),
            .client_address = check.text(from.mutable_client_address(), label_bytes_max),
            .version = check.text(from.mutable_version(), label_bytes_max),
            .marked = from.marked()};
}

PeerMessage take(schema::PeerMessage& from, Check& check) {
    const auto own = [&check](auto* message) -> PeerMessage {
        return take(check.known(*message), check);
    };
    const auto paxos = [&check](auto* message) -> PeerMessage {
        return paxos::Message{take(check.known(*message), check)};
    };
    switch (from.message_case()) {
        case schema::PeerMessage::kAccept:
            return paxos(from.mutable_accept());
        case schema::PeerMessage::kAccepted:
            return paxos(from.mutable_accepted());
        case schema::PeerMessage::kHeartbeat:
            return paxos(from.mutable_heartbeat());
        case schema::PeerMessage::kHeartbeatAck:
            return paxos(from.mutable_heartbeat_ack());
        case schema::PeerMessage::kForward:
            return own(from.mutable_forward());
        case schema::PeerMessage::kReadIndexAsk:
            return paxos(from.mutable_read_index_ask());
        case schema::PeerMessage::kReadIndexAnswer:
            return paxos(from.mutable_read_index_answer());
        case schema::PeerMessage::kKeepAlive:
            return own(from.mutable_keep_alive());
        case schema::PeerMessage::kKeepAliveAnswer:
            return own(from.mutable_keep_alive_answer());
        case schema::PeerMessage::kCanvass:
            return paxos(from.mutable_canvass());
        case schema::PeerMessage::kCanvassAnswer:
            return paxos(from.mutable_canvass_answer());
        case schema::PeerMessage::kPrepare:
            return paxos(from.mutable_prepare());
        case schema::PeerMessage::kPromise:
            return paxos(from.mutable_promise());
        case schema::PeerMessage::kReject:
            return paxos(from.mutable_reject());
        case schema::PeerMessage::kLearn:
            return paxos(from.mutable_learn());
        case schema::PeerMessage::kLearnAnswer:
            return paxos(from.mutable_learn_answer());
        case schema::PeerMessage::kHandOver:
            return paxos(from.mutable_hand_over());
        case schema::PeerMessage::kMemberReport:
            return take_health(check.known(*from.mutable_member_report()), check);
        case schema::PeerMessage::kLeasesAsk:
            return own(from.mutable_leases_ask());
        case schema::PeerMessage::kLeasesAnswer:
            return own(from.mutable_leases_answer());
        case schema::PeerMessage::kSnapshotAsk:
            return own(from.mutable_snapshot_ask());
        case schema::PeerMessage::kSnapshotChunk:
            return own(from.mutable_snapshot_chunk());
        case schema::PeerMessage::kNotice:
            return paxos(from.mutable_notice());
        case schema::PeerMessage::kHandOverAsk:
            return own(from.mutable_hand_over_ask());
        case schema::PeerMessage::kStanding:
            return take_health(check.known(*from.mutable_standing()), check);
        case schema::PeerMessage::kCondition:
            return take_health(check.known(*from.mutable_condition()), check);
        case schema::PeerMessage::kBootstrapBase:
            return own(from.mutable_bootstrap_base());
        case schema::PeerMessage::MESSAGE_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

void put(const Hello& from, schema::Hello& to) {
    static_assert(fields_of<Hello> == 10);
    static_assert(fields_of<Run> == 2);
    to.set_format_level(from.format_level);
    to.set_cluster_id(from.cluster_id);
    to.set_member(from.member);
    to.set_incarnation(from.incarnation);
    to.set_boot(from.boot);
    to.set_alpha(from.alpha);
    to.set_version(from.version);
    to.set_peer_address(from.peer_address);
    for (const Run& run : from.runs) {
        auto& added = *to.add_runs();
        added.set_id(run.id);
        added.set_began(run.began);
    }
    to.set_writes(from.writes);
}

// None of them forgot what was written in the one before.
std::vector<Run> take_runs(schema::Hello& from, Check& check) {
    static_assert(fields_of<Run> == 2);
    check.that(!from.runs().empty() && from.runs().size() <= static_cast<int>(runs_max));
    check.that(from.boot() >= static_cast<std::uint64_t>(from.runs().size()));
    std::vector<Run> runs;
    std::uint64_t least = 0;
    for (auto& run : *from.mutable_runs()) {
        check.known(run);
        check.that(run.began() >= least);
        least = run.began();
        runs.push_back({.id = run.id(), .began = run.began()});
    }
    check.that(from.writes() >= least);
    return runs;
}

Hello take(schema::Hello& from, Check& check) {
    static_assert(fields_of<Hello> == 10);
    return {.format_level = from.format_level(),
            .cluster_id = check.text(from.mutable_cluster_id(), label_bytes_max),
            .member = check.member(from.member()),
            .incarnation = from.incarnation(),
            .boot = from.boot(),
            .alpha = from.alpha(),
            .version = check.text(from.mutable_version(), label_bytes_max),
            .peer_address = check.text(from.mutable_peer_address(), address_bytes_max),
            .runs = take_runs(from, check),
            .writes = from.writes()};
}

}  // namespace

std::string encode_by_schema(const PeerMessage& message) {
    Scratch<schema::PeerMessage> envelope;
    std::visit([&envelope](const auto& alternative) { put(alternative, *envelope); }, message);
    return serialized(*envelope);
}

std::string encode_for(statemachine::FormatLevel receiver, const PeerMessage& message) {
    if (receiver >= statemachine::typed_health_level || !has_legacy_form(message))
        return encode(message);
    Scratch<schema::PeerMessage> envelope;
    std::visit([&envelope](const auto& alternative) { put(alternative, *envelope); }, message);
    convert_to_legacy_form(message, *envelope);
    return serialized(*envelope);
}

Result<PeerMessage> decode_peer_message_by_schema(std::string_view bytes) {
    return decoded<schema::PeerMessage, PeerMessage>(
        bytes, [](schema::PeerMessage& message, Check& check) { return take(message, check); });
}

std::string encode(const Hello& hello) {
    static_assert(fields_of<Hello> == 10);
    static_assert(fields_of<Run> == 2);
    Scratch<schema::Hello> message;
    put(hello, *message);
    return serialized(*message);
}

std::string encode(const Farewell& farewell) {
    static_assert(fields_of<Farewell> == 3);
    Scratch<schema::Farewell> message;
    put(farewell.hello, *message->mutable_hello());
    message->set_reason(farewell.reason);
    message->set_why(static_cast<schema::Farewell::Why>(farewell.why));
    return serialized(*message);
}

Result<Farewell> decode_farewell(std::string_view bytes) {
    static_assert(fields_of<Farewell> == 3);
    return decoded<schema::Farewell, Farewell>(bytes, [](schema::Farewell& message, Check& check) {
        check.that(message.has_hello());
        return Farewell{.hello = take(check.known(*message.mutable_hello()), check),
                        .why = check.alternative<Farewell::Why::set_back>(message.why()),
                        .reason = check.text(message.mutable_reason(), reason_bytes_max)};
    });
}

Result<Hello> decode_hello(std::string_view bytes) {
    return decoded<schema::Hello, Hello>(
        bytes, [](schema::Hello& message, Check& check) { return take(message, check); });
}

}  // namespace gavel::proto
