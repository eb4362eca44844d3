#include <algorithm>
#include <utility>

#include "api/durations.h"
#include "api/etag.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/guard.h"
#include "api/resources/key_response.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "base/str_append.h"
#include "statemachine/access/required_permissions.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;

constexpr std::string_view default_content_type = "application/octet-stream";

Result<statemachine::Precondition, Problem> precondition_of(const Call& call) {
    auto condition =
        parse_precondition(call.request.header("if-match"), call.request.header("if-none-match"));
    if (!condition) return Problem{ProblemCode::bad_header, condition.error().why};
    return *std::move(condition);
}

Result<statemachine::PutKey, Problem> parse_put(Call& call) {
    static_assert(fields_of<statemachine::PutKey> == 9);
    statemachine::PutKey command;
    const auto* type = call.request.header("content-type");
    // Generated clients send the wildcard, which is no type.
    const bool has_type = type != nullptr && !type->empty() && *type != "*/*";
    command.content_type = has_type ? *type : default_content_type;
    if (const auto unfit = check_content_type(command.content_type)) {
        return Problem{ProblemCode::bad_header, "Content-Type: " + unfit->why};
    }
    auto& body = call.request.body;
    if (body.size() > statemachine::value_bytes_max) {
        return Problem{ProblemCode::body_too_large, "a value must not exceed 1 MiB"};
    }
    if (is_json_type(command.content_type) && !is_json(body)) {
        return Problem{ProblemCode::value_not_json,
                       std::string("Content-Type declares JSON, but the body is ") +
                           (body.empty() ? "missing" : "not valid JSON")};
    }
    auto condition = precondition_of(call);
    if (!condition) return condition.error();
    command.precondition = *std::move(condition);
    auto guard = guard_of(call);
    if (!guard) return guard.error();
    command.guard = *std::move(guard);
    if (const auto* session = call.parameters.find("session")) {
        const auto id = parse_session_id(*session);
        if (!id || *id == 0) return bad_parameter("session", "must be a session ID such as s123");
        command.session = *id;
    }
    auto note = note_of(call);
    if (!note) return note.error();
    command.author = std::move(note->author);
    command.reason = std::move(note->reason);
    command.key = call.name;
    command.value = Bytes(std::exchange(body, {}));
    return command;
}

Response was_put(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::KeyPut> == 2);
    const auto* put = std::get_if<statemachine::KeyPut>(&executed.outcome);
    if (put == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.reserve(call.name.size() + 80);
    json.open('{').text("key", call.name).number("revision", executed.revision);
    json.number("version", put->version).close('}');
    auto response = json_response(put->created ? 201 : 200, json.take());
    str_append(response.fields, "ETag: \"", DecimalText(executed.revision), "\"\r\n");
    return response;
}

Response was_deleted(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::KeyDeleted> == 0);
    static_assert(fields_of<statemachine::PrefixDeleted> == 1);
    const auto* all = std::get_if<statemachine::PrefixDeleted>(&executed.outcome);
    if (all == nullptr && !std::holds_alternative<statemachine::KeyDeleted>(executed.outcome)) {
        return problem_response(call, refusal(call, executed));
    }
    JsonWriter json;
    json.open('{').text("key", call.name).number("revision", executed.revision);
    if (all != nullptr) json.number("deleted", all->count);
    return json_response(200, json.close('}').take());
}

}  // namespace

void write_item(JsonWriter& json, const KeyValue& value) {
    json.open('{');
    write_item_members(json, value, Values::with);
    json.close('}');
}

void write_item_members(JsonWriter& json, const KeyValue& value, Values values) {
    static_assert(fields_of<KeyValue> == 14);
    json.text("key", value.key);
    write_value(json, value, values);
    json.text("content_type", value.content_type).number("create_revision", value.created);
    json.number("revision", value.modified).number("version", value.version);
    json.text("author", value.author).text("reason", value.reason);
    write_identity(json, value.identity);
    json.text("modified_at", format_time(value.modified_at));
    if (value.session != 0) json.text("session", session_id(value.session));
    if (const auto& marks = value.marks; marks != statemachine::KeyMarks{}) {
        // Flags have 64 bits, which readers of JSON would round.
        json.key("consul").open('{').text("flags", std::to_string(marks.flags));
        json.number("lock_index", marks.lock_index);
        if (marks.holder != 0) json.text("session", session_id(marks.holder));
        json.close('}');
    }
}

Result<KeyConditions, Problem> key_conditions(const Call& call) {
    KeyConditions conditions;
    const auto read = [&](std::string_view name,
                          std::optional<EntityTags>& into) -> std::optional<Problem> {
        const auto* text = call.request.header(name);
        if (text == nullptr) return std::nullopt;
        auto tags = parse_entity_tags(*text);
        if (!tags)
            return Problem{ProblemCode::bad_header, std::string(name) + ": " + tags.error().why};
        into = *std::move(tags);
        return std::nullopt;
    };
    if (auto problem = read("if-match", conditions.if_match)) return *std::move(problem);
    if (auto problem = read("if-none-match", conditions.if_none_match)) return *std::move(problem);
    const auto meta = call.parameters.flag("meta");
    if (!meta) return meta.error();
    conditions.meta = *meta;
    return conditions;
}

bool KeyConditions::is_unchanged(const Ptr<KeyValue>& value) const {
    return value != nullptr && (!if_match || if_match->matches_strongly(value->modified)) &&
           if_none_match && if_none_match->matches_weakly(value->modified);
}

