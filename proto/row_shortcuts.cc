// These shortcuts cover keys and their old values, which make up most of a large state. Few keys
// have marks.

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>

#include "proto/codec.h"
#include "proto/fields_in_order.h"
#include "proto/shortcuts.h"
#include "proto/state.pb.h"

namespace gavel::proto {
namespace {

using statemachine::KeyValue;
using statemachine::PastVersion;
using statemachine::Ptr;

static_assert(fields_of<KeyValue> == 14 && fields_of<PastVersion> == 3);

// Returns null for any other kind of row.
const KeyValue* unmarked_key_in(const auto& variant) {
    const auto* key = std::get_if<Ptr<KeyValue>>(&variant);
    return key != nullptr && (*key)->marks == statemachine::KeyMarks{} ? key->get() : nullptr;
}

void write_key(auto& fields, const KeyValue& key) {
    using Schema = schema::KeyValue;
    fields.text(Schema::kKeyFieldNumber, key.key);
    fields.text(Schema::kValueFieldNumber, key.value);
    fields.text(Schema::kContentTypeFieldNumber, key.content_type);
    fields.text(Schema::kAuthorFieldNumber, key.author);
    fields.number(Schema::kCreatedFieldNumber, key.created);
    fields.number(Schema::kModifiedFieldNumber, key.modified);
    fields.number(Schema::kVersionFieldNumber, key.version);
    fields.number(Schema::kModifiedAtFieldNumber, static_cast<std::uint64_t>(key.modified_at));
    fields.number(Schema::kSessionFieldNumber, key.session);
    fields.text(Schema::kReasonFieldNumber, key.reason);
    fields.number(Schema::kSchemaFieldNumber, key.schema);
    fields.number(Schema::kDeletedBeforeFieldNumber, key.deleted_before);
    fields.text(Schema::kIdentityFieldNumber, key.identity);
}

Ptr<KeyValue> copy_of(const statemachine::KeyView& key) {
    return std::make_shared<const KeyValue>(
        KeyValue{.key = std::string(key.key),
                 .value = Bytes(key.value),
                 .content_type = Bytes::common(key.content_type),
                 .author = Bytes::common(key.author),
                 .created = key.created,
                 .modified = key.modified,
                 .version = key.version,
                 .modified_at = key.modified_at,
                 .session = key.session,
                 .reason = Bytes::common(key.reason),
                 .deleted_before = key.deleted_before,
                 .schema = key.schema,
                 .identity = Bytes::common(key.identity)});
}

}  // namespace

std::optional<std::string> encode_by_shortcut(const statemachine::RowValue& value) {
    if (const KeyValue* key = unmarked_key_in(value))
        return written([key](auto& to) { write_key(to, *key); });
    const auto* past = std::get_if<Ptr<PastVersion>>(&value);
    const KeyValue* key = past != nullptr ? unmarked_key_in((*past)->change) : nullptr;
    if (key == nullptr) return std::nullopt;
    return written([key, past](auto& to) {
        using Schema = schema::PastVersion;
        to.message(Schema::kPutFieldNumber, [key](auto& fields) { write_key(fields, *key); });
        to.number(Schema::kOverFieldNumber, (*past)->over);
        to.number(Schema::kOverAtFieldNumber, static_cast<std::uint64_t>((*past)->over_at));
    });
}

bool decode_by_shortcut(std::string_view bytes, PastVersion& into) {
    using Schema = schema::PastVersion;
    FieldsInOrder fields(bytes);
    const std::string_view put = fields.text(Schema::kPutFieldNumber);
    const auto key = view_key_row(put);
    if (put.empty() || !key) return false;
    into.change = copy_of(*key);
    into.over = fields.number(Schema::kOverFieldNumber);
    into.over_at = static_cast<std::int64_t>(fields.number(Schema::kOverAtFieldNumber));
    return fields.has_read_all();
}

std::optional<statemachine::KeyView> view_key_row(std::string_view bytes) {
    using Schema = schema::KeyValue;
    using statemachine::label_bytes_max;
    static_assert(fields_of<statemachine::KeyView> == 14);
    FieldsInOrder fields(bytes);
    std::optional<statemachine::KeyView> view(std::in_place);
    statemachine::KeyView& key = *view;
    key.key = fields.text(Schema::kKeyFieldNumber, statemachine::key_name_bytes_max);
    key.value = fields.text(Schema::kValueFieldNumber, statemachine::value_bytes_max);
    key.content_type = fields.text(Schema::kContentTypeFieldNumber, label_bytes_max);
    key.author = fields.text(Schema::kAuthorFieldNumber, label_bytes_max);
    key.created = fields.number(Schema::kCreatedFieldNumber);
    key.modified = fields.number(Schema::kModifiedFieldNumber);
    key.version = fields.number(Schema::kVersionFieldNumber);
    key.modified_at = static_cast<std::int64_t>(fields.number(Schema::kModifiedAtFieldNumber));
    key.session = fields.number(Schema::kSessionFieldNumber);
    key.reason = fields.text(Schema::kReasonFieldNumber, label_bytes_max);
    key.schema = fields.number(Schema::kSchemaFieldNumber);
    key.deleted_before = fields.number(Schema::kDeletedBeforeFieldNumber);
    key.identity = fields.text(Schema::kIdentityFieldNumber, statemachine::access_name_bytes_max);
    if (!fields.has_read_all()) view.reset();
    return view;
}

}  // namespace gavel::proto
