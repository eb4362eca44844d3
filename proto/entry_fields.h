#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>

#include "proto/access_fields.h"
#include "proto/encodings.h"
#include "proto/field_table.h"
#include "statemachine/commands.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"
#include "statemachine/state.h"

// The field tables of an Entry, which is the value of one slot, and of its commands.
namespace gavel::proto::wire {

// ---- Sessions -----------------------------------------------------------------------------------

template <>
inline constexpr auto fields<ConsulTerms> = Fields{
    field<1, &ConsulTerms::node, Label>,
    field<2, &ConsulTerms::member>,
    field<3, &ConsulTerms::deletes_keys>,
    field<4, &ConsulTerms::ttl, Label>,
    field<5, &ConsulTerms::lock_delay_ns, ZigZag>,
};

template <>
inline constexpr auto fields<OpenSession> = Fields{
    field<1, &OpenSession::name, Label>,
    field<2, &OpenSession::ttl, Duration>,
    field<3, &OpenSession::lock_delay, Duration>,
    field<4, &OpenSession::metadata, Metadata>,
    field<9, &OpenSession::ends_with_locks>,
    field<10, &OpenSession::consul, Optional<Nested>>,
};

template <>
inline constexpr auto fields<Intervention> = Fields{
    field<1, &Intervention::author, Label>,
    field<2, &Intervention::reason, Label>,
    field<3, &Intervention::is_immediate>,
};

template <>
inline constexpr auto fields<EndSession> = Fields{
    field<1, &EndSession::session>,
    field<2, &EndSession::intervention, Optional<Nested>, one_holder_level>,
};

template <>
inline constexpr auto fields<ExpireSession> = Fields{
    field<1, &ExpireSession::session>,
    field<2, &ExpireSession::leader_start>,
};

template <>
inline constexpr auto fields<ExpireSessions> = Fields{
    field<1, &ExpireSessions::sessions, Packed<expired_sessions_max>>,
    field<2, &ExpireSessions::leader_start>,
};

// ---- Locks --------------------------------------------------------------------------------------

template <class Request>
bool has_limit_only_if_shared(const Request& request) {
    return request.mode == LockMode::shared || request.limit == 0;
}

using RunLabel = Text<run_label_bytes_max>;
using Period = UpTo<job_period_ms_max>;

inline bool has_a_label_or_a_period(const RunTerms& terms) {
    if (terms.every == 0) return !terms.label.empty() && terms.offset == 0;
    return terms.every >= job_period_ms_min && terms.offset < terms.every;
}

template <>
inline constexpr auto fields<RunTerms> = Fields{
    field<1, &RunTerms::label, RunLabel>,
    field<2, &RunTerms::every, Period>,
    field<3, &RunTerms::offset, Period>,
    field<4, &RunTerms::attempts, UpTo<run_attempts_max, 1>>,
    check<has_a_label_or_a_period>,
};

template <class Request>
bool is_a_run_only_if_exclusive(const Request& request) {
    return request.mode == LockMode::exclusive || !request.details.run;
}

template <>
inline constexpr auto fields<AcquireLock> = Fields{
    field<1, &AcquireLock::name, LockName>,
    field<2, &AcquireLock::session>,
    inner_field<3, &AcquireLock::details, &LockDetails::metadata, Metadata>,
    field<4, &AcquireLock::wait, Duration>,
    field<5, &AcquireLock::mode, Enum<LockMode::shared>>,
    field<6, &AcquireLock::limit>,
    field<7, &AcquireLock::ttl, Duration>,
    field<8, &AcquireLock::leave_after, Duration>,
    field<9, &AcquireLock::session_name, Label>,
    field<10, &AcquireLock::lock_delay, Duration>,
    inner_field<11, &AcquireLock::details, &LockDetails::run, Optional<Nested>, job_level>,
    check<&is_a_run_only_if_exclusive<AcquireLock>>,
    check<&has_limit_only_if_shared<AcquireLock>>,
};

template <>
inline constexpr auto fields<AcquireLocks::Wanted> = Fields{
    field<1, &AcquireLocks::Wanted::name, LockName>,
    field<2, &AcquireLocks::Wanted::mode, Enum<LockMode::shared>>,
    field<3, &AcquireLocks::Wanted::limit>,
    check<&has_limit_only_if_shared<AcquireLocks::Wanted>>,
};

inline bool names_distinct_locks(const AcquireLocks& command) {
    std::set<std::string_view> names;
    for (const auto& wanted : command.locks) names.insert(wanted.name);
    return !names.empty() && names.size() == command.locks.size();
}

template <>
inline constexpr auto fields<AcquireLocks> = Fields{
    field<1, &AcquireLocks::session>,
    field<2, &AcquireLocks::locks, List<locks_per_command_max>>,
    inner_field<3, &AcquireLocks::details, &LockDetails::metadata, Metadata>,
    field<4, &AcquireLocks::wait, Duration>,
    field<5, &AcquireLocks::ttl, Duration>,
    field<6, &AcquireLocks::leave_after, Duration>,
    field<7, &AcquireLocks::session_name, Label>,
    field<8, &AcquireLocks::lock_delay, Duration>,
    derived<&AcquireLocks::details, &LockDetails::run>,  // It is never set.
    check<names_distinct_locks>,
};

template <>
inline constexpr auto fields<ReleaseLock> = Fields{
    field<1, &ReleaseLock::name, LockName>,
    field<2, &ReleaseLock::session, Optional<Number>>,
    field<3, &ReleaseLock::token, Optional<Number>>,
    field<4, &ReleaseLock::force>,
    field<5, &ReleaseLock::reason, Label>,
    field<6, &ReleaseLock::author, Label>,
    field<7, &ReleaseLock::asks_first>,
    field<8, &ReleaseLock::exit_code, Optional<UpTo<exit_code_max>>, job_level>,
    field<9, &ReleaseLock::was_not_started, Number, job_level>,
};

template <>
inline constexpr auto fields<LeaveQueue> = Fields{
    field<1, &LeaveQueue::name, LockName>,
    field<2, &LeaveQueue::session>,
    field<3, &LeaveQueue::attempt>,
    field<4, &LeaveQueue::member>,
};

template <>
inline constexpr auto fields<EndLockDelay> = Fields{
    field<1, &EndLockDelay::name, LockName>,
    field<2, &EndLockDelay::delayed_at>,
};

template <>
inline constexpr auto fields<ForgetJob> = Fields{field<1, &ForgetJob::lock, LockName>};

// ---- Keys ---------------------------------------------------------------------------------------

template <>
inline constexpr auto fields<Precondition> = Fields{
    field<1, &Precondition::kind, Enum<Precondition::Kind::none_matches>>,
    field<2, &Precondition::revisions, Packed<unlimited>>,
};

template <>
inline constexpr auto fields<Guard> = Fields{
    field<1, &Guard::lock, LockName>,
    field<2, &Guard::token>,
    field<3, &Guard::session>,
    field<4, &Guard::locks_held, Number, one_holder_level>,
};

using KeyTtl = UpTo<key_ttl_ms_max>;

template <class Put>
bool has_ttl_only_without_session(const Put& put) {
    return put.ttl == 0 || put.session == 0;
}

template <>
inline constexpr auto fields<PutKey> = Fields{
    field<1, &PutKey::key, KeyName>,
    field<2, &PutKey::value, KeyContent>,
    field<3, &PutKey::content_type, Label>,
    field<4, &PutKey::author, Label>,
    field<5, &PutKey::precondition, NestedIfSet>,
    field<6, &PutKey::session>,
    field<7, &PutKey::guard, Optional<Nested>>,
    field<10, &PutKey::reason, Label>,
    field<11, &PutKey::schema>,
    field<12, &PutKey::form, Enum<ValueForm::json>, one_holder_level>,
    field<13, &PutKey::ttl, KeyTtl, key_ttl_level>,
    check<&has_ttl_only_without_session<PutKey>>,
};

template <>
inline constexpr auto fields<DeleteKey> = Fields{
    field<1, &DeleteKey::key, KeyName>,
    field<2, &DeleteKey::author, Label>,
    field<3, &DeleteKey::precondition, NestedIfSet>,
    field<4, &DeleteKey::guard, Optional<Nested>>,
    field<10, &DeleteKey::reason, Label>,
};

inline FormatLevel level_of_prefix(const DeletePrefix& command) {
    return names_a_tree(command.key) ? one_holder_level : first_level;
}

template <>
inline constexpr auto fields<DeletePrefix> = Fields{
    field<1, &DeletePrefix::key, KeyName>,
    field<2, &DeletePrefix::author, Label>,
    field<3, &DeletePrefix::guard, Optional<Nested>>,
    field<10, &DeletePrefix::reason, Label>,
    field<11, &DeletePrefix::in_steps, Number, stepwise_delete_level>,
    field<12, &DeletePrefix::deleted_before, Number, stepwise_delete_level>,
    level_rule<level_of_prefix>,
};

inline bool fits_if_it_names_a_lock(const Compare& compare) {
    return compare.kind != Compare::Kind::token || compare.name.size() <= name_bytes_max;
}

inline FormatLevel level_of_kind(const Compare& compare) {
    return compare.kind == Compare::Kind::string ? one_holder_level : first_level;
}

template <>
inline constexpr auto fields<Compare> = Fields{
    field<1, &Compare::kind, Enum<Compare::Kind::string>>,
    field<2, &Compare::name, KeyName>,
    field<3, &Compare::number>,
    field<4, &Compare::value, KeyContent>,
    field<5, &Compare::session>,
    check<fits_if_it_names_a_lock>,
    level_rule<level_of_kind>,
};

template <>
inline constexpr auto fields<PutOperation> = Fields{
    field<1, &PutOperation::key, KeyName>,
    field<2, &PutOperation::value, KeyContent>,
    field<3, &PutOperation::content_type, Label>,
    field<4, &PutOperation::session>,
    field<5, &PutOperation::schema>,
    field<6, &PutOperation::form, Enum<ValueForm::json>, one_holder_level>,
    field<7, &PutOperation::ttl, KeyTtl, key_ttl_level>,
    check<&has_ttl_only_without_session<PutOperation>>,
};

inline FormatLevel level_of_deletion(const DeleteOperation& operation) {
    return operation.recursive && names_a_tree(operation.key) ? one_holder_level : first_level;
}

template <>
inline constexpr auto fields<DeleteOperation> = Fields{
    field<1, &DeleteOperation::key, KeyName>,
    field<2, &DeleteOperation::recursive>,
    level_rule<level_of_deletion>,
};

template <>
inline constexpr auto fields<GetOperation> = Fields{field<1, &GetOperation::key, KeyName>};

template <>
inline constexpr auto alternatives<Operation> = Alternatives{
    alternative<1, PutOperation>,
    alternative<2, DeleteOperation>,
    alternative<3, GetOperation>,
};

inline bool has_few_enough_parts(const Transact& command) {
    return command.compares.size() + command.then.size() + command.otherwise.size() <=
           transaction_parts_max;
}

template <>
inline constexpr auto fields<Transact> = Fields{
    field<1, &Transact::compares, List<transaction_parts_max>>,
    field<2, &Transact::then, List<transaction_parts_max>>,
    field<3, &Transact::otherwise, List<transaction_parts_max>>,
    field<4, &Transact::author, Label>,
    field<5, &Transact::guard, Optional<Nested>>,
    field<10, &Transact::reason, Label>,
    check<has_few_enough_parts>,
};

template <>
inline constexpr auto fields<RollBack> = Fields{
    field<1, &RollBack::target, KeyName>,
    field<2, &RollBack::is_prefix>,
    field<3, &RollBack::to>,
    field<4, &RollBack::author, Label>,
    field<5, &RollBack::reason, Label>,
    field<6, &RollBack::judged, Fixed64>,
    field<7, &RollBack::guard, Optional<Nested>>,
    field<8, &RollBack::if_as_at, Optional<Number>>,
    field<9, &RollBack::except, List<rollback_exceptions_max, KeyName>, one_holder_level>,
};

// Permissions are checked for the prefix alone.
template <class Tree>
bool has_only_puts_of_its_tree(const Tree& tree) {
    return std::ranges::all_of(tree.puts, [&tree](const PutOperation& put) {
        return put.key.starts_with(tree.prefix) && put.session == 0 && put.ttl == 0;
    });
}

template <>
inline constexpr auto fields<StagePuts> = Fields{
    field<1, &StagePuts::prefix, KeyName>,
    field<2, &StagePuts::puts, List<puts_per_part_max>>,
    check<has_only_puts_of_its_tree<StagePuts>>,
};

template <>
inline constexpr auto fields<DiscardPuts> = Fields{
    field<1, &DiscardPuts::prefix, KeyName>,
    field<2, &DiscardPuts::parts, Packed<staged_parts_max>>,
};

template <>
inline constexpr auto fields<ApplyTree> = Fields{
    field<1, &ApplyTree::prefix, KeyName>,
    field<2, &ApplyTree::parts, Packed<staged_parts_max>>,
    field<3, &ApplyTree::puts, List<puts_per_part_max>>,
    field<4, &ApplyTree::prunes>,
    field<5, &ApplyTree::if_as_at, Optional<Number>>,
    field<6, &ApplyTree::author, Label>,
    field<7, &ApplyTree::guard, Optional<Nested>>,
    field<8, &ApplyTree::reason, Label>,
    check<has_only_puts_of_its_tree<ApplyTree>>,
};

using TagName = Text<tag_name_bytes_max>;

template <>
inline constexpr auto fields<SetTag> = Fields{
    field<1, &SetTag::name, TagName>,
    field<2, &SetTag::prefix, KeyName>,
    field<3, &SetTag::revision, Optional<Number>>,
    field<4, &SetTag::replaces>,
    field<5, &SetTag::author, Label>,
    field<6, &SetTag::reason, Label>,
};

template <>
inline constexpr auto fields<RemoveTag> = Fields{
    field<1, &RemoveTag::name, TagName>,
    field<2, &RemoveTag::prefix, KeyName>,
};

template <>
inline constexpr auto fields<ErasePast> = Fields{field<1, &ErasePast::key, KeyName>};

template <class WithSchema>
bool is_long_only_if_extended(const WithSchema& schema) {
    return schema.is_extended || schema.text.size() <= schema_bytes_max;
}

template <>
inline constexpr auto fields<SetSchema> = Fields{
    field<1, &SetSchema::prefix, KeyName>,
    field<2, &SetSchema::text, Text<extended_schema_bytes_max>>,
    field<3, &SetSchema::author, Label>,
    field<4, &SetSchema::only_replaces>,
    field<5, &SetSchema::is_extended, Number, extended_schema_level>,
    check<&is_long_only_if_extended<SetSchema>>,
};

template <>
inline constexpr auto fields<SetQuota> = Fields{
    field<1, &SetQuota::prefix, KeyName>,
    inner_field<2, &SetQuota::bounds, &QuotaBounds::bytes, Optional<Number>>,
    inner_field<3, &SetQuota::bounds, &QuotaBounds::keys, Optional<Number>>,
    inner_field<4, &SetQuota::bounds, &QuotaBounds::sessions, Optional<Number>>,
    field<5, &SetQuota::only_replaces>,
};

inline FormatLevel level_of_form(const ConsulOperation& operation) {
    return operation.puts() && operation.form != ValueForm::stated ? one_holder_level : first_level;
}

template <>
inline constexpr auto fields<ConsulOperation> = Fields{
    field<1, &ConsulOperation::verb, Enum<ConsulOperation::Verb::unknown>>,
    field<2, &ConsulOperation::key, KeyName>,
    field<3, &ConsulOperation::value, KeyContent>,
    field<4, &ConsulOperation::content_type, Label>,
    field<5, &ConsulOperation::flags>,
    field<6, &ConsulOperation::index>,
    field<7, &ConsulOperation::session>,
    field<8, &ConsulOperation::schema>,
    field<9, &ConsulOperation::form, Enum<ValueForm::json>>,
    level_rule<level_of_form>,
};

template <>
inline constexpr auto fields<ConsulTransact> = Fields{
    field<1, &ConsulTransact::operations, List<consul_operations_max>>,
};

template <>
inline constexpr auto fields<EndKeyDelays> = Fields{
    field<1, &EndKeyDelays::begun>,
    field<2, &EndKeyDelays::delay, Duration>,
};

// ---- The cluster --------------------------------------------------------------------------------

template <>
inline constexpr auto fields<LeaderStart> = Fields{field<1, &LeaderStart::leader>};

template <>
inline constexpr auto fields<AddMember> = Fields{
    field<1, &AddMember::name, Label>,
    field<2, &AddMember::peer_address, Address>,
    field<3, &AddMember::incarnation, Fixed64>,
    field<4, &AddMember::wants_vote>,
    field<5, &AddMember::newest_level>,
};

template <>
inline constexpr auto fields<SetRole> = Fields{
    field<1, &SetRole::member>,
    field<2, &SetRole::role, Enum<Role::learner>>,
};

template <>
inline constexpr auto fields<RemoveMember> = Fields{field<1, &RemoveMember::member>};

template <>
inline constexpr auto fields<SetAddress> = Fields{
    field<1, &SetAddress::member>,
    field<2, &SetAddress::peer_address, Address>,
};

template <>
inline constexpr auto alternatives<MemberChange> = Alternatives{
    alternative<1, AddMember>,
    alternative<2, SetRole>,
    alternative<3, RemoveMember>,
    alternative<4, SetAddress>,
};

template <>
inline constexpr auto fields<ChangeMembers> = Fields{
    field<1, &ChangeMembers::based_on>,
    field<2, &ChangeMembers::changes, List<member_changes_max>>,
    field<3, &ChangeMembers::author, Label>,
    field<4, &ChangeMembers::reason, Label>,
};

template <>
inline constexpr auto fields<PinMembers::Pin> = Fields{
    field<1, &PinMembers::Pin::member>,
    field<2, &PinMembers::Pin::incarnation, Fixed64>,
};

template <>
inline constexpr auto fields<PinMembers::Key> = Fields{
    field<1, &PinMembers::Key::member>,
    field<2, &PinMembers::Key::sha256, Text<key_digest_bytes_max>>,
};

template <>
inline constexpr auto fields<PinMembers> = Fields{
    field<1, &PinMembers::pins, List<member_changes_max>>,
    field<2, &PinMembers::keys, List<keys_per_member_max>, one_holder_level>,
};

inline FormatLevel target_level(const RaiseLevel& command) { return command.level; }

template <>
inline constexpr auto fields<RaiseLevel> = Fields{
    field<1, &RaiseLevel::level, UpTo<newest_level, first_level + 1>>,
    field<2, &RaiseLevel::epoch>,
    level_rule<target_level>,
};

// ---- Access control -----------------------------------------------------------------------------

struct InterventionIfSet : NestedIfSet {
    static constexpr bool accepts_default = true;
};

template <>
inline constexpr auto fields<ChangeAccess> = Fields{
    field<1, &ChangeAccess::change, Nested>,
    field<2, &ChangeAccess::precondition, NestedIfSet>,
    field<3, &ChangeAccess::now>,
    field<4, &ChangeAccess::intervention, InterventionIfSet, one_holder_level>,
};

template <>
inline constexpr auto fields<NoteTokenUses> = Fields{
    field<1, &NoteTokenUses::tokens, Packed<noted_tokens_max, Fixed64>>,
};

// ---- The entry ----------------------------------------------------------------------------------

// A command has no default level, so that a new one cannot forget it. `first_level` stands for all
// levels that serve clients.
template <std::uint32_t number, class Type, FormatLevel level>
inline constexpr Alternative<number, Type, Nested, level> command_field{};

template <>
inline constexpr auto alternatives<Command> = Alternatives{
    command_field<5, LeaderStart, first_level>,
    command_field<6, OpenSession, first_level>,
    command_field<7, EndSession, first_level>,
    command_field<8, ExpireSession, first_level>,
    command_field<9, AcquireLock, first_level>,
    command_field<10, ReleaseLock, first_level>,
    command_field<11, LeaveQueue, first_level>,
    command_field<12, EndLockDelay, first_level>,
    command_field<13, PutKey, first_level>,
    command_field<14, DeleteKey, first_level>,
    command_field<15, ChangeMembers, first_level>,
    command_field<16, PinMembers, first_level>,
    command_field<17, AcquireLocks, first_level>,
    command_field<18, Transact, first_level>,
    command_field<19, DeletePrefix, first_level>,
    command_field<20, RollBack, first_level>,
    command_field<21, SetSchema, first_level>,
    command_field<22, SetQuota, first_level>,
    command_field<23, ExpireSessions, first_level>,
    command_field<24, RaiseLevel, first_level>,
    command_field<25, ChangeAccess, first_level>,
    command_field<26, NoteTokenUses, first_level>,
    command_field<27, ErasePast, first_level>,
    command_field<28, ConsulTransact, first_level>,
    command_field<29, EndKeyDelays, first_level>,
    command_field<30, ResumeLocks, one_holder_level>,
    command_field<40, StagePuts, tree_level>,
    command_field<41, DiscardPuts, tree_level>,
    command_field<42, ApplyTree, tree_level>,
    command_field<43, SetTag, tree_level>,
    command_field<44, RemoveTag, tree_level>,
    command_field<45, ForgetJob, job_level>,
    command_field<46, ExpireKeys, key_ttl_level>,
};

template <>
inline constexpr auto fields<IdempotencyKey> = Fields{
    field<1, &IdempotencyKey::key, Text<idempotency_key_bytes_max>>,
    field<2, &IdempotencyKey::fingerprint, Fixed64>,
    field<3, &IdempotencyKey::storage_is_low>,
};

template <>
inline constexpr auto fields<Reading> = Fields{
    field<1, &Reading::ballot>,
    field<2, &Reading::at, Time>,
};

struct Stamp : Fixed<TimeMs> {
    static constexpr bool is_required = true;

