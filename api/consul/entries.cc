#include "api/consul/entries.h"

#include <algorithm>
#include <cctype>

#include "api/consul/go_formats.h"
#include "api/http.h"
#include "api/json/schema_book.h"
#include "api/write/validation.h"
#include "base/exhaustive.h"
#include "base/hash.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "statemachine/commands.h"

namespace gavel::api::consul {

void write_entry(JsonWriter& json, const statemachine::KeyValue& key, bool with_value) {
    static_assert(fields_of<statemachine::KeyMarks> == 3);
    json.open('{').number("LockIndex", key.marks.lock_index).text("Key", key.key);
    json.number("Flags", key.marks.flags).key("Value");
    with_value && !key.value.empty() ? json.base64(key.value.view()) : json.null();
    if (key.marks.holder != 0) json.text("Session", uuid_of(key.marks.holder));
    json.number("CreateIndex", key.created).number("ModifyIndex", key.modified).close('}');
}

void write_entry(JsonWriter& json, const statemachine::Session& session) {
    static_assert(fields_of<statemachine::ConsulTerms> == 5);
    const statemachine::ConsulTerms& terms = session.consul.value();
    json.open('{')
        .text("ID", uuid_of(session.id))
        .text("Name", session.name)
        .text("Node", terms.node);
    json.raw("LockDelay", std::to_string(terms.lock_delay_ns));
    json.text("Behavior", terms.deletes_keys ? "delete" : "release").text("TTL", terms.ttl);
    json.raw("NodeChecks", terms.member != 0 ? R"(["serfHealth"])" : "[]")
        .key("ServiceChecks")
        .null();
    json.number("CreateIndex", session.id).number("ModifyIndex", session.id).close('}');
}

std::optional<ErrorReply> validate_key(std::string_view key) {
    const auto invalid = check_consul_key_name(key);
    if (!invalid) return std::nullopt;
    return ErrorReply{400, "Invalid key: " + invalid->why};
}

void set_value(const Call& call, statemachine::ConsulOperation& operation, std::string_view value) {
    const auto first = value.find_first_not_of(" \t\r\n");
    const bool has_brackets =
        first != std::string::npos && (value[first] == '{' || value[first] == '[');
    // Without a schema a bare number stays text, because JSON parsers would round a long one.
    const bool has_schema =
        SchemaBook::governing(call.services.gateway.schemas(), operation.key) != nullptr;
    if ((has_brackets || has_schema) && is_json(value) && numbers_are_readable(value)) {
        operation.content_type = "application/json";
    } else if (!value.contains('\0') && valid_utf8(value)) {
        operation.content_type = "text/plain; charset=utf-8";
    } else {
        operation.content_type = "application/octet-stream";
    }
    operation.form = form_of(call, value);
    operation.value = Bytes(value);
}

statemachine::SessionId session_id_or_unknown(std::string_view uuid) {
    if (uuid.empty()) return 0;
    const auto id = parse_session_uuid(uuid);
    return id ? *id : statemachine::unknown_session;
}

std::string missing_session_message(std::string_view uuid) {
    if (uuid.empty()) return "missing session";
    const auto id = parse_session_uuid(uuid);
    return id ? "invalid session " + go_quoted(uuid) : id.error().why;
}

std::string uuid_of(std::uint64_t number) {
    std::string uuid = hex(hash64(hex(number))) + hex(number);
    for (const std::size_t at : {8U, 13U, 18U, 23U}) uuid.insert(at, 1, '-');
    return uuid;
}

Result<statemachine::SessionId, Unfit> parse_session_uuid(std::string_view uuid) {
    const std::string failed = "failed session lookup: index error: ";
    if (uuid.size() != 36) return Unfit{failed + "UUID must be 36 characters"};
    std::string digits(uuid);
    std::erase(digits, '-');
    if (!std::ranges::all_of(digits, [](unsigned char c) { return std::isxdigit(c) != 0; }))
        return Unfit{failed + "Invalid UUID: encoding/hex: invalid byte"};
    const std::uint64_t number = digits.size() == 32 ? parse_hex(digits.substr(16)).value_or(0) : 0;
    return number != 0 && uuid_of(number) == lower(uuid) ? number : statemachine::unknown_session;
}

}  // namespace gavel::api::consul
