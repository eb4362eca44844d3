#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>

#include "proto/access_fields.h"
#include "proto/encodings.h"
#include "proto/entry_fields.h"
#include "proto/field_table.h"
#include "proto/outcome_fields.h"
#include "statemachine/keys/key_view.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"
#include "statemachine/state.h"

// The field tables of the state's rows, and of the globals that are written with every commit.
namespace gavel::proto::wire {

// ---- Sessions and locks -------------------------------------------------------------------------

inline bool has_valid_ending(const Session& session) {
    return !session.ending || session.ending == ReleaseReason::session_ended ||
           session.ending == ReleaseReason::session_expired;
}

template <>
inline constexpr auto fields<Session> = Fields{
    field<1, &Session::id>,
    field<2, &Session::name, Label>,
    field<3, &Session::ttl, Duration>,
    field<4, &Session::lock_delay, Duration>,
    field<5, &Session::metadata, Metadata>,
    field<6, &Session::created_at>,
    field<7, &Session::ending, Optional<Enum<ReleaseReason::forced>>>,
    field<11, &Session::ends_with_locks>,
    field<12, &Session::owner>,
    field<13, &Session::dismissed>,
    field<14, &Session::dismissed_by, Label>,
    field<15, &Session::dismissed_for, Label>,
    field<16, &Session::consul, Optional<Nested>>,
    field<17, &Session::dismissed_identity, Label, one_holder_level>,
    check<has_valid_ending>,
};

template <>
inline constexpr auto fields<Holder> = Fields{
    field<1, &Holder::session>,
    field<2, &Holder::token>,
    field<3, &Holder::since>,
    inner_field<4, &Holder::details, &LockDetails::metadata, Metadata>,
    field<5, &Holder::lock, LockName>,
    field<6, &Holder::mode, Enum<LockMode::shared>>,
    field<7, &Holder::limit>,
    inner_field<8, &Holder::details, &LockDetails::run, Optional<Nested>, job_level>,
};

template <>
inline constexpr auto fields<LastRelease> = Fields{
    field<1, &LastRelease::session>,
    field<2, &LastRelease::token>,
    field<3, &LastRelease::at>,
    field<4, &LastRelease::revision>,
    field<5, &LastRelease::reason, Enum<ReleaseReason::forced>>,
    field<6, &LastRelease::author, Label>,
    field<7, &LastRelease::comment, Label>,
    field<8, &LastRelease::identity, AccessNameOrNone>,
    field<9, &LastRelease::session_name, Label>,
};

template <>
inline constexpr auto fields<Lock> = Fields{
    field<1, &Lock::name, LockName>,
    // Number 2 is reserved.
    field<3, &Lock::last_release, Optional<Nested>>,
    field<4, &Lock::delay, Duration>,
    field<5, &Lock::delayed_at>,
    field<6, &Lock::delayed_since>,
    field<7, &Lock::delay_ends, Duration, 2>,
    field<8, &Lock::delay_owner>,
};

template <>
inline constexpr auto fields<Waiter> = Fields{
    field<1, &Waiter::lock, LockName>,
    field<2, &Waiter::session>,
    field<3, &Waiter::place>,
    field<4, &Waiter::attempt>,
    field<5, &Waiter::wait, Duration>,
    field<6, &Waiter::since>,
    inner_field<7, &Waiter::details, &LockDetails::metadata, Metadata>,
    field<8, &Waiter::idempotency_key, Text<idempotency_key_bytes_max>>,
    field<9, &Waiter::mode, Enum<LockMode::shared>>,
    field<10, &Waiter::limit>,
    field<11, &Waiter::caller, CallerIfAny>,
    field<12, &Waiter::identity>,
    field<13, &Waiter::leave_after, Duration>,
    field<14, &Waiter::member>,
    inner_field<15, &Waiter::details, &LockDetails::run, Optional<Nested>, job_level>,
};

// ---- Jobs (level 9) -----------------------------------------------------------------------------

template <>
inline constexpr auto fields<Job> = Fields{
    field<1, &Job::lock, LockName>,
    field<2, &Job::every, Period>,
    field<3, &Job::offset, Period>,
    field<4, &Job::attempts, UpTo<run_attempts_max>>,
    field<5, &Job::created_at>,
    field<6, &Job::succeeded_at>,
    field<7, &Job::failures>,
    field<8, &Job::forgotten, RunLabel>,
    field<9, &Job::owner>,
};

template <>
inline constexpr auto fields<JobRun> = Fields{
    field<1, &JobRun::lock, LockName>,
    field<2, &JobRun::token>,
    field<3, &JobRun::label, RunLabel>,
    field<4, &JobRun::attempt, UpTo<run_attempts_max>>,
    field<5, &JobRun::session>,
    field<6, &JobRun::host, Label>,
    field<7, &JobRun::identity, AccessNameOrNone>,
    field<8, &JobRun::started_at>,
    field<9, &JobRun::ended_at>,
    field<10, &JobRun::state, Enum<RunState::interrupted>>,
    field<11, &JobRun::exit_code, UpTo<exit_code_max>>,
};

// ---- Keys ---------------------------------------------------------------------------------------

template <>
inline constexpr auto fields<KeyMarks> = Fields{
    field<1, &KeyMarks::flags>,
    field<2, &KeyMarks::lock_index>,
    field<3, &KeyMarks::holder>,
};

template <class Key>
inline constexpr auto key_fields = Fields{
    field<1, &Key::key, KeyName>,
    field<2, &Key::value, KeyContent>,
    field<3, &Key::content_type, CommonText<label_bytes_max>>,
    field<4, &Key::author, CommonText<label_bytes_max>>,
    field<5, &Key::created>,
    field<6, &Key::modified>,
    field<7, &Key::version>,
    field<8, &Key::modified_at>,
    field<9, &Key::session>,
    field<10, &Key::reason, CommonText<label_bytes_max>>,
    field<11, &Key::schema>,
    field<12, &Key::deleted_before>,
    field<13, &Key::identity, CommonText<access_name_bytes_max>>,
    field<14, &Key::marks, NestedIfSet>,
    field<15, &Key::ttl, KeyTtl, key_ttl_level>,
    field<16, &Key::expires_at, Duration, key_ttl_level>,
};

template <>
inline constexpr auto fields<KeyValue> = key_fields<KeyValue>;

template <>
inline constexpr auto fields<KeyView> = key_fields<KeyView>;

template <>
inline constexpr auto fields<KeyDeletion> = Fields{
    field<1, &KeyDeletion::key, KeyName>,
    field<2, &KeyDeletion::revision>,
    field<3, &KeyDeletion::version>,
    field<4, &KeyDeletion::at>,
    field<5, &KeyDeletion::author, Label>,
    field<6, &KeyDeletion::reason, Label>,
    field<7, &KeyDeletion::identity, AccessNameOrNone>,
    field<8, &KeyDeletion::is_expiry, Number, key_ttl_level>,
};

template <>
inline constexpr auto alternatives<KeyRecord> = Alternatives{
    alternative<1, Ptr<KeyValue>, Shared>,
    alternative<2, Ptr<KeyDeletion>, Shared>,
};

template <>
inline constexpr auto fields<PastVersion> = Fields{
    choice<KeyRecord, &PastVersion::change>,
    field<3, &PastVersion::over>,
    field<4, &PastVersion::over_at>,
};

template <>
inline constexpr auto fields<KeyDelay> = Fields{
    field<1, &KeyDelay::key, KeyName>,
    field<2, &KeyDelay::begun>,
    field<3, &KeyDelay::delay, Duration>,
    field<4, &KeyDelay::owner>,
};

template <>
inline constexpr auto fields<Schema> = Fields{
    field<1, &Schema::prefix, KeyName>,
    field<2, &Schema::text, Text<extended_schema_bytes_max, 1>>,
    field<3, &Schema::author, Label>,
    field<4, &Schema::revision>,
    field<5, &Schema::set_at>,
    field<6, &Schema::is_extended, Number, extended_schema_level>,
    check<&is_long_only_if_extended<Schema>>,
};

inline bool has_a_bound(const Quota& quota) { return quota.bounds.any(); }

template <>
inline constexpr auto fields<Quota> = Fields{
    field<1, &Quota::prefix, KeyName>,
    inner_field<2, &Quota::bounds, &QuotaBounds::bytes, Optional<Number>>,
    inner_field<3, &Quota::bounds, &QuotaBounds::keys, Optional<Number>>,
    inner_field<4, &Quota::bounds, &QuotaBounds::sessions, Optional<Number>>,
    check<has_a_bound>,
};

// ---- Trees (level 9) ----------------------------------------------------------------------------

template <>
inline constexpr auto fields<Tag> = Fields{
    field<1, &Tag::id>,
    field<2, &Tag::name, TagName>,
    field<3, &Tag::prefix, KeyName>,
    field<4, &Tag::revision>,
    field<5, &Tag::keys>,
    field<6, &Tag::bytes>,
    field<7, &Tag::set_at>,
    field<8, &Tag::author, Label>,
    field<9, &Tag::reason, Label>,
    field<10, &Tag::identity, Label>,
};

inline bool has_a_value(const TaggedValue& kept) { return kept.value != nullptr; }

template <>
inline constexpr auto fields<TaggedValue> = Fields{
    field<1, &TaggedValue::tag>,
    field<2, &TaggedValue::value, Shared>,
    check<has_a_value>,
};

template <>
inline constexpr auto fields<StagedPart> = Fields{
    field<1, &StagedPart::id>,
    field<2, &StagedPart::prefix, KeyName>,
    field<3, &StagedPart::puts, List<puts_per_part_max>>,
    field<4, &StagedPart::at, Duration>,
    check<has_only_puts_of_its_tree<StagedPart>>,
};

// ---- The history of watches ---------------------------------------------------------------------

template <>
inline constexpr auto fields<KeyDeletedEvent> = Fields{
    field<1, &KeyDeletedEvent::key, KeyName>,
    field<2, &KeyDeletedEvent::version>,
    field<3, &KeyDeletedEvent::is_expiry, Number, key_ttl_level>,
};

template <>
inline constexpr auto fields<LockEvent> = Fields{
    field<1, &LockEvent::lock, LockName>,
    field<2, &LockEvent::change, Enum<LockEvent::Change::delay_ended>>,
    field<3, &LockEvent::session>,
    field<4, &LockEvent::token>,
    field<5, &LockEvent::mode, Enum<LockMode::shared>>,
    field<6, &LockEvent::author, Label>,
    field<7, &LockEvent::comment, Label>,
    field<8, &LockEvent::identity, AccessNameOrNone>,
};

// The change `moved` came with level 2.
template <>
inline constexpr auto fields<MemberEvent> = Fields{
    field<1, &MemberEvent::member>,
    field<2, &MemberEvent::name, Label>,
    field<3, &MemberEvent::peer_address, Address>,
    field<4, &MemberEvent::change, Enum<MemberEvent::Change::moved>>,
    field<5, &MemberEvent::role, Enum<Role::learner>>,
    field<6, &MemberEvent::epoch>,
    field<7, &MemberEvent::first_slot>,
};

template <>
inline constexpr auto alternatives<EventBody> = Alternatives{
    alternative<4, KeyPutEvent, Unwrapped<&KeyPutEvent::value, Shared>>,
    alternative<5, KeyDeletedEvent>,
    alternative<6, LockEvent>,
    alternative<7, MemberEvent>,
};

template <>
inline constexpr auto fields<Event> = Fields{
    field<1, &Event::revision>,
    field<2, &Event::index>,
    field<3, &Event::last>,
    choice<EventBody, &Event::body>,
    // These two are copied from the Change.
    derived<&Event::at>,
    derived<&Event::signature>,
};

template <>
inline constexpr auto fields<Signature> = Fields{
    field<1, &Signature::author, Label>,
    field<2, &Signature::reason, Label>,
    field<3, &Signature::identity, AccessNameOrNone>,
};

template <>
inline constexpr auto fields<Change> = Fields{
    field<1, &Change::revision>,
    field<2, &Change::at>,
    // The events of a large forced release store their texts only once (proto/codec.cc).
    field<3, &Change::events, List<unlimited>>,
    field<4, &Change::signature, Shared>,
};

// Level 9. The state machine validates the records when it loads them.
template <>
inline constexpr auto fields<LogSegment> = Fields{
    field<1, &LogSegment::number>,
    field<2, &LogSegment::records, Text<segment_bytes_max, 1>>,
};

// Level 8. The pattern is a prefix of this text: a digit for the category, a name, and a zero byte.
// The digit is "0" for members, "2" for keys or "4" for locks, plus one if the name has a slash.
template <>
inline constexpr auto fields<HistoryGap> = Fields{
    field<1, &HistoryGap::kind, Enum<HistoryGap::Kind::key_history>>,
    field<2, &HistoryGap::pattern, Text<key_name_bytes_max + 2>>,
    field<3, &HistoryGap::through>,
};

// ---- Deduplication ------------------------------------------------------------------------------

template <>
inline constexpr auto fields<RequestRecord> = Fields{
    inner_field<1, &RequestRecord::request, &RequestId::member>,
    inner_field<2, &RequestRecord::request, &RequestId::boot>,
    inner_field<3, &RequestRecord::request, &RequestId::number>,
    field<4, &RequestRecord::revision>,
    field<5, &RequestRecord::outcome, Nested>,
};

template <>
inline constexpr auto fields<IdempotencyRecord> = Fields{
    field<1, &IdempotencyRecord::key, Text<idempotency_key_bytes_max>>,
    field<2, &IdempotencyRecord::fingerprint, Fixed64>,
    field<3, &IdempotencyRecord::revision>,
    field<4, &IdempotencyRecord::expires_at>,
    field<5, &IdempotencyRecord::outcome, Nested>,
    field<6, &IdempotencyRecord::owner>,
};

// Level 8.
template <>
inline constexpr auto fields<WriteRecord> = Fields{
    inner_field<1, &WriteRecord::name, &WriteName::high, Fixed64>,
    inner_field<2, &WriteRecord::name, &WriteName::low, Fixed64>,
    inner_field<3, &WriteRecord::name, &WriteName::owner>,
    field<4, &WriteRecord::sequence>,
    field<5, &WriteRecord::fingerprint, Fixed64>,
    field<6, &WriteRecord::revision>,
    field<7, &WriteRecord::at, Duration>,
    field<8, &WriteRecord::pool, Enum<KeyPool::administration>>,
    field<9, &WriteRecord::outcome, Nested>,
};

// ---- Globals ------------------------------------------------------------------------------------

template <>
inline constexpr auto fields<Member> = Fields{
    field<1, &Member::id>,
    field<2, &Member::name, Label>,
    field<3, &Member::peer_address, Address>,
    field<4, &Member::role, Enum<Role::learner>>,
    field<5, &Member::incarnation, Fixed64>,
    field<6, &Member::wants_vote>,
};

inline bool has_ascending_ids(const Epoch& epoch) {
    return std::ranges::adjacent_find(epoch.members, std::greater_equal(), &Member::id) ==
           epoch.members.end();
}

template <>
inline constexpr auto fields<Epoch> = Fields{
    field<1, &Epoch::number>,
    field<2, &Epoch::first_slot>,
    field<3, &Epoch::members, List<unlimited>>,
    check<has_ascending_ids>,
};

template <>
inline constexpr auto fields<RemovedMember> = Fields{
    field<1, &RemovedMember::id>,
    field<2, &RemovedMember::name, Label>,
    field<3, &RemovedMember::first_slot>,
    field<4, &RemovedMember::peer_address, Address, 2>,
    field<5, &RemovedMember::left_at, Duration, 2>,
};

template <>
inline constexpr auto fields<MemberKey> = Fields{
    field<1, &MemberKey::member>,
    field<2, &MemberKey::sha256, Text<key_digest_bytes_max>>,
    field<3, &MemberKey::is_removed>,
};

template <>
inline constexpr auto fields<RequestWindow> = Fields{
    field<1, &RequestWindow::member>,
    field<2, &RequestWindow::boot>,
    field<3, &RequestWindow::highest>,
    field<4, &RequestWindow::executed, Text<Limits{}.request_window / 8>>,
};

// Programs of level 1 do not know this field.
struct LevelAboveFirst : UpTo<newest_level> {
    static bool is_omitted(FormatLevel level) { return level <= first_level; }
};

template <>
inline constexpr auto fields<Globals> = Fields{
    inner_field<1, &Globals::slot, &Slot::number>,
    field<2, &Globals::time>,
    field<3, &Globals::leader_start>,
    field<4, &Globals::alpha>,
    field<5, &Globals::epochs, List<unlimited>>,
    field<6, &Globals::history_floor>,
    field<7, &Globals::rows_hash, Fixed64>,
    field<8, &Globals::next_member>,
    field<9, &Globals::removed, List<unlimited>>,
    field<10, &Globals::versions_floor>,
    field<15, &Globals::founded_at>,
    field<16, &Globals::level, LevelAboveFirst>,
    field<17, &Globals::elapsed, Duration, 2>,
    field<18, &Globals::claimable_from>,
    inner_field<19, &Globals::reading, &Reading::ballot>,
    inner_field<20, &Globals::reading, &Reading::at, Time, 2>,
    field<21, &Globals::keys_changed>,
    field<22, &Globals::sessions_changed>,
    field<23, &Globals::clients_floor>,
    field<24, &Globals::clients_floor_at, Duration>,
    field<25, &Globals::inherited_fingerprint, Fixed<std::uint32_t>, one_holder_level>,
    field<26, &Globals::locks_paused_until, Duration, one_holder_level>,
    inner_field<27, &Globals::longest_leases, &LongestLeases::current, Duration, one_holder_level>,
    inner_field<28, &Globals::longest_leases, &LongestLeases::previous, Duration, one_holder_level>,
    inner_field<29, &Globals::longest_leases, &LongestLeases::period_began, Duration,
                one_holder_level>,
    field<30, &Globals::member_keys, List<unlimited>, one_holder_level>,
    field<31, &Globals::request_windows, List<unlimited>, request_window_level>,
    field<32, &Globals::batched, Number, batch_level>,
    field<33, &Globals::next_segment, Number, change_log_level>,
    field<34, &Globals::open_segment, Text<Limits{}.segment_bytes>, change_log_level>,
    field<35, &Globals::erased_at, Number, change_log_level>,
};

}  // namespace gavel::proto::wire
