#include <algorithm>
#include <memory>
#include <utility>

#include "base/exhaustive.h"
#include "base/invariant.h"
#include "proto/access_codec.h"
#include "proto/bounds_codec.h"
#include "proto/codec.h"
#include "proto/consul_codec.h"
#include "proto/lock_details_codec.h"
#include "proto/outcome_codec.h"
#include "proto/shortcuts.h"
#include "proto/state.pb.h"
#include "proto/wire.h"
#include "statemachine/limits.h"
#include "statemachine/locks/holder_limit.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

void put_into(const Session& from, schema::Session& to) {
    static_assert(fields_of<Session> == 13);
    to.set_id(from.id);
    to.set_name(from.name);
    to.set_ttl_ms(from.ttl);
    to.set_lock_delay_ms(from.lock_delay);
    to.set_metadata(from.metadata);
    to.set_created_at(from.created_at);
    to.set_ends_with_locks(from.ends_with_locks);
    to.set_owner(from.owner);
    to.set_dismissed(from.dismissed);
    to.set_dismissed_by(from.dismissed_by);
    to.set_dismissed_for(from.dismissed_for);
    if (from.consul) put_consul(*from.consul, *to.mutable_consul());
    if (from.ending) to.set_ending(static_cast<schema::LastRelease::Reason>(*from.ending));
}

void put_into(const Holder& from, schema::Holder& to) {
    static_assert(fields_of<Holder> == 7);
    to.set_session(from.session);
    to.set_token(from.token);
    to.set_since(from.since);
    put_details(from.details, to);
    to.set_lock(from.lock);
    to.set_mode(static_cast<schema::HoldMode>(from.mode));
    to.set_limit(from.limit);
}

void put_into(const Lock& from, schema::Lock& to) {
    static_assert(fields_of<Lock> == 7);
    static_assert(fields_of<LastRelease> == 9);
    to.set_name(from.name);
    to.set_delay_ms(from.delay);
    to.set_delayed_at(from.delayed_at);
    to.set_delayed_since(from.delayed_since);
    to.set_delay_ends(from.delay_ends);
    to.set_delay_owner(from.delay_owner);
    if (from.last_release) {
        auto& release = *to.mutable_last_release();
        release.set_session(from.last_release->session);
        release.set_token(from.last_release->token);
        release.set_at(from.last_release->at);
        release.set_revision(from.last_release->revision);
        release.set_reason(static_cast<schema::LastRelease::Reason>(from.last_release->reason));
        release.set_author(from.last_release->author);
        release.set_comment(from.last_release->comment);
        release.set_identity(from.last_release->identity);
        release.set_session_name(from.last_release->session_name);
    }
}

void put_into(const Waiter& from, schema::Waiter& to) {
    static_assert(fields_of<Waiter> == 14);
    to.set_lock(from.lock);
    to.set_session(from.session);
    to.set_place(from.place);
    to.set_attempt(from.attempt);
    to.set_wait_ms(from.wait);
    to.set_since(from.since);
    put_details(from.details, to);
    to.set_idempotency_key(from.idempotency_key);
    to.set_mode(static_cast<schema::HoldMode>(from.mode));
    to.set_limit(from.limit);
    put_caller(from.caller, to);
    to.set_identity(from.identity);
    to.set_leave_after_ms(from.leave_after);
    to.set_member(from.member);
}

void put_into(const KeyValue& from, schema::KeyValue& to) {
    static_assert(fields_of<KeyValue> == 14);
    to.set_key(from.key);
    to.set_value(from.value.view().data(), from.value.size());
    to.set_content_type(std::string(from.content_type));
    to.set_author(std::string(from.author));
    to.set_created(from.created);
    to.set_modified(from.modified);
    to.set_version(from.version);
    to.set_modified_at(from.modified_at);
    to.set_session(from.session);
    to.set_schema(from.schema);
    to.set_reason(std::string(from.reason));
    to.set_deleted_before(from.deleted_before);
    if (!from.identity.empty()) to.set_identity(std::string(from.identity));
    if (from.marks != KeyMarks{}) put_consul(from.marks, *to.mutable_marks());
}

