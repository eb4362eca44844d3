#include "proto/outcome_codec.h"

#include "base/exhaustive.h"
#include "proto/consul_codec.h"
#include "proto/state.pb.h"
#include "statemachine/limits.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

void put_one(const Done&, schema::Outcome& to) {
    static_assert(fields_of<Done> == 0);
    to.mutable_done();
}

void put_one(const SessionOpened& from, schema::Outcome& to) {
    static_assert(fields_of<SessionOpened> == 1);
    to.mutable_session_opened()->set_session(from.session);
}

void put_one(const SessionEnded&, schema::Outcome& to) {
    static_assert(fields_of<SessionEnded> == 0);
    to.mutable_session_ended();
}

void put_one(const SessionNotFound& from, schema::Outcome& to) {
    static_assert(fields_of<SessionNotFound> == 1);
    to.mutable_session_not_found()->set_session(from.session);
}

void put_one(const LockGranted& from, schema::Outcome& to) {
    static_assert(fields_of<LockGranted> == 4);
    auto& outcome = *to.mutable_lock_granted();
    outcome.set_token(from.token);
    outcome.set_since(from.since);
    outcome.set_fresh(from.fresh);
    outcome.set_session(from.session);
}

void put_one(const LockQueued& from, schema::Outcome& to) {
    static_assert(fields_of<LockQueued> == 3);
    auto& outcome = *to.mutable_lock_queued();
    outcome.set_attempt(from.attempt);
    outcome.set_position(from.position);
    outcome.set_session(from.session);
}

void put_one(const LockHeld& from, schema::Outcome& to) {
    static_assert(fields_of<LockHeld> == 5);
    auto& outcome = *to.mutable_lock_held();
    outcome.set_holder(from.holder);
    outcome.set_token(from.token);
    outcome.set_position(from.position);
    outcome.set_others(from.others);
    outcome.set_lock(from.lock);
}

void put_one(const LockReleased& from, schema::Outcome& to) {
    static_assert(fields_of<LockReleased> == 1);
    to.mutable_lock_released()->set_token(from.token);
}

void put_one(const LeftQueue&, schema::Outcome& to) {
    static_assert(fields_of<LeftQueue> == 0);
    to.mutable_left_queue();
}

void put_one(const NotHolder& from, schema::Outcome& to) {
    static_assert(fields_of<NotHolder> == 2);
    auto& outcome = *to.mutable_not_holder();
    outcome.set_holder(from.holder);
    outcome.set_sharing(from.sharing);
}

void put_one(const KeyPut& from, schema::Outcome& to) {
    static_assert(fields_of<KeyPut> == 2);
    auto& outcome = *to.mutable_key_put();
    outcome.set_version(from.version);
    outcome.set_created(from.created);
}

void put_one(const KeyDeleted&, schema::Outcome& to) {
    static_assert(fields_of<KeyDeleted> == 0);
    to.mutable_key_deleted();
}

void put_one(const KeyNotFound&, schema::Outcome& to) {
    static_assert(fields_of<KeyNotFound> == 0);
    to.mutable_key_not_found();
}

void put_one(const PreconditionFailed& from, schema::Outcome& to) {
    static_assert(fields_of<PreconditionFailed> == 1);
    to.mutable_precondition_failed()->set_present(from.present);
}

void put_one(const LimitReached& from, schema::Outcome& to) {
    static_assert(fields_of<LimitReached> == 1);
    to.mutable_limit_reached()->set_what(static_cast<schema::LimitReached::What>(from.what));
}

void put_one(const IdempotencyKeyReused&, schema::Outcome& to) {
    static_assert(fields_of<IdempotencyKeyReused> == 0);
    to.mutable_idempotency_key_reused();
}

void put_one(const IdempotencyKeyExpired& from, schema::Outcome& to) {
    static_assert(fields_of<IdempotencyKeyExpired> == 1);
    to.mutable_idempotency_key_expired()->set_retained_ms(from.retained);
}

void put_one(const RequestTooOld&, schema::Outcome& to) {
    static_assert(fields_of<RequestTooOld> == 0);
    to.mutable_request_too_old();
}

void put_one(const MembersChanged& from, schema::Outcome& to) {
    static_assert(fields_of<MembersChanged> == 3);
    auto& outcome = *to.mutable_members_changed();
    outcome.set_epoch(from.epoch);
    outcome.set_first_slot(from.first_slot);
    for (const MemberNumber member : from.added) outcome.add_added(member);
}

