// These shortcuts cover acquires, releases, and puts without a condition or guard, if the caller is
// anonymous or has a token.

#include <cstdint>
#include <limits>
#include <variant>

#include "base/exhaustive.h"
#include "proto/codec.h"
#include "proto/entry.pb.h"
#include "proto/fields_in_order.h"
#include "proto/shortcuts.h"
#include "proto/wire.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

static_assert(fields_of<Entry> == 7 && fields_of<RequestId> == 3 &&
              fields_of<IdempotencyKey> == 3 && fields_of<Caller> == 3 && fields_of<Reading> == 2);
static_assert(fields_of<PutKey> == 9 && fields_of<AcquireLock> == 10 &&
              fields_of<LockDetails> == 1 && fields_of<ReleaseLock> == 7);

void write_command(auto& to, const PutKey& from) {
    to.message(schema::Entry::kPutKeyFieldNumber, [&from](auto& fields) {
        using Schema = schema::PutKey;
        fields.text(Schema::kKeyFieldNumber, from.key);
        fields.text(Schema::kValueFieldNumber, from.value);
        fields.text(Schema::kContentTypeFieldNumber, from.content_type);
        fields.text(Schema::kAuthorFieldNumber, from.author);
        fields.number(Schema::kSessionFieldNumber, from.session);
        fields.text(Schema::kReasonFieldNumber, from.reason);
        fields.number(Schema::kSchemaFieldNumber, from.schema);
    });
}

void write_command(auto& to, const AcquireLock& from) {
    to.message(schema::Entry::kAcquireLockFieldNumber, [&from](auto& fields) {
        using Schema = schema::AcquireLock;
        fields.text(Schema::kNameFieldNumber, from.name);
        fields.number(Schema::kSessionFieldNumber, from.session);
        fields.text(Schema::kMetadataFieldNumber, from.details.metadata);
        fields.number(Schema::kWaitMsFieldNumber, static_cast<std::uint64_t>(from.wait));
        fields.number(Schema::kModeFieldNumber, static_cast<std::uint64_t>(from.mode));
        fields.number(Schema::kLimitFieldNumber, from.limit);
        fields.number(Schema::kTtlMsFieldNumber, static_cast<std::uint64_t>(from.ttl));
        fields.number(Schema::kLeaveAfterMsFieldNumber,
                      static_cast<std::uint64_t>(from.leave_after));
        fields.text(Schema::kSessionNameFieldNumber, from.session_name);
        fields.number(Schema::kLockDelayMsFieldNumber, static_cast<std::uint64_t>(from.lock_delay));
    });
}

void write_command(auto& to, const ReleaseLock& from) {
    to.message(schema::Entry::kReleaseLockFieldNumber, [&from](auto& fields) {
        using Schema = schema::ReleaseLock;
        fields.text(Schema::kNameFieldNumber, from.name);
        fields.optional_number(Schema::kSessionFieldNumber, from.session);
        fields.optional_number(Schema::kTokenFieldNumber, from.token);
        fields.number(Schema::kForceFieldNumber, from.force ? 1 : 0);
        fields.text(Schema::kReasonFieldNumber, from.reason);
        fields.text(Schema::kAuthorFieldNumber, from.author);
        fields.number(Schema::kAsksFirstFieldNumber, from.asks_first ? 1 : 0);
    });
}

void write_stamp(auto& to, TimeMs stamp, bool spares_room, const std::optional<Reading>& reading) {
    if (reading) {
        to.message(schema::Entry::kReadingFieldNumber, [&said = *reading](auto& fields) {
            fields.number(schema::Reading::kBallotFieldNumber, said.ballot);
            fields.number(schema::Reading::kAtMsFieldNumber, static_cast<std::uint64_t>(said.at));
        });
    }
    to.number(schema::Entry::kSparesRoomFieldNumber, spares_room ? 1 : 0);
    to.fixed(schema::Entry::kStampFieldNumber, static_cast<std::uint64_t>(stamp));
}