void put_into(const KeyDeletion& from, schema::KeyDeletion& to) {
    static_assert(fields_of<KeyDeletion> == 7);
    to.set_key(from.key);
    to.set_revision(from.revision);
    to.set_version(from.version);
    to.set_at(from.at);
    to.set_author(from.author);
    to.set_reason(from.reason);
    if (!from.identity.empty()) to.set_identity(from.identity);
}

void put_into(const PastVersion& from, schema::PastVersion& to) {
    static_assert(fields_of<PastVersion> == 3);
    if (const auto* put = std::get_if<Ptr<KeyValue>>(&from.change)) {
        put_into(**put, *to.mutable_put());
    } else {
        put_into(*std::get<Ptr<KeyDeletion>>(from.change), *to.mutable_deletion());
    }
    to.set_over(from.over);
    to.set_over_at(from.over_at);
}

void put_body(const KeyPutEvent& from, schema::Event& to) {
    static_assert(fields_of<KeyPutEvent> == 1);
    invariant(from.value != nullptr, "the event of a put names the value");
    put_into(*from.value, *to.mutable_key_put());
}

void put_body(const KeyDeletedEvent& from, schema::Event& to) {
    static_assert(fields_of<KeyDeletedEvent> == 2);
    auto& body = *to.mutable_key_deleted();
    body.set_key(from.key);
    body.set_version(from.version);
}

void put_body(const LockEvent& from, schema::Event& to) {
    static_assert(fields_of<LockEvent> == 8);
    auto& body = *to.mutable_lock();
    body.set_lock(from.lock);
    body.set_change(static_cast<schema::LockEvent::Change>(from.change));
    body.set_session(from.session);
    body.set_token(from.token);
    body.set_mode(static_cast<schema::HoldMode>(from.mode));
    body.set_author(from.author);
    body.set_comment(from.comment);
    if (!from.identity.empty()) body.set_identity(from.identity);
}

void put_body(const MemberEvent& from, schema::Event& to) {
    static_assert(fields_of<MemberEvent> == 7);
    auto& body = *to.mutable_member();
    body.set_member(from.member);
    body.set_name(from.name);
    body.set_peer_address(from.peer_address);
    body.set_change(static_cast<schema::MemberEvent::Change>(from.change));
    body.set_role(static_cast<schema::Member::Role>(from.role));
    body.set_epoch(from.epoch);
    body.set_first_slot(from.first_slot);
}

// A forced release has one event for each holder, and they come first. From level 8 there may be so
// many that their texts would overflow a snapshot's row. Then only the first event stores the
// texts. No older level has that many, so its rows keep their bytes.
constexpr std::size_t breaks_with_texts_max = holders_max({}, first_level);
constexpr std::size_t breaks_max = holders_max({}, newest_level);

const LockEvent* break_in(const Event& event) {
    const auto* lock = std::get_if<LockEvent>(&event.body);
    return lock != nullptr && lock->change == LockEvent::Change::broken ? lock : nullptr;
}

// How many of the leading events share the texts of the first one, or 0.
std::size_t breaks_that_share_texts(const std::vector<Event>& events) {
    if (events.size() <= breaks_with_texts_max) return 0;
    const auto count =
        static_cast<std::size_t>(std::ranges::find(events, nullptr, break_in) - events.begin());
    return count > breaks_with_texts_max ? count : 0;
}

void put_into(const Change& from, schema::Change& to) {
    static_assert(fields_of<Change> == 4);
    static_assert(fields_of<Signature> == 3);
    static_assert(fields_of<Event> == 6);
    to.set_revision(from.revision);
    to.set_at(from.at);
    if (from.signature) {
        auto& signature = *to.mutable_signature();
        signature.set_author(from.signature->author);
        signature.set_reason(from.signature->reason);
        signature.set_identity(from.signature->identity);
    }
    const std::size_t sharing = breaks_that_share_texts(from.events);
    for (std::size_t i = 0; i < from.events.size(); ++i) {
        const Event& event = from.events[i];
        auto& listed = *to.add_events();
        listed.set_revision(event.revision);
        listed.set_index(event.index);
        listed.set_last(event.last);
        if (i > 0 && i < sharing) {
            const auto& whole = std::get<LockEvent>(event.body);
            put_body(LockEvent{.change = whole.change,
                               .session = whole.session,
                               .token = whole.token,
                               .mode = whole.mode},
                     listed);
        } else {
            std::visit([&listed](const auto& body) { put_body(body, listed); }, event.body);
        }
    }
}