void put_one(const EpochMismatch& from, schema::Outcome& to) {
    static_assert(fields_of<EpochMismatch> == 1);
    to.mutable_epoch_mismatch()->set_present(from.present);
}

void put_one(const MembersRefused& from, schema::Outcome& to) {
    static_assert(fields_of<MembersRefused> == 2);
    auto& outcome = *to.mutable_members_refused();
    outcome.set_reason(static_cast<schema::MembersRefused::Reason>(from.reason));
    outcome.set_member(from.member);
}

void put_one(const Transacted& from, schema::Outcome& to) {
    static_assert(fields_of<Transacted> == 3);
    static_assert(fields_of<Transacted::Result> == 2);
    auto& outcome = *to.mutable_transacted();
    outcome.set_succeeded(from.succeeded);
    outcome.set_failed(from.failed);
    for (const auto& result : from.results) {
        auto& listed = *outcome.add_results();
        listed.set_kind(static_cast<schema::Transacted::Result::Kind>(result.kind));
        listed.set_number(result.number);
    }
}

void put_one(const StaleToken& from, schema::Outcome& to) {
    static_assert(fields_of<StaleToken> == 1);
    to.mutable_stale_token()->set_live(from.live);
}

void put_one(const PrefixDeleted& from, schema::Outcome& to) {
    static_assert(fields_of<PrefixDeleted> == 1);
    to.mutable_prefix_deleted()->set_count(from.count);
}

void put_one(const TooMuch& from, schema::Outcome& to) {
    static_assert(fields_of<TooMuch> == 1);
    to.mutable_too_much()->set_what(static_cast<schema::TooMuch::What>(from.what));
}

void put_one(const RolledBack& from, schema::Outcome& to) {
    static_assert(fields_of<RolledBack> == 2);
    auto& outcome = *to.mutable_rolled_back();
    outcome.set_restored(from.restored);
    outcome.set_deleted(from.deleted);
}

void put_one(const RollBackRefused& from, schema::Outcome& to) {
    static_assert(fields_of<RollBackRefused> == 3);
    auto& outcome = *to.mutable_roll_back_refused();
    outcome.set_reason(static_cast<schema::RollBackRefused::Reason>(from.reason));
    outcome.set_key(from.key);
    outcome.set_oldest(from.oldest);
}

void put_one(const Deadlock& from, schema::Outcome& to) {
    static_assert(fields_of<Deadlock> == 2);
    static_assert(fields_of<Deadlock::Wait> == 2);
    auto& outcome = *to.mutable_deadlock();
    for (const auto& wait : from.cycle) {
        auto& listed = *outcome.add_cycle();
        listed.set_session(wait.session);
        listed.set_lock(wait.lock);
    }
    outcome.set_length(from.length);
}

void put_one(const LockRefused& from, schema::Outcome& to) {
    static_assert(fields_of<LockRefused> == 3);
    auto& outcome = *to.mutable_lock_refused();
    outcome.set_reason(static_cast<schema::LockRefused::Reason>(from.reason));
    outcome.set_lock(from.lock);
    outcome.set_limit(from.limit);
}

void put_one(const SessionEnding& from, schema::Outcome& to) {
    static_assert(fields_of<SessionEnding> == 1);
    to.mutable_session_ending()->set_left(from.left);
}

void put_one(const QuotaExceeded& from, schema::Outcome& to) {
    static_assert(fields_of<QuotaExceeded> == 5);
    auto& outcome = *to.mutable_quota_exceeded();
    outcome.set_what(static_cast<schema::QuotaExceeded::What>(from.what));
    outcome.set_prefix(from.prefix);
    outcome.set_limit(from.limit);
    outcome.set_used(from.used);
    outcome.set_more(from.more);
}

void put_one(const StorageFull&, schema::Outcome& to) {
    static_assert(fields_of<StorageFull> == 0);
    to.mutable_storage_full();
}

void put_one(const RuleNotFound&, schema::Outcome& to) {
    static_assert(fields_of<RuleNotFound> == 0);
    to.mutable_rule_not_found();
}

void put_one(const SchemaChanged& from, schema::Outcome& to) {
    static_assert(fields_of<SchemaChanged> == 1);
    to.mutable_schema_changed()->set_present(from.present);
}

void put_one(const Denied& from, schema::Outcome& to) {
    static_assert(fields_of<Denied> == 5);
    auto& outcome = *to.mutable_denied();
    outcome.set_why(static_cast<std::uint32_t>(from.why));
    outcome.set_realm(static_cast<std::uint32_t>(from.realm));
    outcome.set_verbs(from.verbs);
    outcome.set_name(from.name);
    outcome.set_is_prefix(from.is_prefix);
}