std::string written_entry(const Entry& entry, const auto& command) {
    return written([&](auto& to) {
        to.number(schema::Entry::kMemberFieldNumber, entry.request.member);
        to.number(schema::Entry::kBootFieldNumber, entry.request.boot);
        to.number(schema::Entry::kNumberFieldNumber, entry.request.number);
        if (const auto& once = entry.idempotency) {
            to.message(schema::Entry::kIdempotencyFieldNumber, [&key = *once](auto& fields) {
                fields.text(schema::IdempotencyKey::kKeyFieldNumber, key.key);
                if (key.fingerprint != 0)
                    fields.fixed(schema::IdempotencyKey::kFingerprintFieldNumber, key.fingerprint);
                fields.number(schema::IdempotencyKey::kStorageIsLowFieldNumber,
                              key.storage_is_low ? 1 : 0);
            });
        }
        write_command(to, command);
        if (entry.caller.by == Caller::By::token) {
            to.message(schema::Entry::kCallerFieldNumber, [&entry](auto& fields) {
                fields.fixed(schema::Caller::kTokenFieldNumber, entry.caller.token);
            });
        }
        write_stamp(to, entry.stamp, entry.spares_room, entry.reading);
    });
}

DurationMs read_duration_field(FieldsInOrder& fields, int field) {
    return static_cast<DurationMs>(fields.number(field, std::numeric_limits<DurationMs>::max()));
}

void read_command(FieldsInOrder& fields, PutKey& into) {
    using Schema = schema::PutKey;
    into.key = fields.text(Schema::kKeyFieldNumber, key_name_bytes_max);
    into.value = Bytes(fields.text(Schema::kValueFieldNumber, value_bytes_max));
    into.content_type = fields.text(Schema::kContentTypeFieldNumber, label_bytes_max);
    into.author = fields.text(Schema::kAuthorFieldNumber, label_bytes_max);
    into.session = fields.number(Schema::kSessionFieldNumber);
    into.reason = fields.text(Schema::kReasonFieldNumber, label_bytes_max);
    into.schema = fields.number(Schema::kSchemaFieldNumber);
}

void read_command(FieldsInOrder& fields, AcquireLock& into) {
    using Schema = schema::AcquireLock;
    into.name = fields.text(Schema::kNameFieldNumber, name_bytes_max);
    into.session = fields.number(Schema::kSessionFieldNumber);
    into.details.metadata = fields.text(Schema::kMetadataFieldNumber, metadata_bytes_max);
    into.wait = read_duration_field(fields, Schema::kWaitMsFieldNumber);
    if (fields.number(Schema::kModeFieldNumber, schema::SHARED) == schema::SHARED) {
        into.mode = LockMode::shared;
        into.limit = fields.number(Schema::kLimitFieldNumber);
    }
    into.ttl = read_duration_field(fields, Schema::kTtlMsFieldNumber);
    into.leave_after = read_duration_field(fields, Schema::kLeaveAfterMsFieldNumber);
    into.session_name = fields.text(Schema::kSessionNameFieldNumber, label_bytes_max);
    into.lock_delay = read_duration_field(fields, Schema::kLockDelayMsFieldNumber);
}

void read_command(FieldsInOrder& fields, ReleaseLock& into) {
    using Schema = schema::ReleaseLock;
    into.name = fields.text(Schema::kNameFieldNumber, name_bytes_max);
    if (const auto session = fields.number(Schema::kSessionFieldNumber)) into.session = session;
    if (const auto token = fields.number(Schema::kTokenFieldNumber)) into.token = token;
    into.force = fields.number(Schema::kForceFieldNumber, 1) != 0;
    into.reason = fields.text(Schema::kReasonFieldNumber, label_bytes_max);
    into.author = fields.text(Schema::kAuthorFieldNumber, label_bytes_max);
    into.asks_first = fields.number(Schema::kAsksFirstFieldNumber, 1) != 0;
}

template <class Kind>
bool read_command_if_there(FieldsInOrder& fields, int field, Command& into) {
    return fields.message(field,
                          [&](FieldsInOrder& own) { read_command(own, into.emplace<Kind>()); });
}

}  // namespace

