#include <algorithm>
#include <chrono>
#include <utility>

#include "api/durations.h"
#include "api/etag.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/preconditions.h"
#include "api/resources/guard.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/write/validation.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "base/str_append.h"
#include "statemachine/access/rights.h"
#include "statemachine/keys/keys.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;

constexpr std::string_view default_content_type = "application/octet-stream";

Result<statemachine::PutKey, Problem> parse_put(Call& call) {
    static_assert(fields_of<statemachine::PutKey> == 11);
    statemachine::PutKey command;
    const auto* type = call.request.header("content-type");
    // Generated clients send the wildcard, which is no type.
    const bool has_type = type != nullptr && !type->empty() && *type != "*/*";
    command.content_type = has_type ? *type : default_content_type;
    // This is what curl -d and urllib send when their user states no type.
    if (!has_type || *type == "application/x-www-form-urlencoded")
        command.form = statemachine::ValueForm::json;
    if (const auto unfit = check_content_type(command.content_type)) {
        return Problem{ProblemCode::bad_header, "Content-Type: " + unfit->why};
    }
    auto& body = call.request.body;
    if (body.size() > statemachine::value_bytes_max) {
        return Problem{ProblemCode::body_too_large, "a value must not exceed 1 MiB"};
    }
    if (const auto invalid = is_json_type(command.content_type) ? check_json(body) : std::nullopt) {
        return Problem{ProblemCode::value_not_json,
                       "the content type is JSON, but the value " + invalid->why};
    }
    RequestReader request(call);
    command.precondition = request.take(precondition_of(call));
    command.guard = request.take(guard_of(call));
    command.session = request.session().value_or(0);
    const auto ttl =
        request.duration("ttl", std::chrono::milliseconds(statemachine::key_ttl_ms_min),
                         std::chrono::milliseconds(statemachine::key_ttl_ms_max));
    if (ttl) command.ttl = ttl->count();
    if (ttl && command.session != 0) request.reject("ttl", "cannot be combined with session");
    Note note = request.take(note_of(call));
    if (request.problem()) return *request.problem();
    command.author = std::move(note.author);
    command.reason = std::move(note.reason);
    command.key = call.name;
    command.value = Bytes(std::exchange(body, {}));
    return command;
}

Response was_put(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::KeyPut> == 2);
    const auto* put = std::get_if<statemachine::KeyPut>(&executed.outcome);
    if (std::holds_alternative<statemachine::PreconditionFailed>(executed.outcome) &&
        call.request.header("if-match") == nullptr &&
        call.request.header("if-none-match") == nullptr) {
        const Problem problem{ProblemCode::key_not_ephemeral,
                              call.name +
                                  " is an ordinary key, which the end of the session would "
                                  "delete; delete it first, or send If-Match"};
        return problem_response(call, refusal(call, executed, problem));
    }
    if (put == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.reserve(call.name.size() + 80);
    json.open('{').text("key", call.name).number("revision", executed.revision);
    json.number("version", put->version).close('}');
    auto response = json_response(put->created ? 201 : 200, json.take());
    str_append(response.fields, "ETag: \"", executed.revision, "\"\r\n");
    return response;
}

// Returns nothing if the outcome is a refusal.
std::optional<Response> deletion_response(const Call& call, const statemachine::Outcome& outcome,
                                          Revision revision, bool is_dry_run) {
    static_assert(fields_of<statemachine::KeyDeleted> == 0);
    static_assert(fields_of<statemachine::PrefixDeleted> == 1);
    const auto* all = std::get_if<statemachine::PrefixDeleted>(&outcome);
    if (all == nullptr && !std::holds_alternative<statemachine::KeyDeleted>(outcome))
        return std::nullopt;
    JsonWriter json;
    json.open('{');
    if (is_dry_run) json.flag("dry_run", true);
    json.text("key", call.name).number("revision", revision);
    if (all != nullptr) json.number("deleted", all->count);
    return json_response(200, json.close('}').take());
}

Response was_deleted(const Call& call, const core::Executed& executed) {
    auto response = deletion_response(call, executed.outcome, executed.revision, false);
    return response ? *std::move(response) : problem_response(call, refusal(call, executed));
}

void would_be_deleted(const CallPtr& call, const statemachine::Applied& applied) {
    auto response = deletion_response(*call, applied.outcome, applied.revision, true);
    response ? call->respond(*std::move(response)) : respond(call, to_problem(applied.outcome));
}

