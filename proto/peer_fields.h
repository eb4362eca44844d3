#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "proto/access_fields.h"
#include "proto/encodings.h"
#include "proto/field_table.h"
#include "proto/health_forms.h"
#include "proto/paxos_fields.h"
#include "proto/peer_message.h"
#include "proto/row_order.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"

// The field tables of what members send each other.
namespace gavel::proto::wire {

// ---- Requests to the leader ---------------------------------------------------------------------

template <>
inline constexpr auto fields<Forward> = Fields{field<1, &Forward::entry, Text<command_bytes_max>>};

template <>
inline constexpr auto fields<KeepAlive> = Fields{
    field<1, &KeepAlive::number>,
    field<2, &KeepAlive::session>,
    field<3, &KeepAlive::caller, CallerIfAny>,
};

template <>
inline constexpr auto fields<KeepAliveAnswer> = Fields{
    field<1, &KeepAliveAnswer::number>,
    field<2, &KeepAliveAnswer::verdict, Enum<KeepAliveAnswer::Verdict::not_owner>>,
    field<3, &KeepAliveAnswer::expires_in, Duration>,
    field<4, &KeepAliveAnswer::leader_start>,
};

template <>
inline constexpr auto fields<LeasesAsk> = Fields{
    field<1, &LeasesAsk::number>,
    field<2, &LeasesAsk::sessions, Packed<leases_max>>,
};

template <>
inline constexpr auto fields<Lease> = Fields{
    field<1, &Lease::session>,
    field<2, &Lease::expires_in, Duration>,
};

template <>
inline constexpr auto fields<LeasesAnswer> = Fields{
    field<1, &LeasesAnswer::number>,
    field<2, &LeasesAnswer::leases, List<leases_max>>,
};

template <>
inline constexpr auto fields<HandOverAsk> = Fields{
    field<1, &HandOverAsk::to>,
    field<2, &HandOverAsk::force>,
};

// ---- Snapshots ----------------------------------------------------------------------------------

// Table 0 means no row.
inline bool has_table_or_no_key(const RowKey& row) {
    return row.table != Table{} || row.key.empty();
}

template <>
inline constexpr auto fields<RowKey> = Fields{
    field<1, &RowKey::table, Enum<Table::runs>>,
    field<2, &RowKey::key, Text<row_key_bytes_max>>,
    check<has_table_or_no_key>,
};

template <>
inline constexpr auto fields<EncodedRow> = Fields{
    field<1, &EncodedRow::key, Nested>,
    field<2, &EncodedRow::value, Text<snapshot_row_bytes_max>>,
};

inline bool resumes_only_a_named_snapshot(const SnapshotAsk& ask) {
    return ask.applied != 0 || ask.after == RowKey{};
}

template <>
inline constexpr auto fields<SnapshotAsk> = Fields{
    field<1, &SnapshotAsk::applied>,
    field<2, &SnapshotAsk::after, Nested>,
    check<resumes_only_a_named_snapshot>,
};

// Only the last chunk, which has the globals, may have a hash or lack rows.
inline bool is_valid_chunk(const SnapshotChunk& chunk) {
    if (chunk.globals.empty() && (chunk.rows.empty() || chunk.hash != 0)) return false;
    RowOrder order(chunk.after);
    for (const EncodedRow& row : chunk.rows) {
        if (!order.accept(row.key)) return false;
    }
    return true;
}

template <>
inline constexpr auto fields<SnapshotChunk> = Fields{
    field<1, &SnapshotChunk::applied, UpTo<unlimited, 1>>,
    field<2, &SnapshotChunk::after, Nested>,
    field<3, &SnapshotChunk::rows, List<unlimited>>,
    field<4, &SnapshotChunk::globals, Text<snapshot_globals_bytes_max>>,
    field<5, &SnapshotChunk::hash, Fixed64>,
    check<is_valid_chunk>,
};

// ---- Health -------------------------------------------------------------------------------------

using AlarmText = Text<alarm_bytes_max>;

template <>
inline constexpr auto fields<StateHash> = Fields{
    field<1, &StateHash::slot>,
    field<2, &StateHash::hash, Fixed64>,
};

template <>
inline constexpr auto fields<MemberHealth> = Fields{
    field<1, &MemberHealth::volume, Enum<VolumeState::unwritable>>,
    field<2, &MemberHealth::needs_snapshot>,
};

template <>
inline constexpr auto fields<ReportForm> = Fields{
    inner_field<1, &ReportForm::report, &MemberReport::applied>,
    inner_field<2, &ReportForm::report, &MemberReport::client_address, Label>,
    inner_field<3, &ReportForm::report, &MemberReport::version, Label>,
    inner_field<4, &ReportForm::report, &MemberReport::hashes, List<state_hashes_max>>,
    inner_field<6, &ReportForm::report, &MemberReport::durable>,
    inner_field<7, &ReportForm::report, &MemberReport::lacks_room>,
    inner_field<8, &ReportForm::report, &MemberReport::spares_room>,
    field<9, &ReportForm::health, Optional<Nested>>,
    inner_field<10, &ReportForm::report, &MemberReport::batched, Number, batch_level>,
    derived<&ReportForm::report, &MemberReport::volume>,
    derived<&ReportForm::report, &MemberReport::needs_snapshot>,
};

template <>
inline constexpr auto fields<BootstrapBase> = Fields{
    field<1, &BootstrapBase::is_decided>,
    field<2, &BootstrapBase::base>,
    field<3, &BootstrapBase::client_address, Label>,
    field<4, &BootstrapBase::version, Label>,
    field<5, &BootstrapBase::marked>,
};

template <>
inline constexpr auto fields<Standing> = Fields{
    field<1, &Standing::clock, Time>,
    field<2, &Standing::marked>,
    inner_field<3, &Standing::state, &StateHash::slot>,
    inner_field<4, &Standing::state, &StateHash::hash, Fixed64>,
    field<5, &Standing::marked_too, Packed<marked_too_max>>,
};

inline bool has_one_value_at_most(const AlarmValueForm& value) {
    return !value.number || !value.text;
}

template <>
inline constexpr auto fields<AlarmValueForm> = Fields{
    field<1, &AlarmValueForm::name, AlarmText>,
    field<2, &AlarmValueForm::number, Optional<Number>>,
    field<3, &AlarmValueForm::text, Optional<AlarmText>>,
    check<has_one_value_at_most>,
};

template <>
inline constexpr auto fields<AlarmForm> = Fields{
    field<1, &AlarmForm::code, AlarmText>,
    field<2, &AlarmForm::severity, Enum<AlarmSeverity::critical>>,
    field<3, &AlarmForm::member>,
    field<4, &AlarmForm::values, List<alarm_values_max>>,
};

template <>
inline constexpr auto fields<ConditionForm> = Fields{
    inner_field<1, &ConditionForm::condition, &Condition::ready>,
    inner_field<2, &ConditionForm::condition, &Condition::leader>,
    inner_field<3, &ConditionForm::condition, &Condition::level>,
    inner_field<4, &ConditionForm::condition, &Condition::compared>,
    inner_field<5, &ConditionForm::condition, &Condition::log_bytes>,
    inner_field<6, &ConditionForm::condition, &Condition::log_bytes_max>,
    inner_field<7, &ConditionForm::condition, &Condition::state_bytes>,
    inner_field<8, &ConditionForm::condition, &Condition::state_bytes_max>,
    // Number 9 is retired.
    field<10, &ConditionForm::alarms, List<told_alarms_max>>,
    inner_field<11, &ConditionForm::condition, &Condition::unreachable, Packed<marked_too_max>>,
    derived<&ConditionForm::condition, &Condition::alarms>,
};

// ---- The message --------------------------------------------------------------------------------

struct PaxosAlternatives {
    using Type = paxos::Message;
    static constexpr std::uint32_t field_number = 0;