std::optional<std::string> encode_by_shortcut(const Entry& entry) {
    const Caller& caller = entry.caller;
    const bool has_token_or_nothing =
        caller.by == Caller::By::nothing || caller.by == Caller::By::token;
    if (!has_token_or_nothing || !caller.names.empty()) return std::nullopt;
    if (const auto* put = std::get_if<PutKey>(&entry.command)) {
        if (put->guard || put->precondition != Precondition{}) return std::nullopt;
        return written_entry(entry, *put);
    }
    if (const auto* acquire = std::get_if<AcquireLock>(&entry.command))
        return written_entry(entry, *acquire);
    if (const auto* release = std::get_if<ReleaseLock>(&entry.command))
        return written_entry(entry, *release);
    return std::nullopt;
}

bool decode_by_shortcut(std::string_view bytes, Entry& into) {
    using Schema = schema::Entry;
    FieldsInOrder fields(bytes);
    into.request.member = static_cast<MemberNumber>(
        fields.number(Schema::kMemberFieldNumber, std::numeric_limits<MemberNumber>::max()));
    into.request.boot = fields.number(Schema::kBootFieldNumber);
    into.request.number = fields.number(Schema::kNumberFieldNumber);
    fields.message(Schema::kIdempotencyFieldNumber, [&into](FieldsInOrder& own) {
        IdempotencyKey& once = into.idempotency.emplace();
        once.key = own.text(schema::IdempotencyKey::kKeyFieldNumber, idempotency_key_bytes_max);
        once.fingerprint = own.fixed(schema::IdempotencyKey::kFingerprintFieldNumber).value_or(0);
        own.demand(once.fingerprint != 0);
        once.storage_is_low = own.number(schema::IdempotencyKey::kStorageIsLowFieldNumber, 1) != 0;
    });
    if (!read_command_if_there<PutKey>(fields, Schema::kPutKeyFieldNumber, into.command) &&
        !read_command_if_there<AcquireLock>(fields, Schema::kAcquireLockFieldNumber,
                                            into.command) &&
        !read_command_if_there<ReleaseLock>(fields, Schema::kReleaseLockFieldNumber,
                                            into.command)) {
        return false;
    }
    fields.message(Schema::kCallerFieldNumber, [&into](FieldsInOrder& own) {
        into.caller.by = Caller::By::token;
        into.caller.token = own.fixed(schema::Caller::kTokenFieldNumber).value_or(0);
    });
    fields.message(Schema::kReadingFieldNumber, [&into](FieldsInOrder& own) {
        Reading& reading = into.reading.emplace();
        reading.ballot = own.number(schema::Reading::kBallotFieldNumber);
        reading.at =
            static_cast<TimeMs>(own.number(schema::Reading::kAtMsFieldNumber, time_ms_max));
    });
    into.spares_room = fields.number(Schema::kSparesRoomFieldNumber, 1) != 0;
    const auto stamp = fields.fixed(Schema::kStampFieldNumber);
    into.stamp = static_cast<TimeMs>(stamp.value_or(0));
    return stamp && fields.has_read_all();
}

std::string_view key_put_by(std::string_view entry) {
    using Schema = schema::Entry;
    FieldsInOrder fields(entry);
    fields.number(Schema::kMemberFieldNumber);
    fields.number(Schema::kBootFieldNumber);
    fields.number(Schema::kNumberFieldNumber);
    fields.text(Schema::kIdempotencyFieldNumber);
    return FieldsInOrder(fields.text(Schema::kPutKeyFieldNumber))
        .text(schema::PutKey::kKeyFieldNumber);
}

std::string with_stamp(std::string_view entry, TimeMs stamp, bool spares_room,
                       const std::optional<Reading>& reading) {
    // The stamp is the last field of every entry, and has a fixed size.
    constexpr std::string_view tag = "\xF9\x7F";
    constexpr std::size_t field_bytes = tag.size() + 8;
    if (entry.size() >= field_bytes && entry.substr(entry.size() - field_bytes).starts_with(tag)) {
        entry.remove_suffix(field_bytes);
    }
    std::string stamped;
    stamped.reserve(entry.size() + stamp_bytes_max);
    stamped += entry;
    append_fields(stamped, [&](auto& to) { write_stamp(to, stamp, spares_room, reading); });
    return stamped;
}

}  // namespace gavel::proto