void put_one(const AccessChanged& from, schema::Outcome& to) {
    static_assert(fields_of<AccessChanged> == 3);
    auto& outcome = *to.mutable_access_changed();
    outcome.set_created(from.created);
    outcome.set_token(from.token);
    outcome.set_sessions_ended(from.sessions_ended);
}

void put_one(const AccessRefused& from, schema::Outcome& to) {
    static_assert(fields_of<AccessRefused> == 2);
    auto& outcome = *to.mutable_access_refused();
    outcome.set_reason(static_cast<std::uint32_t>(from.reason));
    outcome.set_name(from.name);
}

void put_one(const PastErased& from, schema::Outcome& to) {
    static_assert(fields_of<PastErased> == 1);
    to.mutable_past_erased()->set_values(from.values);
}

void put_one(const ConsulTransacted& from, schema::Outcome& to) {
    put_consul(from, *to.mutable_consul_transacted());
}

Denied take_one(schema::Denied& from, Check& check) {
    static_assert(fields_of<Denied> == 5);
    check.that(from.verbs() == static_cast<Verbs>(from.verbs()));
    return {.why = check.alternative<Denied::Why::not_invited>(static_cast<int>(from.why())),
            .realm = check.alternative<Realm::members>(static_cast<int>(from.realm())),
            .verbs = static_cast<Verbs>(from.verbs()),
            // A recursive delete needs the prefix of the longest name, with its slash.
            .name = check.text(from.mutable_name(), key_name_bytes_max + 1),
            .is_prefix = from.is_prefix()};
}

AccessChanged take_one(schema::AccessChanged& from, Check&) {
    static_assert(fields_of<AccessChanged> == 3);
    return {from.created(), from.token(), from.sessions_ended()};
}

AccessRefused take_one(schema::AccessRefused& from, Check& check) {
    static_assert(fields_of<AccessRefused> == 2);
    return {
        check.alternative<AccessRefused::Reason::not_rotatable>(static_cast<int>(from.reason())),
        check.text(from.mutable_name(), access_name_bytes_max)};
}

PastErased take_one(schema::PastErased& from, Check&) {
    static_assert(fields_of<PastErased> == 1);
    return {from.values()};
}

Done take_one(schema::Done&, Check&) {
    static_assert(fields_of<Done> == 0);
    return {};
}

SessionOpened take_one(schema::SessionOpened& from, Check&) {
    static_assert(fields_of<SessionOpened> == 1);
    return {.session = from.session()};
}

SessionEnded take_one(schema::SessionEnded&, Check&) {
    static_assert(fields_of<SessionEnded> == 0);
    return {};
}

SessionNotFound take_one(schema::SessionNotFound& from, Check&) {
    static_assert(fields_of<SessionNotFound> == 1);
    return {.session = from.session()};
}

LockGranted take_one(schema::LockGranted& from, Check&) {
    static_assert(fields_of<LockGranted> == 4);
    return {.token = from.token(),
            .since = from.since(),
            .fresh = from.fresh(),
            .session = from.session()};
}

LockQueued take_one(schema::LockQueued& from, Check&) {
    static_assert(fields_of<LockQueued> == 3);
    return {.attempt = from.attempt(), .position = from.position(), .session = from.session()};
}

LockHeld take_one(schema::LockHeld& from, Check& check) {
    static_assert(fields_of<LockHeld> == 5);
    return {.holder = from.holder(),
            .token = from.token(),
            .position = from.position(),
            .others = from.others(),
            .lock = check.text(from.mutable_lock(), name_bytes_max)};
}

LockReleased take_one(schema::LockReleased& from, Check&) {
    static_assert(fields_of<LockReleased> == 1);
    return {.token = from.token()};
}

LeftQueue take_one(schema::LeftQueue&, Check&) {
    static_assert(fields_of<LeftQueue> == 0);
    return {};
}

NotHolder take_one(schema::NotHolder& from, Check&) {
    static_assert(fields_of<NotHolder> == 2);
    return {.holder = from.holder(), .sharing = from.sharing()};
}

KeyPut take_one(schema::KeyPut& from, Check&) {
    static_assert(fields_of<KeyPut> == 2);
    return {.version = from.version(), .created = from.created()};
}

KeyDeleted take_one(schema::KeyDeleted&, Check&) {
    static_assert(fields_of<KeyDeleted> == 0);
    return {};
}

