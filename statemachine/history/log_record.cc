#include "statemachine/history/log_record.h"

#include <algorithm>
#include <limits>
#include <protozero/exception.hpp>
#include <protozero/varint.hpp>
#include <utility>

#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {
namespace {

using RecordKind = LogRecord::Kind;

// This suffices for all numbers of a record, including the sizes of its texts.
constexpr std::size_t record_number_bytes_max = 512;
constexpr std::size_t record_bytes_min = 8;

// A value without a TTL has no bytes for one.
enum class ValuePresence : std::uint8_t { none, value, value_with_ttl };

class RecordWriter {
public:
    explicit RecordWriter(char* at) : at_(at) {}

    template <class Number>
    void number(Number value, Number /*most*/ = {}) {
        at_ += protozero::add_varint_to_buffer(at_, static_cast<std::uint64_t>(value));
    }
    void text(std::string_view text, std::size_t /*most*/) {
        number(text.size());
        at_ = std::ranges::copy(text, at_).out;
    }
    void flags(bool low, bool high) { number((low ? 1U : 0U) | (high ? 2U : 0U)); }
    ValuePresence presence(const std::optional<KeyView>& value) {
        const ValuePresence kind = !value            ? ValuePresence::none
                                   : value->ttl == 0 ? ValuePresence::value
                                                     : ValuePresence::value_with_ttl;
        number(kind);
        return kind;
    }
    const char* end() const { return at_; }

private:
    char* at_;
};

// Throws protozero::exception at invalid input.
class RecordReader {
public:
    explicit RecordReader(std::string_view bytes)
        : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

    template <class Number>
    void number(Number& value, Number most = std::numeric_limits<Number>::max()) {
        value = static_cast<Number>(up_to(static_cast<std::uint64_t>(most)));
    }
    void number(TimeMs& value) { value = static_cast<TimeMs>(up_to(UINT64_MAX)); }
    void text(std::string_view& text, std::size_t most) {
        const std::uint64_t size = up_to(most);
        if (size > rest().size()) throw protozero::exception();
        text = rest().substr(0, size);
        at_ += size;
    }
    void flags(bool& low, bool& high) {
        const std::uint64_t bits = up_to(3);
        low = (bits & 1U) != 0;
        high = (bits & 2U) != 0;
    }
    ValuePresence presence(std::optional<KeyView>& value) {
        ValuePresence kind{};
        number(kind, ValuePresence::value_with_ttl);
        if (kind != ValuePresence::none) value.emplace();
        return kind;
    }
    std::string_view rest() const { return {at_, end_}; }

private:
    std::uint64_t up_to(std::uint64_t most) {
        const std::uint64_t value = protozero::decode_varint(&at_, end_);
        if (value > most) throw protozero::exception();
        return value;
    }

    const char* at_;
    const char* end_;
};

// The key is the name of the record.
void visit_value_fields(auto& io, auto& replaced) {
    static_assert(fields_of<KeyView> == 16 && fields_of<KeyMarks> == 3);
    const ValuePresence presence = io.presence(replaced);
    if (!replaced) return;
    auto& value = *replaced;
    if (presence == ValuePresence::value_with_ttl) {
        io.number(value.ttl, key_ttl_ms_max);
        io.number(value.expires_at);
    }
    io.number(value.created);
    io.number(value.modified);
    io.number(value.version);
    io.number(value.modified_at);
    io.number(value.session);
    io.number(value.deleted_before);
    io.number(value.schema);
    io.number(value.marks.flags);
    io.number(value.marks.lock_index);
    io.number(value.marks.holder);
    io.text(value.content_type, label_bytes_max);
    io.text(value.author, label_bytes_max);
    io.text(value.reason, label_bytes_max);
    io.text(value.identity, label_bytes_max);
    io.text(value.value, value_bytes_max);
}

// This defines the format, for the writer and for the reader.
void visit_record_fields(auto& io, auto& record) {
    io.text(record.name, key_name_bytes_max);
    io.number(record.kind, RecordKind::member);
    io.flags(record.is_unlisted, record.is_expiry);
    io.number(record.position.revision);
    io.number(record.position.index);
    io.number(record.at);
    io.number(record.age);
    if (record.kind != RecordKind::put) {
        io.text(record.author, label_bytes_max);
        io.text(record.reason, label_bytes_max);
        io.text(record.identity, label_bytes_max);
    }
    switch (record.kind) {
        case RecordKind::deletion:
            io.number(record.version);
            [[fallthrough]];
        case RecordKind::put:
            visit_value_fields(io, record.replaced);
            break;
        case RecordKind::lock:
            io.number(record.lock_change, LockEvent::Change::delay_ended);
            io.number(record.mode, LockMode::shared);
            io.number(record.session);
            io.number(record.token);
            break;
        case RecordKind::member:
            io.number(record.member_change, MemberEvent::Change::moved);
            io.number(record.role, Role::learner);
            io.number(record.member);
            io.number(record.epoch);
            io.number(record.first_slot);
            io.text(record.peer_address, address_bytes_max);
            break;
    }
}

struct EventToRecord {
    LogRecord& record;
    const Signature* signature;

