// Reads the row of a key where it lies. A start spends a third of its time in protobuf otherwise.

#include <cstdint>
#include <optional>
#include <string_view>

#include "proto/codec.h"
#include "proto/state.pb.h"

namespace gavel::proto {
namespace {

// Fields as protobuf writes them: by rising number, none with its default, no number padded. It
// stops at anything else.
class FieldsInOrder {
public:
    explicit FieldsInOrder(std::string_view bytes) : rest_(bytes) {}

    std::uint64_t number(int field) { return enter(field, varint_type) ? varint() : 0; }

    std::string_view text(int field, std::size_t bytes_max) {
        if (!enter(field, length_type)) return {};
        const std::uint64_t size = varint();
        if (size > bytes_max || size > rest_.size()) is_sound_ = false;
        if (!is_sound_) return {};
        const std::string_view text = rest_.substr(0, size);
        rest_.remove_prefix(size);
        return text;
    }

    bool has_read_all() const { return is_sound_ && rest_.empty(); }

private:
    static constexpr int varint_type = 0;
    static constexpr int length_type = 2;

    // The tag of a field below 16 is one byte.
    bool enter(int field, int type) {
        if (rest_.empty() || static_cast<unsigned char>(rest_.front()) != field * 8 + type)
            return false;
        rest_.remove_prefix(1);
        return true;
    }

    std::uint64_t varint() {
        std::uint64_t value = 0;
        for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
            const std::uint64_t byte = static_cast<unsigned char>(rest_.front());
            rest_.remove_prefix(1);
            value |= (byte & 0x7FU) << shift;
            if (byte >= 0x80) continue;
            if (byte != 0 && (shift < 63 || byte == 1)) return value;
            break;
        }
        is_sound_ = false;
        return 0;
    }

    std::string_view rest_;
    bool is_sound_ = true;
};

}  // namespace

std::optional<statemachine::KeyView> view_key_row(std::string_view bytes) {
    using Schema = schema::KeyValue;
    using statemachine::label_bytes_max;
    static_assert(fields_of<statemachine::KeyView> == 14);
    FieldsInOrder fields(bytes);
    statemachine::KeyView key;
    key.key = fields.text(Schema::kKeyFieldNumber, statemachine::name_bytes_max);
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
    // Few keys have marks, so those are left to decode_row().
    if (!fields.has_read_all()) return std::nullopt;
    return key;
}

}  // namespace gavel::proto