    static bool is_omitted(TimeMs /*stamp*/) { return false; }
};

// The leader appends these three fields to an encoded entry, so they have the highest numbers. The
// stamp is always present, comes last and has a fixed size, so that the leader can replace it.
inline constexpr auto reading_field = field<2045, &Entry::reading, Optional<Nested>>;
inline constexpr auto spares_room_field = field<2046, &Entry::spares_room>;
inline constexpr auto stamp_field = field<2047, &Entry::stamp, Stamp>;

template <>
inline constexpr auto fields<Entry> = Fields{
    inner_field<1, &Entry::request, &RequestId::member>,
    inner_field<2, &Entry::request, &RequestId::boot>,
    inner_field<3, &Entry::request, &RequestId::number>,
    field<4, &Entry::idempotency, Optional<Nested>>,
    choice<Command, &Entry::command>,
    field<2044, &Entry::caller, CallerIfAny>,
    reading_field,
    spares_room_field,
    stamp_field,
};

// From level 9 on, a slot may hold several entries. They are encoded as their origins sent them,
// and the leader's three fields apply to all. No entry starts with the tag of the first field.
struct Batch {
    std::vector<std::string_view> entries{};
    std::optional<Reading> reading{};
    bool spares_room{};
    TimeMs stamp{};
};

inline bool has_several_entries(const Batch& batch) { return batch.entries.size() > 1; }

template <>
inline constexpr auto fields<Batch> = Fields{
    field<2043, &Batch::entries, List<commands_per_slot_max, Text<command_bytes_max, 1>>>,
    field<2045, &Batch::reading, Optional<Nested>>,
    field<2046, &Batch::spares_room>,
    field<2047, &Batch::stamp, Stamp>,
    check<has_several_entries>,
};

}  // namespace gavel::proto::wire