void put_into(const RequestRecord& from, schema::RequestRecord& to) {
    static_assert(fields_of<RequestRecord> == 3);
    static_assert(fields_of<RequestId> == 3);
    to.set_member(from.request.member);
    to.set_boot(from.request.boot);
    to.set_number(from.request.number);
    to.set_revision(from.revision);
    put_outcome(from.outcome, *to.mutable_outcome());
}

void put_into(const IdempotencyRecord& from, schema::IdempotencyRecord& to) {
    static_assert(fields_of<IdempotencyRecord> == 6);
    to.set_key(from.key);
    to.set_fingerprint(from.fingerprint);
    to.set_revision(from.revision);
    to.set_expires_at(from.expires_at);
    to.set_owner(from.owner);
    put_outcome(from.outcome, *to.mutable_outcome());
}

void put_into(const WriteRecord& from, schema::WriteRecord& to) {
    static_assert(fields_of<WriteRecord> == 7);
    static_assert(fields_of<WriteName> == 3);
    to.set_name_high(from.name.high);
    to.set_name_low(from.name.low);
    to.set_owner(from.name.owner);
    to.set_sequence(from.sequence);
    to.set_fingerprint(from.fingerprint);
    to.set_revision(from.revision);
    to.set_at(from.at);
    to.set_pool(static_cast<schema::WriteRecord::Pool>(from.pool));
    put_outcome(from.outcome, *to.mutable_outcome());
}

void put_into(const Schema& from, schema::Schema& to) {
    static_assert(fields_of<Schema> == 5);
    to.set_prefix(from.prefix);
    to.set_text(from.text);
    to.set_author(from.author);
    to.set_revision(from.revision);
    to.set_set_at(from.set_at);
}

void put_into(const Quota& from, schema::Quota& to) {
    static_assert(fields_of<Quota> == 2);
    to.set_prefix(from.prefix);
    put_bounds(from.bounds, to);
}

Session take(schema::Session& from, Check& check) {
    static_assert(fields_of<Session> == 13);
    Session session{.id = from.id(),
                    .name = check.text(from.mutable_name(), label_bytes_max),
                    .ttl = check.duration(from.ttl_ms()),
                    .lock_delay = check.duration(from.lock_delay_ms()),
                    .metadata = check.text(from.mutable_metadata(), metadata_bytes_max),
                    .created_at = from.created_at(),
                    .ends_with_locks = from.ends_with_locks(),
                    .owner = from.owner(),
                    .dismissed = from.dismissed(),
                    .dismissed_by = check.text(from.mutable_dismissed_by(), label_bytes_max),
                    .dismissed_for = check.text(from.mutable_dismissed_for(), label_bytes_max),
                    .consul = take_consul_terms(from, check)};
    if (from.has_ending()) {
        session.ending = check.alternative<ReleaseReason::forced>(from.ending());
        check.that(session.ending == ReleaseReason::session_ended ||
                   session.ending == ReleaseReason::session_expired);
    }
    return session;
}

Holder take(schema::Holder& from, Check& check) {
    static_assert(fields_of<Holder> == 7);
    return {.lock = check.text(from.mutable_lock(), name_bytes_max),
            .session = from.session(),
            .token = from.token(),
            .since = from.since(),
            .details = take_details(from, check),
            .mode = check.alternative<LockMode::shared>(from.mode()),
            .limit = from.limit()};
}

LastRelease take(schema::LastRelease& from, Check& check) {
    static_assert(fields_of<LastRelease> == 9);
    return {.session = from.session(),
            .token = from.token(),
            .at = from.at(),
            .revision = from.revision(),
            .reason = check.alternative<ReleaseReason::forced>(from.reason()),
            .author = check.text(from.mutable_author(), label_bytes_max),
            .comment = check.text(from.mutable_comment(), label_bytes_max),
            .identity = check.text(from.mutable_identity(), access_name_bytes_max),
            .session_name = check.text(from.mutable_session_name(), label_bytes_max)};
}

Lock take(schema::Lock& from, Check& check) {
    static_assert(fields_of<Lock> == 7);
    Lock lock{.name = check.text(from.mutable_name(), name_bytes_max)};
    lock.delay = check.duration(from.delay_ms());
    lock.delayed_at = from.delayed_at();
    lock.delayed_since = from.delayed_since();
    lock.delay_ends = check.duration(from.delay_ends());
    lock.delay_owner = from.delay_owner();
    if (from.has_last_release()) {
        lock.last_release = take(check.known(*from.mutable_last_release()), check);
    }
    return lock;
}