KeyNotFound take_one(schema::KeyNotFound&, Check&) {
    static_assert(fields_of<KeyNotFound> == 0);
    return {};
}

PreconditionFailed take_one(schema::PreconditionFailed& from, Check&) {
    static_assert(fields_of<PreconditionFailed> == 1);
    return {.present = from.present()};
}

LimitReached take_one(schema::LimitReached& from, Check& check) {
    static_assert(fields_of<LimitReached> == 1);
    return {.what = check.alternative<LimitReached::What::issuers>(from.what())};
}

IdempotencyKeyReused take_one(schema::IdempotencyKeyReused&, Check&) {
    static_assert(fields_of<IdempotencyKeyReused> == 0);
    return {};
}

IdempotencyKeyExpired take_one(schema::IdempotencyKeyExpired& from, Check& check) {
    static_assert(fields_of<IdempotencyKeyExpired> == 1);
    return {.retained = check.duration(from.retained_ms())};
}

RequestTooOld take_one(schema::RequestTooOld&, Check&) {
    static_assert(fields_of<RequestTooOld> == 0);
    return {};
}

MembersChanged take_one(schema::MembersChanged& from, Check& check) {
    static_assert(fields_of<MembersChanged> == 3);
    MembersChanged outcome{.epoch = from.epoch(), .first_slot = from.first_slot()};
    for (const std::uint32_t member : from.added()) outcome.added.push_back(check.member(member));
    return outcome;
}

EpochMismatch take_one(schema::EpochMismatch& from, Check&) {
    static_assert(fields_of<EpochMismatch> == 1);
    return {.present = from.present()};
}

MembersRefused take_one(schema::MembersRefused& from, Check& check) {
    static_assert(fields_of<MembersRefused> == 2);
    return {.reason = check.alternative<MembersRefused::Reason::old_program>(from.reason()),
            .member = check.member(from.member())};
}

Transacted take_one(schema::Transacted& from, Check& check) {
    static_assert(fields_of<Transacted> == 3);
    static_assert(fields_of<Transacted::Result> == 2);
    Transacted outcome{.succeeded = from.succeeded(), .failed = from.failed()};
    check.that(static_cast<std::size_t>(from.results_size()) <= transaction_parts_max);
    for (auto& result : *from.mutable_results()) {
        outcome.results.push_back(
            {.kind = check.alternative<Transacted::Result::Kind::got>(check.known(result).kind()),
             .number = result.number()});
    }
    return outcome;
}

Deadlock take_one(schema::Deadlock& from, Check& check) {
    static_assert(fields_of<Deadlock> == 2);
    static_assert(fields_of<Deadlock::Wait> == 2);
    Deadlock outcome{.cycle = {}, .length = from.length()};
    check.that(static_cast<std::size_t>(from.cycle_size()) <= deadlock_cycle_max);
    for (auto& wait : *from.mutable_cycle()) {
        outcome.cycle.push_back({.session = check.known(wait).session(),
                                 .lock = check.text(wait.mutable_lock(), name_bytes_max)});
    }
    return outcome;
}

StaleToken take_one(schema::StaleToken& from, Check&) {
    static_assert(fields_of<StaleToken> == 1);
    return {.live = from.live()};
}

PrefixDeleted take_one(schema::PrefixDeleted& from, Check&) {
    static_assert(fields_of<PrefixDeleted> == 1);
    return {.count = from.count()};
}

TooMuch take_one(schema::TooMuch& from, Check& check) {
    static_assert(fields_of<TooMuch> == 1);
    return {.what = check.alternative<TooMuch::What::bytes_compared>(from.what())};
}

RolledBack take_one(schema::RolledBack& from, Check&) {
    static_assert(fields_of<RolledBack> == 2);
    return {.restored = from.restored(), .deleted = from.deleted()};
}

RollBackRefused take_one(schema::RollBackRefused& from, Check& check) {
    static_assert(fields_of<RollBackRefused> == 3);
    return {.reason = check.alternative<RollBackRefused::Reason::changed>(from.reason()),
            .key = check.text(from.mutable_key(), key_name_bytes_max),
            .oldest = from.oldest()};
}

LockRefused take_one(schema::LockRefused& from, Check& check) {
    static_assert(fields_of<LockRefused> == 3);
    return {.reason = check.alternative<LockRefused::Reason::held>(from.reason()),
            .lock = check.text(from.mutable_lock(), name_bytes_max),
            .limit = from.limit()};
}

