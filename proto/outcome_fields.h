#pragma once

#include "proto/access_fields.h"
#include "proto/encodings.h"
#include "proto/field_table.h"
#include "statemachine/limits.h"
#include "statemachine/outcomes.h"

// The field tables of outcomes, which some rows contain.
namespace gavel::proto::wire {

// ---- Sessions and locks -------------------------------------------------------------------------

template <>
inline constexpr auto fields<SessionOpened> = Fields{field<1, &SessionOpened::session>};

template <>
inline constexpr auto fields<SessionNotFound> = Fields{field<1, &SessionNotFound::session>};

template <>
inline constexpr auto fields<SessionEnding> = Fields{field<1, &SessionEnding::left>};

template <>
inline constexpr auto fields<LockGranted> = Fields{
    field<1, &LockGranted::token>,
    field<2, &LockGranted::since>,
    field<3, &LockGranted::fresh>,
    field<4, &LockGranted::session>,
    field<5, &LockGranted::label, Text<run_label_bytes_max>>,
    field<6, &LockGranted::attempt>,
};

template <>
inline constexpr auto fields<RunRefused> = Fields{
    field<1, &RunRefused::reason, Enum<RunRefused::Reason::label_too_old>>,
    field<2, &RunRefused::state, Enum<RunState::interrupted>>,
    field<3, &RunRefused::token>,
    field<4, &RunRefused::exit_code>,
    field<5, &RunRefused::label, Text<run_label_bytes_max>>,
};

template <>
inline constexpr auto fields<LockQueued> = Fields{
    field<1, &LockQueued::attempt>,
    field<2, &LockQueued::position>,
    field<3, &LockQueued::session>,
};

template <>
inline constexpr auto fields<LockHeld> = Fields{
    field<1, &LockHeld::holder>,
    field<2, &LockHeld::token>,
    field<3, &LockHeld::position>,
    field<4, &LockHeld::others>,
    field<5, &LockHeld::lock, LockName>,
};

template <>
inline constexpr auto fields<LockReleased> = Fields{field<1, &LockReleased::token>};

template <>
inline constexpr auto fields<NotHolder> = Fields{
    field<1, &NotHolder::holder>,
    field<2, &NotHolder::sharing>,
};

template <>
inline constexpr auto fields<Deadlock::Wait> = Fields{
    field<1, &Deadlock::Wait::session>,
    field<2, &Deadlock::Wait::lock, LockName>,
};

template <>
inline constexpr auto fields<Deadlock> = Fields{
    field<1, &Deadlock::cycle, List<deadlock_cycle_max>>,
    field<2, &Deadlock::length>,
};

template <>
inline constexpr auto fields<LockRefused> = Fields{
    field<1, &LockRefused::reason, Enum<LockRefused::Reason::run>>,
    field<2, &LockRefused::lock, LockName>,
    field<3, &LockRefused::limit>,
};

template <>
inline constexpr auto fields<StaleToken> = Fields{field<1, &StaleToken::live>};

// ---- Keys ---------------------------------------------------------------------------------------

template <>
inline constexpr auto fields<KeyPut> = Fields{
    field<1, &KeyPut::version>,
    field<2, &KeyPut::created>,
};

template <>
inline constexpr auto fields<PreconditionFailed> = Fields{field<1, &PreconditionFailed::present>};

template <>
inline constexpr auto fields<PrefixDeleted> = Fields{field<1, &PrefixDeleted::count>};

template <>
inline constexpr auto fields<PartlyDeleted> = Fields{field<1, &PartlyDeleted::count>};

template <>
inline constexpr auto fields<Transacted::Result> = Fields{
    field<1, &Transacted::Result::kind, Enum<Transacted::Result::Kind::got>>,
    field<2, &Transacted::Result::number>,
};

template <>
inline constexpr auto fields<Transacted> = Fields{
    field<1, &Transacted::succeeded>,
    field<2, &Transacted::failed>,
    field<3, &Transacted::results, List<transaction_parts_max>>,
};

template <>
inline constexpr auto fields<ConsulTransacted::Judged> = Fields{
    field<1, &ConsulTransacted::Judged::verdict, Enum<ConsulTransacted::Verdict::unknown_verb>>,
    field<2, &ConsulTransacted::Judged::number>,
};

template <>
inline constexpr auto fields<ConsulTransacted> = Fields{
    field<1, &ConsulTransacted::operations, List<consul_operations_max>>,
};

template <>
inline constexpr auto fields<RolledBack> = Fields{
    field<1, &RolledBack::restored>,
    field<2, &RolledBack::deleted>,
};

// The reason `changed` came with level 4, and the two after it with level 9.
template <>
inline constexpr auto fields<RollBackRefused> = Fields{
    field<1, &RollBackRefused::reason, Enum<RollBackRefused::Reason::unmatched>>,
    field<2, &RollBackRefused::key, KeyName>,
    field<3, &RollBackRefused::oldest>,
};

template <>
inline constexpr auto fields<TreeApplied> = Fields{
    field<1, &TreeApplied::created>,
    field<2, &TreeApplied::changed>,
    field<3, &TreeApplied::deleted>,
    field<4, &TreeApplied::unchanged>,
};

template <>
inline constexpr auto fields<TagSet> = Fields{
    field<1, &TagSet::revision>,
    field<2, &TagSet::keys>,
    field<3, &TagSet::bytes>,
    field<4, &TagSet::set_at>,
};

template <>
inline constexpr auto fields<TagRefused> = Fields{
    field<1, &TagRefused::reason, Enum<TagRefused::Reason::keeps_value>>,
    field<2, &TagRefused::name, Text<tag_name_bytes_max>>,
    field<3, &TagRefused::prefix, KeyName>,
};

template <>
inline constexpr auto fields<SchemaChanged> = Fields{field<1, &SchemaChanged::present>};

template <>
inline constexpr auto fields<PastErased> = Fields{field<1, &PastErased::values>};

// ---- Limits -------------------------------------------------------------------------------------

// The limits from `policies` on came with level 3, and those from `own_locks` on with level 8.
template <>
inline constexpr auto fields<LimitReached> = Fields{
    field<1, &LimitReached::what, Enum<LimitReached::What::jobs>>,
};

template <>
inline constexpr auto fields<TooMuch> = Fields{
    field<1, &TooMuch::what, Enum<TooMuch::What::undo_size>>,
};

template <>
inline constexpr auto fields<QuotaExceeded> = Fields{
    field<1, &QuotaExceeded::what, Enum<QuotaExceeded::What::sessions>>,
    field<2, &QuotaExceeded::prefix, KeyName>,
    field<3, &QuotaExceeded::limit>,
    field<4, &QuotaExceeded::used>,
    field<5, &QuotaExceeded::more>,
};

template <>
inline constexpr auto fields<IdempotencyKeyExpired> = Fields{
    field<1, &IdempotencyKeyExpired::retained, Duration>,
};

// ---- Members and access control -----------------------------------------------------------------

template <>
inline constexpr auto fields<MembersChanged> = Fields{
    field<1, &MembersChanged::epoch>,
    field<2, &MembersChanged::first_slot>,
    field<3, &MembersChanged::added, Packed<unlimited>>,
};

template <>
inline constexpr auto fields<EpochMismatch> = Fields{field<1, &EpochMismatch::present>};

// The reason `old_program` came with level 2.
template <>
inline constexpr auto fields<MembersRefused> = Fields{
    field<1, &MembersRefused::reason, Enum<MembersRefused::Reason::old_program>>,
    field<2, &MembersRefused::member>,
};

template <>
inline constexpr auto fields<Denied> = Fields{
    field<1, &Denied::why, Enum<Denied::Why::not_invited>>,
    field<2, &Denied::realm, Enum<Realm::members>>,
    field<3, &Denied::verbs>,
    // A recursive delete needs the prefix of the longest name, with its slash.
    field<4, &Denied::name, Text<key_name_bytes_max + 1>>,
    field<5, &Denied::is_prefix>,
};

template <>
inline constexpr auto fields<AccessChanged> = Fields{
    field<1, &AccessChanged::created>,
    field<2, &AccessChanged::token, Fixed64>,
    field<3, &AccessChanged::sessions_ended>,
};

template <>
inline constexpr auto fields<AccessRefused> = Fields{
    field<1, &AccessRefused::reason, Enum<AccessRefused::Reason::outdated_jwt>>,
    field<2, &AccessRefused::name, AccessNameOrNone>,
};

// ---- The outcome --------------------------------------------------------------------------------

template <>
inline constexpr auto alternatives<Outcome> = Alternatives{
    alternative<1, Done>,
    alternative<2, SessionOpened>,
    alternative<3, SessionEnded>,
    alternative<4, SessionNotFound>,
    alternative<5, LockGranted>,
    alternative<6, LockQueued>,
    alternative<7, LockHeld>,
    alternative<8, LockReleased>,
    alternative<9, LeftQueue>,
    alternative<10, NotHolder>,
    alternative<11, KeyPut>,
    alternative<12, KeyDeleted>,
    alternative<13, KeyNotFound>,
    alternative<14, PreconditionFailed>,
    alternative<15, LimitReached>,
    alternative<16, IdempotencyKeyReused>,
    alternative<17, RequestTooOld>,
    alternative<18, MembersChanged>,
    alternative<19, EpochMismatch>,
    alternative<20, MembersRefused>,
    alternative<21, Deadlock>,
    alternative<22, LockRefused>,
    alternative<26, Transacted>,
    alternative<27, StaleToken>,
    alternative<28, PrefixDeleted>,
    alternative<29, TooMuch>,
    alternative<31, RolledBack>,
    alternative<32, RollBackRefused>,
    alternative<34, QuotaExceeded>,
    alternative<35, StorageFull>,
    alternative<36, RuleNotFound>,
    alternative<37, SchemaChanged>,
    alternative<38, SessionEnding>,
    alternative<39, Denied>,
    alternative<40, AccessChanged>,
    alternative<41, AccessRefused>,
    alternative<42, PastErased>,
    alternative<43, ConsulTransacted>,
    alternative<44, IdempotencyKeyExpired>,
    alternative<45, PartlyDeleted>,
    alternative<46, TreeApplied>,
    alternative<47, TagSet>,
    alternative<48, TagRefused>,
    alternative<49, RunRefused>,
};

}  // namespace gavel::proto::wire
