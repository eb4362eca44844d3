#include "api/watch/event_text.h"

#include <algorithm>
#include "api/durations.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "base/exhaustive.h"
#include "base/utf8.h"

namespace gavel::api {
namespace {

using statemachine::KeyDeletedEvent;
using statemachine::KeyPutEvent;
using statemachine::LockEvent;
using statemachine::MemberEvent;

std::string_view change_name(LockEvent::Change change) {
    switch (change) {
        case LockEvent::Change::acquired:
            return "acquired";
        case LockEvent::Change::released:
            return "released";
        case LockEvent::Change::expired:
            return "expired";
        case LockEvent::Change::broken:
            return "broken";
        case LockEvent::Change::delay_ended:
            break;
    }
    return "delay_ended";
}

std::string_view change_name(const MemberEvent& event) {
    switch (event.change) {
        case MemberEvent::Change::added:
            return "added";
        case MemberEvent::Change::removed:
            return "removed";
        case MemberEvent::Change::moved:
            return "moved";
        case MemberEvent::Change::role_changed:
            break;
    }
    return event.role == statemachine::Role::voter ? "promoted" : "demoted";
}

void write_note(JsonWriter& json, const auto& note) {
    if (!note.author.empty()) json.text("author", note.author);
    if (!note.reason.empty()) json.text("reason", note.reason);
    write_identity(json, note.identity);
}

void write_body(JsonWriter& json, const KeyPutEvent& put, Values values) {
    static_assert(fields_of<KeyPutEvent> == 1);
    static_assert(fields_of<statemachine::KeyValue> == 16);
    json.text("key", put.value->key);
    write_value(json, *put.value, values);
    json.text("content_type", put.value->content_type).number("version", put.value->version);
    if (put.value->session != 0) json.text("session", session_id(put.value->session));
    write_ttl(json, *put.value);
    write_note(json, *put.value);
}

void write_body(JsonWriter& json, const KeyDeletedEvent& deleted) {
    static_assert(fields_of<KeyDeletedEvent> == 3);
    json.text("key", deleted.key);
    if (deleted.is_expiry) json.flag("expired", true);
}

void write_body(JsonWriter& json, const LockEvent& lock) {
    static_assert(fields_of<LockEvent> == 8);
    json.text("lock", lock.lock).text("change", change_name(lock.change));
    json.text("session", session_id(lock.session)).number("token", lock.token);
    json.text("mode", lock.mode == statemachine::LockMode::shared ? "shared" : "exclusive");
    if (lock.is_forced()) json.text("author", lock.author).text("comment", lock.comment);
    write_identity(json, lock.identity);
}

void write_body(JsonWriter& json, const MemberEvent& member) {
    static_assert(fields_of<MemberEvent> == 7);
    json.number("member_id", member.member).text("name", member.name);
    json.text("change", change_name(member)).text("role", api::to_string(member.role));
    json.text("peer_address", member.peer_address);
    json.number("epoch", member.epoch).number("from_slot", member.first_slot);
}

// One line, to its end.
void write_rest(JsonWriter& json, const statemachine::Event& event, Values values,
                bool of_snapshot = false) {
    static_assert(fields_of<statemachine::Event> == 6);
    json.number("revision", event.revision);
    if (of_snapshot) json.flag("snapshot", true);
    statemachine::TimeMs time = event.at;
    std::visit(
        [&]<class Body>(const Body& body) {
            if constexpr (std::is_same_v<Body, KeyPutEvent>) {
                write_body(json, body, values);
                time = body.value->modified_at;
            } else {
                write_body(json, body);
                if (event.signature && !std::is_same_v<Body, LockEvent>)
                    write_note(json, *event.signature);
            }
        },
        event.body);
    if (time != 0) json.text("time", format_time(time));
    json.close('}');
}

}  // namespace

void write_identity(JsonWriter& json, std::string_view identity) {
    if (!identity.empty()) json.text("identity", identity);
}

void write_ttl(JsonWriter& json, const statemachine::KeyValue& value) {
    if (value.ttl != 0) json.text("ttl", format_duration(std::chrono::milliseconds(value.ttl)));
}

Values values_for(const Parameters& parameters, bool keys_only) {
    if (keys_only) return Values::without;
    return parameters.find("values") != nullptr ? Values::in_base64 : Values::with;
}

void write_value(JsonWriter& json, const statemachine::KeyValue& value, Values values) {
    if (values == Values::without) return;
    const auto bytes = value.value.view();
    // What was put as JSON was checked then.
    if (values == Values::with && is_json_type(value.content_type) && !bytes.empty()) {
        json.raw("value", bytes);
    } else if (values == Values::with && valid_utf8(bytes)) {
        json.text("value", bytes);
    } else {
        json.key("value").base64(bytes).text("encoding", "base64");
    }
}

std::string_view event_name(const statemachine::EventBody& body) {
    static_assert(std::variant_size_v<statemachine::EventBody> == 4);
    if (std::holds_alternative<KeyPutEvent>(body)) return "put";
    if (std::holds_alternative<KeyDeletedEvent>(body)) return "delete";
    return std::holds_alternative<LockEvent>(body) ? "lock" : "member";
}

void write_event(JsonWriter& json, const statemachine::Event& event, Values values) {
    json.open('{').text("event", event_name(event.body));
    write_rest(json, event, values);
}

std::string stream_event(std::string_view name, std::string_view data, std::optional<Position> id) {
    std::string text;
    text.reserve(name.size() + data.size() + 48);
    text.append("event: ").append(name).append("\ndata: ").append(data).append("\n");
    if (id) text.append("id: ").append(to_string(*id)).append("\n");
    return text += '\n';
}

std::string stream_event(const statemachine::Event& event, core::HistoryId history,
                         bool last_of_revision, Values values) {
    JsonWriter json;
    json.reserve(1'024);
    json.open('{');
    write_rest(json, event, values);
    return stream_event(
        event_name(event.body), json.take(),
        last_of_revision ? std::optional(Position{event.revision, history}) : std::nullopt);
}

std::string without_names(std::string_view events) {
    constexpr std::string_view name_begin = "event: ";
    constexpr std::string_view data_begin = "\ndata: {";
    std::string text;
    while (!events.empty()) {
        if (events.starts_with(name_begin)) {
            const std::size_t end = events.find(data_begin);
            const auto name = events.substr(name_begin.size(), end - name_begin.size());
            text.append(R"(data: {"event":")").append(name).append("\",");
            events.remove_prefix(end + data_begin.size());
        }
        const auto line = events.substr(0, std::min(events.find('\n'), events.size() - 1) + 1);
        text += line;
        events.remove_prefix(line.size());
    }
    return text;
}

std::string snapshot_event(const statemachine::Event& event, Values values) {
    JsonWriter json;
    json.open('{');
    write_rest(json, event, values, true);
    return stream_event(event_name(event.body), json.take(), std::nullopt);
}

}  // namespace gavel::api