SessionEnding take_one(schema::SessionEnding& from, Check&) {
    static_assert(fields_of<SessionEnding> == 1);
    return {.left = from.left()};
}
QuotaExceeded take_one(schema::QuotaExceeded& from, Check& check) {
    static_assert(fields_of<QuotaExceeded> == 5);
    return {.what = check.alternative<QuotaExceeded::What::sessions>(from.what()),
            .prefix = check.text(from.mutable_prefix(), key_name_bytes_max),
            .limit = from.limit(),
            .used = from.used(),
            .more = from.more()};
}

StorageFull take_one(schema::StorageFull&, Check&) {
    static_assert(fields_of<StorageFull> == 0);
    return {};
}

RuleNotFound take_one(schema::RuleNotFound&, Check&) {
    static_assert(fields_of<RuleNotFound> == 0);
    return {};
}

SchemaChanged take_one(schema::SchemaChanged& from, Check&) {
    static_assert(fields_of<SchemaChanged> == 1);
    return {.present = from.present()};
}

}  // namespace

void put_outcome(const Outcome& from, schema::Outcome& to) {
    std::visit([&to](const auto& outcome) { put_one(outcome, to); }, from);
}

Outcome take_outcome(schema::Outcome& from, Check& check) {
    using Case = schema::Outcome;
    const auto taken = [&check](auto* outcome) -> Outcome {
        return take_one(check.known(*outcome), check);
    };
    switch (check.known(from).outcome_case()) {
        case Case::kDone:
            return taken(from.mutable_done());
        case Case::kSessionOpened:
            return taken(from.mutable_session_opened());
        case Case::kSessionEnded:
            return taken(from.mutable_session_ended());
        case Case::kSessionNotFound:
            return taken(from.mutable_session_not_found());
        case Case::kLockGranted:
            return taken(from.mutable_lock_granted());
        case Case::kLockQueued:
            return taken(from.mutable_lock_queued());
        case Case::kLockHeld:
            return taken(from.mutable_lock_held());
        case Case::kLockReleased:
            return taken(from.mutable_lock_released());
        case Case::kLeftQueue:
            return taken(from.mutable_left_queue());
        case Case::kNotHolder:
            return taken(from.mutable_not_holder());
        case Case::kKeyPut:
            return taken(from.mutable_key_put());
        case Case::kKeyDeleted:
            return taken(from.mutable_key_deleted());
        case Case::kKeyNotFound:
            return taken(from.mutable_key_not_found());
        case Case::kPreconditionFailed:
            return taken(from.mutable_precondition_failed());
        case Case::kLimitReached:
            return taken(from.mutable_limit_reached());
        case Case::kIdempotencyKeyReused:
            return taken(from.mutable_idempotency_key_reused());
        case Case::kIdempotencyKeyExpired:
            return taken(from.mutable_idempotency_key_expired());
        case Case::kRequestTooOld:
            return taken(from.mutable_request_too_old());
        case Case::kMembersChanged:
            return taken(from.mutable_members_changed());
        case Case::kEpochMismatch:
            return taken(from.mutable_epoch_mismatch());
        case Case::kMembersRefused:
            return taken(from.mutable_members_refused());
        case Case::kTransacted:
            return taken(from.mutable_transacted());
        case Case::kStaleToken:
            return taken(from.mutable_stale_token());
        case Case::kPrefixDeleted:
            return taken(from.mutable_prefix_deleted());
        case Case::kTooMuch:
            return taken(from.mutable_too_much());
        case Case::kRolledBack:
            return taken(from.mutable_rolled_back());
        case Case::kRollBackRefused:
            return taken(from.mutable_roll_back_refused());
        case Case::kDeadlock:
            return taken(from.mutable_deadlock());
        case Case::kLockRefused:
            return taken(from.mutable_lock_refused());
        case Case::kQuotaExceeded:
            return taken(from.mutable_quota_exceeded());
        case Case::kStorageFull:
            return taken(from.mutable_storage_full());
        case Case::kRuleNotFound:
            return taken(from.mutable_rule_not_found());
        case Case::kSchemaChanged:
            return taken(from.mutable_schema_changed());
        case Case::kSessionEnding:
            return taken(from.mutable_session_ending());
        case Case::kDenied:
            return taken(from.mutable_denied());
        case Case::kAccessChanged:
            return taken(from.mutable_access_changed());
        case Case::kAccessRefused:
            return taken(from.mutable_access_refused());
        case Case::kPastErased:
            return taken(from.mutable_past_erased());
        case Case::kConsulTransacted:
            return take_consul(check.known(*from.mutable_consul_transacted()), check);
        case Case::OUTCOME_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

}  // namespace gavel::proto
