#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/json/schema_book.h"
#include "api/names.h"
#include "api/resources/resources.h"
#include "api/write/deduplication.h"
#include "api/write/validation.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Schema;

constexpr std::size_t read_at_once = 32;
constexpr std::size_t checked_max = 100'000;
constexpr std::size_t conflicts_max = 100;

struct SchemaList {
    std::vector<Ptr<Schema>> schemas{};
    statemachine::Revision revision{};
    bool is_partial{};

    std::size_t bytes() const { return schemas.size() * item_bytes; }
};

SchemaList take_schemas(const Machine& state, const statemachine::Rights& rights) {
    constexpr auto config = statemachine::Realm::config;
    constexpr statemachine::Verbs verbs = statemachine::verb::read | statemachine::verb::schema;
    SchemaList list{state.schemas(), state.revision(), !rights.allows_all(config, verbs, {})};
    std::erase_if(list.schemas, [&](const Ptr<Schema>& schema) {
        return !rights.allows(
            {statemachine::Permission::Kind::some, config, verbs, schema->prefix});
    });
    return list;
}

Response schemas_listed(const Call&, const SchemaList& list) {
    static_assert(fields_of<Schema> == 6);
    JsonWriter json;
    json.open('{').number("revision", list.revision).key("schemas").open('[');
    for (const auto& schema : list.schemas) {
        json.open('{').text("prefix", schema->prefix).number("revision", schema->revision);
        json.text("set_at", format_time(schema->set_at)).number("bytes", schema->text.size());
        json.close('}');
    }
    return mark_partial_if(list.is_partial, json_response(200, json.close(']').close('}').take()));
}

Problem no_such_schema() {
    return {ProblemCode::schema_not_found, "no schema is set for this prefix"};
}

Response schema_shown(const Call& call, const Ptr<Schema>& schema) {
    if (schema == nullptr) return problem_response(call, no_such_schema());
    Response response;
    response.add("Content-Type", "application/schema+json").add("Cache-Control", "no-cache");
    response.add("Last-Modified", format_http_date(schema->set_at));
    response.add("X-Content-Type-Options", "nosniff").add("Content-Security-Policy", "sandbox");
    response.body = schema->text;
    return response;
}

Response schema_was_set(const Call& call, const core::Executed& executed) {
    return rule_response(call, executed, no_such_schema());
}

// Completes a successful response with what the schema does not enforce.
Finish respond_with_unenforced(const JsonSchema& schema) {
    return [not_enforced = schema.not_enforced()](const CallPtr& call,
                                                  const core::Executed& executed) {
        if (!std::holds_alternative<statemachine::Done>(executed.outcome))
            return call->respond(schema_was_set(*call, executed));
        JsonWriter json;
        json.open('{').text("prefix", call->name).number("revision", executed.revision);
        json.texts("not_enforced", not_enforced).close('}');
        call->respond(json_response(200, json.take()));
    };
}

// Holds what is there to a schema that is to be set.
struct Check {
    statemachine::SetSchema command;
    JsonSchema schema;
    bool only_checks{};
    Deadline deadline{};
    std::vector<Ptr<KeyValue>> keys{};  // Read, and looked at up to `next`.
    std::size_t next{};
    std::uint64_t revision{};  // Of the first ones: what changed since is perhaps not seen.
    bool is_last{};            // There are none behind them.
    std::string after{};
    std::size_t checked{};
    bool complete{};
    struct Conflict {
        std::string key{};
        std::vector<JsonSchema::Reason> reasons{};
    };
    std::vector<Conflict> conflicts{};
};
using CheckPtr = std::shared_ptr<Check>;

std::string found(const Check& check) {
    JsonWriter json;
    json.number("keys_checked", check.checked).flag("complete", check.complete);
    json.key("conflicts").open('[');
    for (const auto& conflict : check.conflicts) {
        write_violations(json.open('{').text("key", conflict.key).key("violations"),
                         conflict.reasons);
        json.close('}');
    }
    return json.close(']').take();
}

void finish(const CallPtr& call, const CheckPtr& check) {
    call->revision = check->revision;
    if (check->only_checks) {
        JsonWriter prefix;
        prefix.open('{').text("prefix", call->name);
        prefix.texts("not_enforced", check->schema.not_enforced());
        return call->respond(json_response(200, prefix.take() + ',' + found(*check) + '}'));
    }
    if (!check->conflicts.empty() || !check->complete) {
        const auto present = SchemaBook::governing(call->services.gateway.schemas(), call->name);
        if (only_replaces(*call) && (present == nullptr || present->prefix != call->name)) {
            return respond(call, nothing_to_replace());
        }
        const std::string why =
            check->conflicts.empty()
                ? "there are too many existing keys to validate before the timeout"
                : "the value of '" + check->conflicts.front().key + "' violates the schema";
        return respond(
            call, {ProblemCode::schema_conflict, why + "; use force=true to set the schema anyway",
                   ',' + found(*check)});
    }
    execute(call, std::move(check->command), respond_with_unenforced(check->schema));
}

bool is_governed_by_another(const Call& call, const std::string& key) {
    const auto schema = SchemaBook::governing(call.services.gateway.schemas(), key);
    return schema != nullptr && schema->prefix.size() > call.name.size();
}