Waiter take(schema::Waiter& from, Check& check) {
    static_assert(fields_of<Waiter> == 14);
    return {
        .lock = check.text(from.mutable_lock(), name_bytes_max),
        .session = from.session(),
        .place = from.place(),
        .attempt = from.attempt(),
        .wait = check.duration(from.wait_ms()),
        .since = from.since(),
        .details = take_details(from, check),
        .idempotency_key = check.text(from.mutable_idempotency_key(), idempotency_key_bytes_max),
        .mode = check.alternative<LockMode::shared>(from.mode()),
        .limit = from.limit(),
        .caller = take_caller(from, check),
        .identity = from.identity(),
        .leave_after = check.duration(from.leave_after_ms()),
        .member = check.member(from.member())};
}

KeyValue take(schema::KeyValue& from, Check& check) {
    static_assert(fields_of<KeyValue> == 14);
    return {.key = check.text(from.mutable_key(), key_name_bytes_max),
            .value = check.bytes(from.mutable_value(), value_bytes_max),
            .content_type = check.common(from.content_type(), label_bytes_max),
            .author = check.common(from.author(), label_bytes_max),
            .created = from.created(),
            .modified = from.modified(),
            .version = from.version(),
            .modified_at = from.modified_at(),
            .session = from.session(),
            .reason = check.common(from.reason(), label_bytes_max),
            .deleted_before = from.deleted_before(),
            .schema = from.schema(),
            .identity = check.common(from.identity(), access_name_bytes_max),
            .marks = from.has_marks() ? take_consul(check.known(*from.mutable_marks()), check)
                                      : KeyMarks{}};
}

KeyDeletion take(schema::KeyDeletion& from, Check& check) {
    static_assert(fields_of<KeyDeletion> == 7);
    return {.key = check.text(from.mutable_key(), key_name_bytes_max),
            .revision = from.revision(),
            .version = from.version(),
            .at = from.at(),
            .author = check.text(from.mutable_author(), label_bytes_max),
            .reason = check.text(from.mutable_reason(), label_bytes_max),
            .identity = check.text(from.mutable_identity(), access_name_bytes_max)};
}

PastVersion take(schema::PastVersion& from, Check& check) {
    static_assert(fields_of<PastVersion> == 3);
    PastVersion version{.over = from.over(), .over_at = from.over_at()};
    if (from.has_put()) {
        version.change =
            std::make_shared<const KeyValue>(take(check.known(*from.mutable_put()), check));
    } else {
        check.that(from.has_deletion());
        version.change =
            std::make_shared<const KeyDeletion>(take(check.known(*from.mutable_deletion()), check));
    }
    return version;
}

KeyDeletedEvent take(schema::KeyDeletedEvent& from, Check& check) {
    static_assert(fields_of<KeyDeletedEvent> == 2);
    return {.key = check.text(from.mutable_key(), key_name_bytes_max), .version = from.version()};
}

LockEvent take(schema::LockEvent& from, Check& check) {
    static_assert(fields_of<LockEvent> == 8);
    return {.lock = check.text(from.mutable_lock(), name_bytes_max),
            .change = check.alternative<LockEvent::Change::delay_ended>(from.change()),
            .session = from.session(),
            .token = from.token(),
            .mode = check.alternative<LockMode::shared>(from.mode()),
            .author = check.text(from.mutable_author(), label_bytes_max),
            .comment = check.text(from.mutable_comment(), label_bytes_max),
            .identity = check.text(from.mutable_identity(), access_name_bytes_max)};
}

MemberEvent take(schema::MemberEvent& from, Check& check) {
    static_assert(fields_of<MemberEvent> == 7);
    return {.member = check.member(from.member()),
            .name = check.text(from.mutable_name(), label_bytes_max),
            .peer_address = check.text(from.mutable_peer_address(), address_bytes_max),
            .change = check.alternative<MemberEvent::Change::moved>(from.change()),
            .role = check.alternative<Role::learner>(from.role()),
            .epoch = from.epoch(),
            .first_slot = from.first_slot()};
}