    void sign() const {
        if (signature == nullptr) return;
        record.author = signature->author;
        record.reason = signature->reason;
        record.identity = signature->identity;
    }
    void operator()(const KeyPutEvent& event) const { record.name = event.value->key; }
    void operator()(const KeyDeletedEvent& event) const {
        static_assert(fields_of<KeyDeletedEvent> == 3);
        record.kind = RecordKind::deletion;
        record.name = event.key;
        record.version = event.version;
        record.is_expiry = event.is_expiry;
        sign();
    }
    void operator()(const LockEvent& event) const {
        static_assert(fields_of<LockEvent> == 8);
        record.kind = RecordKind::lock;
        record.name = event.lock;
        record.lock_change = event.change;
        record.session = event.session;
        record.token = event.token;
        record.mode = event.mode;
        record.author = event.author;
        record.reason = event.comment;
        record.identity = event.identity;
    }
    void operator()(const MemberEvent& event) const {
        static_assert(fields_of<MemberEvent> == 7);
        record.kind = RecordKind::member;
        record.member = event.member;
        record.name = event.name;
        record.peer_address = event.peer_address;
        record.member_change = event.change;
        record.role = event.role;
        record.epoch = event.epoch;
        record.first_slot = event.first_slot;
        sign();
    }
};

EventBody body_of(const LogRecord& record, Ptr<KeyValue> written) {
    if (record.kind == RecordKind::put) return KeyPutEvent{std::move(written)};
    std::string name(record.name);
    if (record.kind == RecordKind::deletion)
        return KeyDeletedEvent{std::move(name), record.version, record.is_expiry};
    if (record.kind == RecordKind::lock) {
        return LockEvent{.lock = std::move(name),
                         .change = record.lock_change,
                         .session = record.session,
                         .token = record.token,
                         .mode = record.mode,
                         .author = std::string(record.author),
                         .comment = std::string(record.reason),
                         .identity = std::string(record.identity)};
    }
    return MemberEvent{.member = record.member,
                       .name = std::move(name),
                       .peer_address = std::string(record.peer_address),
                       .change = record.member_change,
                       .role = record.role,
                       .epoch = record.epoch,
                       .first_slot = record.first_slot};
}

}  // namespace

Subject LogRecord::subject() const {
    if (kind == Kind::member) return {Subject::Kind::member, {}};
    return {kind == Kind::lock ? Subject::Kind::lock : Subject::Kind::key, name};
}

LogRecord record_of(const Event& event, TimeMs age) {
    LogRecord record{.position = {event.revision, event.index}, .at = event.at, .age = age};
    std::visit(EventToRecord{record, event.signature.get()}, event.body);
    return record;
}

Event event_of(const LogRecord& record, Ptr<KeyValue> written) {
    return {.revision = record.position.revision,
            .index = record.position.index,
            .body = body_of(record, std::move(written)),
            .at = record.at};
}

Ptr<Signature> signature_of(const LogRecord& record) {
    const bool is_signed =
        !record.author.empty() || !record.reason.empty() || !record.identity.empty();
    if (!is_signed || record.kind == RecordKind::lock) return nullptr;
    return std::make_shared<const Signature>(std::string(record.author), std::string(record.reason),
                                             std::string(record.identity));
}

Ptr<KeyValue> replaced_value_of(const LogRecord& record) {
    const KeyView& value = record.replaced.value();
    return std::make_shared<const KeyValue>(
        KeyValue{.key = std::string(value.key),
                 .value = Bytes(value.value),
                 .content_type = Bytes::common(value.content_type),
                 .author = Bytes::common(value.author),
                 .created = value.created,
                 .modified = value.modified,
                 .version = value.version,
                 .modified_at = value.modified_at,
                 .session = value.session,
                 .reason = Bytes::common(value.reason),
                 .deleted_before = value.deleted_before,
                 .schema = value.schema,
                 .identity = Bytes::common(value.identity),
                 .marks = value.marks,
                 .ttl = value.ttl,
                 .expires_at = value.expires_at});
}

Ptr<KeyDeletion> deletion_of(const LogRecord& record) {
    return std::make_shared<const KeyDeletion>(KeyDeletion{.key = std::string(record.name),
                                                           .revision = record.position.revision,
                                                           .version = record.version,
                                                           .at = record.at,
                                                           .author = std::string(record.author),
                                                           .reason = std::string(record.reason),
                                                           .identity = std::string(record.identity),
                                                           .is_expiry = record.is_expiry});
}

std::string_view encode(const LogRecord& record, std::string& buffer) {
    std::size_t most = record_number_bytes_max + record.name.size() + record.author.size() +
                       record.reason.size() + record.identity.size() + record.peer_address.size();
    if (const auto& value = record.replaced) {
        most += value->value.size() + value->content_type.size() + value->author.size() +
                value->reason.size() + value->identity.size();
    }
    if (buffer.size() < most) buffer.resize(most);
    RecordWriter writer(buffer.data());
    visit_record_fields(writer, record);
    return {buffer.data(), writer.end()};
}

std::optional<LogRecord> take_record(std::string_view& bytes) {
    std::optional<LogRecord> record(std::in_place);
    RecordReader reader(bytes);
    try {
        visit_record_fields(reader, *record);
        if (record->replaced) record->replaced->key = record->name;
        bytes = reader.rest();
    } catch (const protozero::exception&) {
        record.reset();
    }
    return record;
}

std::string_view name_in(const char* record) {
    const std::size_t size = protozero::decode_varint(&record, record + record_bytes_min);
    return {record, size};
}

TimeMs time_in(std::string_view record) {
    const std::string_view name = name_in(record.data());
    const char* at = name.data() + name.size();
    const char* const end = record.data() + record.size();
    constexpr int numbers_before_time = 4;  // See visit_record_fields().
    for (int skipped = 0; skipped < numbers_before_time; ++skipped)
        protozero::skip_varint(&at, end);
    return static_cast<TimeMs>(protozero::decode_varint(&at, end));
}

}  // namespace gavel::statemachine