Result<statemachine::Command, Problem> parse_delete(const Call& call) {
    static_assert(fields_of<statemachine::DeleteKey> == 5);
    static_assert(fields_of<statemachine::DeletePrefix> == 6);
    RequestReader request(call);
    auto condition = request.take(precondition_of(call));
    auto guard = request.take(guard_of(call));
    Note note = request.take(note_of(call));
    const bool recursive = request.permission("recursive");
    const bool in_steps = !request.flag("atomic") &&
                          call.services.gateway.level() >= statemachine::stepwise_delete_level;
    if (request.problem()) return *request.problem();
    if (!recursive && statemachine::names_a_tree(call.name))
        return Problem{ProblemCode::bad_name,
                       "key: names a tree of keys, so recursive must be true"};
    if (!recursive) {
        return statemachine::Command(statemachine::DeleteKey{.key = call.name,
                                                             .author = std::move(note.author),
                                                             .precondition = std::move(condition),
                                                             .guard = std::move(guard),
                                                             .reason = std::move(note.reason)});
    }
    // What a condition is about is one key.
    if (condition.kind != statemachine::Precondition::Kind::none) {
        return Problem{ProblemCode::bad_header,
                       "a recursive delete does not support If-Match or If-None-Match"};
    }
    return statemachine::Command(statemachine::DeletePrefix{.key = call.name,
                                                            .author = std::move(note.author),
                                                            .guard = std::move(guard),
                                                            .reason = std::move(note.reason),
                                                            .in_steps = in_steps});
}

// Submits the next step of a recursive delete after each one that leaves keys.
Finish finish_tree_deletion(statemachine::DeletePrefix command) {
    return [command = std::move(command)](const CallPtr& call, const core::Executed& executed) {
        const auto* partly = std::get_if<statemachine::PartlyDeleted>(&executed.outcome);
        if (partly == nullptr) return call->respond(was_deleted(*call, executed));
        call->deleted_so_far = partly->count;
        if (call->is_gone()) return respond(call, to_problem(executed.outcome));  // For the audit.
        statemachine::DeletePrefix next = command;
        next.deleted_before = partly->count;
        submit_once(call, next, finish_tree_deletion(command));
    };
}

}  // namespace

ItemStyle item_style(const Call& call, bool keys_only) {
    ItemStyle style{.values = values_for(call.parameters, keys_only)};
    if (call.parameters.find("revision") == nullptr)
        style.ttl_clock = call.services.gateway.ttl_clock();
    return style;
}

void write_expiry(JsonWriter& json, const KeyValue& value, const ItemStyle& style) {
    write_ttl(json, value);
    if (value.ttl == 0 || !style.ttl_clock) return;
    const auto left =
        std::clamp<statemachine::DurationMs>(value.expires_at - *style.ttl_clock, 0, value.ttl);
    json.text("expires_in", format_duration(std::chrono::milliseconds(left)));
}

void write_item(JsonWriter& json, const KeyValue& value, const ItemStyle& style) {
    json.open('{');
    write_item_members(json, value, style);
    json.close('}');
}

void write_item_members(JsonWriter& json, const KeyValue& value, const ItemStyle& style) {
    static_assert(fields_of<KeyValue> == 16);
    json.text("key", value.key);
    write_value(json, value, style.values);
    json.text("content_type", value.content_type).number("create_revision", value.created);
    json.number("revision", value.modified).number("version", value.version);
    json.text("author", value.author).text("reason", value.reason);
    write_identity(json, value.identity);
    json.text("modified_at", format_time(value.modified_at));
    if (value.session != 0) json.text("session", session_id(value.session));
    write_expiry(json, value, style);
    if (const auto& marks = value.marks; marks != statemachine::KeyMarks{}) {
        // Flags have 64 bits, which readers of JSON would round.
        json.key("consul").open('{').text("flags", std::to_string(marks.flags));
        json.number("lock_index", marks.lock_index);
        if (marks.holder != 0) json.text("session", session_id(marks.holder));
        json.close('}');
    }
}

bool KeyConditions::is_unchanged(const Ptr<KeyValue>& value) const {
    return value != nullptr && (!if_match || holds(*if_match, value->modified)) && if_none_match &&
           !holds(*if_none_match, value->modified);
}

