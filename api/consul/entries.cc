#include "api/consul/entries.h"

#include "api/consul/go_text.h"
#include "api/consul/ids.h"
#include "api/json/schema_book.h"
#include "base/base64.h"
#include "base/exhaustive.h"
#include "base/utf8.h"

namespace gavel::api::consul {

void write_entry(JsonWriter& json, const statemachine::KeyValue& key, bool with_value) {
    static_assert(fields_of<statemachine::KeyMarks> == 3);
    json.open('{').number("LockIndex", key.marks.lock_index).text("Key", key.key);
    json.number("Flags", key.marks.flags).key("Value");
    with_value && !key.value.empty() ? json.text(base64(key.value.view())) : json.null();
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
    const auto invalid = check_key_prefix(key);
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
    } else if (value.find('\0') == std::string::npos && valid_utf8(value)) {
        operation.content_type = "text/plain; charset=utf-8";
    } else {
        operation.content_type = "application/octet-stream";
    }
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

}  // namespace gavel::api::consul