Response key_response(const Call& call, const Ptr<KeyValue>& value,
                      const KeyConditions& conditions) {
    static_assert(fields_of<statemachine::KeyValue> == 14);
    if (value == nullptr) {
        using statemachine::Outcome;
        return problem_response(
            call, to_problem(conditions.if_match ? Outcome(statemachine::PreconditionFailed{})
                                                 : Outcome(statemachine::KeyNotFound{})));
    }
    if (conditions.if_match && !conditions.if_match->matches_strongly(value->modified)) {
        return problem_response(call,
                                to_problem(statemachine::Outcome(
                                    statemachine::PreconditionFailed{.present = value->modified})));
    }
    Response response;
    response.fields.reserve(320);  // All of them fit, unless a text is long.
    str_append(response.fields, "ETag: \"", DecimalText(value->modified), "\"\r\nLast-Modified: ");
    append_http_date(response.fields, value->modified_at);
    str_append(response.fields, "\r\nGavel-Create-Revision: ", DecimalText(value->created),
               "\r\nGavel-Version: ", DecimalText(value->version), "\r\n");
    if (!value->author.empty()) response.add("Gavel-Author", value->author);
    if (!value->identity.empty()) response.add("Gavel-Identity", value->identity);
    if (value->session != 0) response.add("Gavel-Session", session_id(value->session));
    if (!value->reason.empty()) response.add("Gavel-Reason", value->reason);
    response.fields += "Cache-Control: no-cache\r\n";
    if (conditions.is_unchanged(value)) {
        response.status = 304;
        return response;
    }
    if (conditions.meta) {
        JsonWriter json;
        write_item(json, *value);
        response.add("Content-Type", "application/json");
        response.body = json.take();
        return response;
    }
    // A value is data, whatever its type says: no browser is to run it.
    str_append(response.fields, "Content-Type: ", value->content_type,
               "\r\nX-Content-Type-Options: nosniff\r\nContent-Security-Policy: sandbox\r\n");
    response.shared_body = value->value;
    return response;
}

namespace {

struct KeyAsked {
    statemachine::KeyAt at{};
    Revision oldest{};
    Revision applied{};
    KeyConditions conditions{};

    std::size_t bytes() const { return conditions.bytes_of(at.value); }
};

void get_past_key(const CallPtr& call, const core::ReadOptions& options, KeyConditions conditions,
                  Revision revision) {
    call->auth.needs.push_back(
        history_permission(call->name, statemachine::Permission::Kind::name, revision));
    read(
        call, options,
        [call, revision, conditions = std::move(conditions)](const Machine& state) {
            return KeyAsked{state.key_at(call->name, revision),
                            state.key_changes(call->name, revision, 0).oldest, state.applied(),
                            conditions};
        },
        [revision](const Call& back, const KeyAsked& asked) {
            if (revision > asked.applied) {
                return problem_response(back, in_the_future(revision, asked.applied));
            }
            if (!asked.at.known) return problem_response(back, compacted(back.name, asked.oldest));
            Response response = key_response(back, asked.at.value, asked.conditions);
            response.applied = revision;
            return response;
        });
}

}  // namespace

Problem in_the_future(Revision asked, Revision newest) {
    return {ProblemCode::future_revision,
            "revision " + std::to_string(asked) + " is in the future; the current revision is " +
                std::to_string(newest),
            ",\"revision\":" + std::to_string(newest)};
}

void get_key(const CallPtr& call) {
    auto conditions = key_conditions(*call);
    if (!conditions) return respond(call, conditions.error());
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    const auto wait = call->parameters.duration("wait", call->services.options.wait_max);
    if (!wait) return respond(call, wait.error());
    const auto revision = call->parameters.number("revision");
    if (!revision) return respond(call, revision.error());
    if (*revision) {
        if (*wait) return respond(call, bad_parameter("wait", "cannot be combined with revision"));
        return get_past_key(call, *options, *std::move(conditions), **revision);
    }
    if (wait->value_or(std::chrono::milliseconds(0)).count() > 0 && conditions->if_none_match) {
        return wait_for_key(call, *options, **wait);
    }
    core::ReadOptions of_key = *options;
    of_key.key = call->name;
    read(
        call, of_key,
        [call, conditions = *std::move(conditions)](const Machine& state) {
            return KeyAsked{.at = {state.key(call->name), true}, .conditions = conditions};
        },
        [](const Call& back, const KeyAsked& asked) {
            return key_response(back, asked.at.value, asked.conditions);
        });
}

void put_key(const CallPtr& call) {
    auto command = parse_put(*call);
    if (!command) return respond(call, command.error());
    execute(call, *std::move(command), was_put);
}

void delete_key(const CallPtr& call) {
    static_assert(fields_of<statemachine::DeleteKey> == 5);
    static_assert(fields_of<statemachine::DeletePrefix> == 4);
    auto condition = precondition_of(*call);
    if (!condition) return respond(call, condition.error());
    auto guard = guard_of(*call);
    if (!guard) return respond(call, guard.error());
    auto note = note_of(*call);
    if (!note) return respond(call, note.error());
    const auto recursive = call->parameters.permission("recursive");
    if (!recursive) return respond(call, recursive.error());
    if (!*recursive) {
        return execute(call,
                       statemachine::DeleteKey{.key = call->name,
                                               .author = std::move(note->author),
                                               .precondition = *std::move(condition),
                                               .guard = *std::move(guard),
                                               .reason = std::move(note->reason)},
                       was_deleted);
    }
    // What a condition is about is one key.
    if (condition->kind != statemachine::Precondition::Kind::none) {
        return respond(call, {ProblemCode::bad_header,
                              "a recursive delete does not support If-Match or If-None-Match"});
    }
    execute(call,
            statemachine::DeletePrefix{.key = call->name,
                                       .author = std::move(note->author),
                                       .guard = *std::move(guard),
                                       .reason = std::move(note->reason)},
            was_deleted);
}

}  // namespace gavel::api
