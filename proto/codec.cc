// These functions use a shortcut where there is one, and the generated code otherwise.

#include "proto/codec.h"

#include <memory>
#include <utility>

#include "proto/levels.h"
#include "proto/shortcuts.h"
#include "proto/wire.h"

namespace gavel::proto {
namespace {

std::string encode_with_fallback(const auto& value) {
    auto bytes = encode_by_shortcut(value);
    return bytes ? *std::move(bytes) : encode_by_schema(value);
}

}  // namespace

std::string encode(const statemachine::Entry& entry) { return encode_with_fallback(entry); }
std::string encode(const PeerMessage& message) { return encode_with_fallback(message); }
std::string encode(const statemachine::RowValue& value) { return encode_with_fallback(value); }

std::optional<std::string> encode_at(statemachine::FormatLevel level,
                                     const statemachine::Entry& entry) {
    if (level_of(entry) > level) return std::nullopt;
    return encode(entry);
}

Result<statemachine::Entry> decode_entry(std::string_view bytes, statemachine::FormatLevel level) {
    Result<statemachine::Entry> entry(boost::system::in_place_value);
    if (!decode_by_shortcut(bytes, *entry)) entry = decode_entry_by_schema(bytes);
    if (entry && level_of(*entry) > level) entry = malformed();
    return entry;
}

Result<PeerMessage> decode_peer_message(std::string_view bytes) {
    Result<PeerMessage> message(boost::system::in_place_value);
    if (!decode_by_shortcut(bytes, *message)) message = decode_peer_message_by_schema(bytes);
    return message;
}

Result<statemachine::RowValue> decode_row(statemachine::Table table, std::string_view bytes) {
    using statemachine::PastVersion;
    PastVersion past;
    if (table == statemachine::Table::versions && decode_by_shortcut(bytes, past))
        return statemachine::RowValue(std::make_shared<const PastVersion>(std::move(past)));
    return decode_row_by_schema(table, bytes);
}

}  // namespace gavel::proto