    static void write(auto& sink, const Type& message) { alternatives<Type>.write(sink, message); }

    static bool owns(std::uint64_t tag) { return alternatives<Type>.owns(tag); }

    static void read(Reader& reader, std::uint64_t tag, PeerMessage& message) {
        alternatives<Type>.read(reader, tag, message.emplace<Type>());
    }
};

struct ReportAlternative : Alternative<18, MemberReport, Nested, first_level> {
    static void write(auto& sink, const MemberReport& report) {
        Tagged<field_number, Nested>::write(sink, form_of(report));
    }

    static void read(Reader& reader, std::uint64_t /*tag*/, PeerMessage& message) {
        ReportForm form;
        Nested::read(reader, form);
        require(form.health.has_value());
        message = with_health(std::move(form.report), *form.health);
    }
};

struct ConditionAlternative : Alternative<26, Condition, Nested, first_level> {
    static void write(auto& sink, const Condition& condition) {
        Tagged<field_number, Nested>::write(sink, form_of(condition));
    }

    static void read(Reader& reader, std::uint64_t /*tag*/, PeerMessage& message) {
        ConditionForm form;
        Nested::read(reader, form);
        Condition& condition = message.emplace<Condition>(std::move(form.condition));
        for (const AlarmForm& alarm : form.alarms) condition.alarms.push_back(alarm_in(alarm));
    }
};

template <>
inline constexpr auto alternatives<PeerMessage> = Alternatives{
    PaxosAlternatives(),
    alternative<5, Forward>,
    alternative<8, KeepAlive>,
    alternative<9, KeepAliveAnswer>,
    ReportAlternative(),
    alternative<19, LeasesAsk>,
    alternative<20, LeasesAnswer>,
    alternative<21, SnapshotAsk>,
    alternative<22, SnapshotChunk>,
    alternative<23, HandOverAsk>,
    alternative<25, Standing>,
    ConditionAlternative(),
    alternative<27, BootstrapBase>,
};

// ---- The handshake ------------------------------------------------------------------------------

template <>
inline constexpr auto fields<Run> = Fields{
    field<1, &Run::id, Fixed64>,
    field<2, &Run::began>,
};

// No run has forgotten what was written in the one before.
inline bool has_possible_runs(const Hello& hello) {
    return !hello.runs.empty() && hello.boot >= hello.runs.size() &&
           std::ranges::is_sorted(hello.runs, {}, &Run::began) &&
           hello.writes >= hello.runs.back().began;
}

template <>
inline constexpr auto fields<Hello> = Fields{
    field<1, &Hello::format_level>,
    field<2, &Hello::cluster_id, Label>,
    field<3, &Hello::member>,
    field<4, &Hello::incarnation, Fixed64>,
    field<5, &Hello::boot>,
    field<6, &Hello::alpha>,
    field<7, &Hello::version, Label>,
    field<8, &Hello::peer_address, Address>,
    field<9, &Hello::runs, List<runs_max>>,
    field<10, &Hello::writes>,
    check<has_possible_runs>,
};

template <>
inline constexpr auto fields<Farewell> = Fields{
    field<1, &Farewell::hello, Nested>,
    field<2, &Farewell::reason, Text<reason_bytes_max>>,
    field<3, &Farewell::why, Enum<Farewell::Why::set_back>>,
};

}  // namespace gavel::proto::wire