Response key_response(const Call& call, const Ptr<KeyValue>& value,
                      const KeyConditions& conditions) {
    static_assert(fields_of<statemachine::KeyValue> == 16);
    if (value == nullptr) {
        using statemachine::Outcome;
        return problem_response(
            call, to_problem(conditions.if_match ? Outcome(statemachine::PreconditionFailed{})
                                                 : Outcome(statemachine::KeyNotFound{})));
    }
    if (conditions.if_match && !holds(*conditions.if_match, value->modified))
        return problem_response(call,
                                to_problem(statemachine::PreconditionFailed{value->modified}));
    Response response;
    response.fields.reserve(320);  // All of them fit, unless a text is long.
    str_append(response.fields, "ETag: \"", value->modified, "\"\r\nLast-Modified: ");
    append_http_date(response.fields, value->modified_at);
    str_append(response.fields, "\r\nGavel-Create-Revision: ", value->created,
               "\r\nGavel-Version: ", value->version, "\r\n");
    if (!value->author.empty()) response.add("Gavel-Author", value->author);
    if (!value->identity.empty()) response.add("Gavel-Identity", value->identity);
    if (value->session != 0) response.add("Gavel-Session", session_id(value->session));
    if (value->ttl != 0)
        response.add("Gavel-TTL", format_duration(std::chrono::milliseconds(value->ttl)));
    if (!value->reason.empty()) response.add("Gavel-Reason", value->reason);
    response.fields += "Cache-Control: no-cache\r\n";
    if (conditions.is_unchanged(value)) {
        response.status = 304;
        return response;
    }
    if (conditions.meta) {
        JsonWriter json;
        write_item(json, *value, item_style(call));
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

template <class Parse>
Result<std::optional<statemachine::Precondition>, Problem> tags_in(const Call& call,
                                                                   std::string_view header,
                                                                   Parse parse) {
    const auto* text = call.request.header(header);
    if (text == nullptr) return std::nullopt;
    auto tags = parse(*text);
    if (tags) return std::optional(*std::move(tags));
    return Problem{ProblemCode::bad_header, std::string(header) + ": " + tags.error().why};
}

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
                            state.key_changes(call->name, revision, 0).oldest, state.revision(),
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
    RequestReader request(*call);
    KeyConditions conditions{request.take(tags_in(*call, "if-match", parse_if_match)),
                             request.take(tags_in(*call, "if-none-match", parse_if_none_match)),
                             request.flag("meta")};
    const core::ReadOptions options = request.take(read_options(*call));
    const auto wait = request.duration("wait", {}, call->services.options.wait_max);
    const auto revision = request.take(point_parameter(*call, "revision"));
    if (revision && wait) request.reject("wait", "cannot be combined with revision");
    if (request.problem()) return respond(call, *request.problem());
    if (revision) {
        return resolve_points(call, {call->name, false}, {revision},
                              [options, conditions](const CallPtr& back, const ResolvedPoints& at) {
                                  get_past_key(back, options, conditions, *at[0]);
                              });
    }
    if (wait && wait->count() > 0 && conditions.if_none_match)
        return wait_for_key(call, options, conditions, *wait);
    read(
        call, options,
        [call, conditions = std::move(conditions)](const Machine& state) {
            return KeyAsked{.at = {state.key(call->name), true}, .conditions = conditions};
        },
        [](const Call& back, const KeyAsked& asked) {
            return key_response(back, asked.at.value, asked.conditions);
        });
}

void put_key(const CallPtr& call) {
    auto put = parse_put(*call);
    if (!put) return respond(call, put.error());
    statemachine::Command command = *std::move(put);
    if (const auto problem = set_value_forms(*call, command)) return respond(call, *problem);
    execute(call, std::move(command), was_put);
}

void delete_key(const CallPtr& call) {
    RequestReader request(*call);
    auto command = request.take(parse_delete(*call));
    const bool dry_run = request.flag("dry_run");
    if (request.problem()) return respond(call, *request.problem());
    if (dry_run) return preview(call, std::move(command), would_be_deleted);
    if (const auto* tree = std::get_if<statemachine::DeletePrefix>(&command))
        return execute(call, command, finish_tree_deletion(*tree));
    execute(call, std::move(command), was_deleted);
}

}  // namespace gavel::api