EventBody take_body(schema::Event& from, Check& check) {
    static_assert(fields_of<KeyPutEvent> == 1);
    switch (from.body_case()) {
        case schema::Event::kKeyPut:
            return KeyPutEvent{std::make_shared<const KeyValue>(
                take(check.known(*from.mutable_key_put()), check))};
        case schema::Event::kKeyDeleted:
            return take(check.known(*from.mutable_key_deleted()), check);
        case schema::Event::kLock:
            return take(check.known(*from.mutable_lock()), check);
        case schema::Event::kMember:
            return take(check.known(*from.mutable_member()), check);
        case schema::Event::BODY_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

Event take(schema::Event& from, Check& check) {
    static_assert(fields_of<Event> == 6);
    return {.revision = from.revision(),
            .index = from.index(),
            .last = from.last(),
            .body = take_body(from, check)};
}

Change take(schema::Change& from, Check& check) {
    static_assert(fields_of<Change> == 4);
    static_assert(fields_of<Signature> == 3);
    Change change{.revision = from.revision(), .at = from.at()};
    if (from.has_signature()) {
        auto& signature = check.known(*from.mutable_signature());
        change.signature = std::make_shared<const Signature>(
            Signature{check.text(signature.mutable_author(), label_bytes_max),
                      check.text(signature.mutable_reason(), label_bytes_max),
                      check.text(signature.mutable_identity(), access_name_bytes_max)});
    }
    change.events.reserve(static_cast<std::size_t>(from.events_size()));
    for (auto& event : *from.mutable_events()) {
        Event& taken = change.events.emplace_back(take(check.known(event), check));
        taken.at = change.at;
        taken.signature = change.signature;
    }
    const std::size_t sharing = breaks_that_share_texts(change.events);
    check.that(sharing <= breaks_max);
    for (std::size_t i = 1; i < std::min(sharing, breaks_max); ++i) {
        const auto& first = std::get<LockEvent>(change.events.front().body);
        auto& later = std::get<LockEvent>(change.events[i].body);
        later.lock = first.lock;
        later.author = first.author;
        later.comment = first.comment;
        later.identity = first.identity;
    }
    return change;
}

template <class M>
Outcome outcome_in(M& from, Check& check) {
    check.that(from.has_outcome());
    return take_outcome(*from.mutable_outcome(), check);
}

RequestRecord take(schema::RequestRecord& from, Check& check) {
    static_assert(fields_of<RequestRecord> == 3);
    static_assert(fields_of<RequestId> == 3);
    return {.request = {.member = check.member(from.member()),
                        .boot = from.boot(),
                        .number = from.number()},
            .revision = from.revision(),
            .outcome = outcome_in(from, check)};
}

IdempotencyRecord take(schema::IdempotencyRecord& from, Check& check) {
    static_assert(fields_of<IdempotencyRecord> == 6);
    return {.key = check.text(from.mutable_key(), idempotency_key_bytes_max),
            .fingerprint = from.fingerprint(),
            .revision = from.revision(),
            .expires_at = from.expires_at(),
            .outcome = outcome_in(from, check),
            .owner = from.owner()};
}

WriteRecord take(schema::WriteRecord& from, Check& check) {
    static_assert(fields_of<WriteRecord> == 7);
    static_assert(fields_of<WriteName> == 3);
    return {.name = {.high = from.name_high(), .low = from.name_low(), .owner = from.owner()},
            .sequence = from.sequence(),
            .fingerprint = from.fingerprint(),
            .revision = from.revision(),
            .at = check.duration(from.at()),
            .pool = check.alternative<KeyPool::administration>(from.pool()),
            .outcome = outcome_in(from, check)};
}

Schema take(schema::Schema& from, Check& check) {
    static_assert(fields_of<Schema> == 5);
    check.that(!from.text().empty());
    return {.prefix = check.text(from.mutable_prefix(), key_name_bytes_max),
            .text = check.text(from.mutable_text(), schema_bytes_max),
            .author = check.text(from.mutable_author(), label_bytes_max),
            .revision = from.revision(),
            .set_at = from.set_at()};
}

Quota take(schema::Quota& from, Check& check) {
    static_assert(fields_of<Quota> == 2);
    const QuotaBounds bounds = take_bounds(from);
    check.that(bounds.any());
    return {.prefix = check.text(from.mutable_prefix(), key_name_bytes_max), .bounds = bounds};
}

HistoryGap take(schema::HistoryGap& from, Check& check) {
    static_assert(fields_of<HistoryGap> == 3);
    return {.kind = check.alternative<HistoryGap::Kind::key_history>(from.kind()),
            .pattern = check.text(from.mutable_pattern(), key_name_bytes_max + 2),
            .through = from.through()};
}

KeyDelay take(schema::KeyDelay& from, Check& check) { return take_consul(from, check); }

template <class M>
Result<RowValue> row(std::string_view bytes) {
    return decoded<M, RowValue>(bytes, [](M& from, Check& check) -> RowValue {
        auto value = take(from, check);
        return std::make_shared<const decltype(value)>(std::move(value));
    });
}

std::string encode_present(std::monostate) {
    invariant(false, "a row that is gone has no value to encode");
    return {};
}
std::string encode_present(const Ptr<Session>& value) {
    Scratch<schema::Session> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<Lock>& value) {
    Scratch<schema::Lock> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<Waiter>& value) {
    Scratch<schema::Waiter> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<KeyValue>& value) {
    Scratch<schema::KeyValue> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<Change>& value) {
    Scratch<schema::Change> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<RequestRecord>& value) {
    Scratch<schema::RequestRecord> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<IdempotencyRecord>& value) {
    Scratch<schema::IdempotencyRecord> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<WriteRecord>& value) {
    Scratch<schema::WriteRecord> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<Schema>& value) {
    Scratch<schema::Schema> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<Quota>& value) {
    Scratch<schema::Quota> message;
    put_into(*value, *message);
    return serialized(*message);
}
std::string encode_present(const Ptr<Holder>& value) {
    Scratch<schema::Holder> message;
    put_into(*value, *message);
    return serialized(*message);
}

std::string encode_present(const Ptr<PastVersion>& value) {
    Scratch<schema::PastVersion> message;
    put_into(*value, *message);
    return serialized(*message);
}

std::string encode_present(const Ptr<HistoryGap>& value) {
    static_assert(fields_of<HistoryGap> == 3);
    Scratch<schema::HistoryGap> message;
    message->set_kind(static_cast<schema::HistoryGap::Kind>(value->kind));
    message->set_pattern(value->pattern);
    message->set_through(value->through);
    return serialized(*message);
}

std::string encode_present(const Ptr<KeyDelay>& value) {
    Scratch<schema::KeyDelay> message;
    put_consul(*value, *message);
    return serialized(*message);
}

template <OneOf<AccessSwitch, Policy, Identity, AccessToken, Issuer> OfAccess>
std::string encode_present(const Ptr<OfAccess>& value) {
    Scratch<schema::AccessRow> message;
    put_access(*value, *message);
    return serialized(*message);
}

}  // namespace

std::string encode_by_schema(const RowValue& value) {
    return std::visit([](const auto& present) { return encode_present(present); }, value);
}

Result<RowValue> decode_row_by_schema(Table table, std::string_view bytes) {
    switch (table) {
        case Table::sessions:
            return row<schema::Session>(bytes);
        case Table::locks:
            return row<schema::Lock>(bytes);
        case Table::waiters:
            return row<schema::Waiter>(bytes);
        case Table::keys:
            return row<schema::KeyValue>(bytes);
        case Table::history:
            return row<schema::Change>(bytes);
        case Table::requests:
            return row<schema::RequestRecord>(bytes);
        case Table::idempotency:
            return row<schema::IdempotencyRecord>(bytes);
        case Table::versions:
            return row<schema::PastVersion>(bytes);
        case Table::holders:
            return row<schema::Holder>(bytes);
        case Table::schemas:
            return row<schema::Schema>(bytes);
        case Table::quotas:
            return row<schema::Quota>(bytes);
        case Table::delays:
            return row<schema::KeyDelay>(bytes);
        case Table::writes:
            return row<schema::WriteRecord>(bytes);
        case Table::gaps:
            return row<schema::HistoryGap>(bytes);
        case Table::access:
            return decoded<schema::AccessRow, RowValue>(
                bytes,
                [](schema::AccessRow& from, Check& check) { return take_access(from, check); });
    }
    return malformed();
}

}  // namespace gavel::proto