// The next key that was read. What it took is taken from `turn`.
void look_at_next(const Call& call, Check& check, Effort& turn) {
    const auto& value = *check.keys[check.next++];
    check.after = value.key;
    turn.spend(100);
    if (is_governed_by_another(call, value.key)) return;
    ++check.checked;
    Effort own;
    auto reasons = SchemaBook::judge(check.schema, value.content_type, value.value.view(), own);
    turn.spend(Effort::most - own.left);
    if (!reasons.empty()) check.conflicts.push_back({value.key, std::move(reasons)});
}

void read_more(const CallPtr& call, const CheckPtr& check);

// Others have their turn in between.
void check_further(const CallPtr& call, const CheckPtr& check) {
    Effort turn{.left = effort_per_turn};
    while (check->next < check->keys.size() && turn.left > 0) {
        look_at_next(*call, *check, turn);
        const bool enough = check->conflicts.size() >= conflicts_max ||
                            check->checked >= checked_max ||
                            std::chrono::steady_clock::now() >= check->deadline;
        check->complete = check->is_last && check->next == check->keys.size();
        if (enough) return finish(call, check);
    }
    if (check->next < check->keys.size()) {
        return call->services.mailbox.in_turn(effort_per_turn, [call, check] {
            if (!call->is_gone()) check_further(call, check);
        });
    }
    check->complete = check->is_last;
    check->is_last ? finish(call, check) : read_more(call, check);
}

void read_more(const CallPtr& call, const CheckPtr& check) {
    query(
        call, {.timeout = call->services.options.request_timeout},
        [prefix = call->name, after = check->after](const Machine& state) {
            return state.keys(prefix, after, read_at_once + 1);
        },
        [check](const CallPtr& back, const std::vector<Ptr<KeyValue>>& keys,
                std::uint64_t applied) {
            if (check->revision == 0) check->revision = applied;
            check->keys = keys;
            check->next = 0;
            check->is_last = keys.size() <= read_at_once;
            if (!check->is_last) check->keys.pop_back();
            back->services.mailbox.in_turn(bytes_to_tell(check->keys), [back, check] {
                if (!back->is_gone()) check_further(back, check);
            });
        });
}

Result<JsonSchema, Problem> compile_extended(std::string_view text) {
    auto schema = JsonSchema::compile(text, JsonSchema::Dialect::extended);
    if (!schema) return Problem{ProblemCode::bad_schema, schema.error().why};
    return *std::move(schema);
}

// Below level 9, a schema must be one that members of the previous release can compile.
Result<JsonSchema, Problem> compile_basic(std::string_view text) {
    std::string why = "the schema exceeds 64 KiB";
    if (text.size() <= statemachine::schema_bytes_max) {
        auto schema = JsonSchema::compile(text, JsonSchema::Dialect::basic);
        if (schema) return *std::move(schema);
        why = schema.error().why;
    }
    if (const auto later = compile_extended(text); !later) return later.error();
    return Problem{ProblemCode::needs_level,
                   why +
                       "; this requires a newer format level: upgrade all members, then run "
                       "'gavel upgrade'; nothing was done"};
}

}  // namespace

void list_schemas(const CallPtr& call) {
    read(
        call,
        [call](const Machine& state) { return take_schemas(state, *rights_in(state, call->auth)); },
        schemas_listed);
}

void get_schema(const CallPtr& call) {
    read(
        call,
        [prefix = call->name](const Machine& state) {
            const auto all = state.schemas();
            const auto at = std::ranges::find_if(
                all, [&](const auto& schema) { return schema->prefix == prefix; });
            return at == all.end() ? nullptr : *at;
        },
        schema_shown);
}

void set_schema(const CallPtr& call) {
    static_assert(fields_of<statemachine::SetSchema> == 5);
    RequestReader request(*call);
    const bool only_checks = request.flag("check");
    const bool force = request.permission("force");
    if (request.problem()) return respond(call, *request.problem());
    if (const auto invalid = check_no_wildcard(call->name))
        return respond(call, {ProblemCode::bad_name, "prefix: " + invalid->why});
    if (call->request.body.size() > statemachine::extended_schema_bytes_max) {
        return respond(call,
                       {ProblemCode::body_too_large,
                        "a schema must not exceed 1 MiB; remove white space or descriptions"});
    }
    statemachine::SetSchema command{
        .prefix = call->name,
        .text = call->request.body,
        .only_replaces = only_replaces(*call),
        .is_extended = call->services.gateway.level() >= statemachine::extended_schema_level};
    auto schema =
        command.is_extended ? compile_extended(command.text) : compile_basic(command.text);
    if (!schema) return respond(call, schema.error());
    if (force && !only_checks)
        return execute(call, std::move(command), respond_with_unenforced(*schema));
    const auto check =
        std::make_shared<Check>(Check{std::move(command), *std::move(schema), only_checks});
    const auto look = [check](const CallPtr& back) {
        check->deadline = std::chrono::steady_clock::now() + back->services.options.request_timeout;
        read_more(back, check);
    };
    // The check tells of the values that are there.
    statemachine::Permissions needs = call->auth.needs;
    needs.push_back({statemachine::Permission::Kind::prefix, statemachine::Realm::config,
                     statemachine::verb::read, call->name});
    require_rights(call, std::move(needs), [look, check](const CallPtr& allowed) {
        check->only_checks
            ? look(allowed)
            : respond_if_repeated(allowed, respond_with_unenforced(check->schema), look);
    });
}

void remove_schema(const CallPtr& call) {
    execute(call, statemachine::SetSchema{call->name, {}, {}}, schema_was_set);
}

}  // namespace gavel::api
