#include <algorithm>
#include <optional>
#include <span>

#include "api/names.h"
#include "api/resources/guard.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::Revision;
using statemachine::RollBack;
using statemachine::RolledBack;

constexpr std::size_t changes_listed_max = 1'000;

FieldFault add_exception(const JsonField& name, RollBack& command) {
    if (name.kind != JsonField::Kind::text) return Unfit{"must contain only strings"};
    if (const auto unfit = check_key_or_tree(name.text)) return Unfit{"each name " + unfit->why};
    command.except.push_back(name.text);
    return std::nullopt;
}

FieldFault require_true(const JsonField& field) {
    if (field.raw == "true") return std::nullopt;
    return Unfit{"must be true or omitted"};
}

// The command lacks the revisions until its points are resolved.
struct RollBackRequest {
    RollBack command{};
    std::optional<Point> to{};
    std::optional<Point> if_as_at{};
};

Result<RollBackRequest, Problem> parse_roll_back(const Call& call) {
    static_assert(fields_of<RollBack> == 9);
    RollBackRequest asked;
    RollBack& command = asked.command;
    const auto except = [&command](const JsonField& name) { return add_exception(name, command); };
    const BodyField table[] = {
        {"key", as::Text{command.target, check_key_name}},
        {"prefix", as::Text{command.target, check_key_prefix}},
        {"all", as::Custom(require_true)},
        {"except", as::Array{.most = statemachine::rollback_exceptions_max,
                             .read_element = except,
                             .if_not_array = "must be a JSON array"}},
        {"to_revision", point_field(asked.to)},
        {"if_as_at", point_field(asked.if_as_at)},
        {"reason", as::Text{command.reason, check_label}},
    };
    const auto fields = read_body(call.request.body, table);
    if (!fields) return fields.error();
    const auto has = [&](std::string_view name) { return find_field(*fields, name) != nullptr; };
    if (int{has("key")} + int{has("prefix")} + int{has("all")} != 1)
        return bad_field("key", "exactly one of key, prefix and all is required");
    if (has("prefix") && command.target.empty())
        return bad_field("prefix", R"(must not be empty; "all":true selects every key)");
    if (has("key") && !command.except.empty())
        return bad_field("except", "cannot be combined with key");
    if (!has("to_revision")) return bad_field("to_revision", "is required");
    command.is_prefix = !has("key");

    RequestReader request(call);
    command.guard = request.take(guard_of(call));
    Note note = request.take(note_of(call));
    if (request.problem()) return *request.problem();
    if (has("reason") && !note.reason.empty())
        return bad_field("reason", "cannot be combined with the Gavel-Reason header");
    command.author = std::move(note.author);
    if (!has("reason")) command.reason = std::move(note.reason);
    return asked;
}

using Refused = statemachine::RollBackRefused;

// `newest` is the revision before the command, which the outcome does not contain.
Problem roll_back_problem(const RollBack& command, const statemachine::Outcome& outcome,
                          Revision newest) {
    if (std::holds_alternative<statemachine::KeyNotFound>(outcome)) {
        return {ProblemCode::key_not_found,
                (command.is_prefix ? "no key to roll back starts with '" : "no key is named '") +
                    command.target + "', now or in the history"};
    }
    const auto* refused = std::get_if<Refused>(&outcome);
    if (refused == nullptr || refused->reason != Refused::Reason::future)
        return to_problem(outcome);
    return in_the_future(std::max(command.to, command.if_as_at.value_or(0)), newest);
}

// An outcome names one key that blocks a rollback. The caller needs all of them to get past.
void refuse_roll_back(const CallPtr& call, const RollBack& command, const Problem& problem) {
    const bool may_be_blocked =
        problem.code == ProblemCode::compacted || problem.code == ProblemCode::key_is_ephemeral;
    if (!may_be_blocked || !command.is_prefix) return respond(call, problem);
    query(
        call, {.stale = true, .timeout = call->services.options.request_timeout, .large = true},
        [command](const Machine& state) { return state.plan(command).blocking; },
        [problem](const CallPtr& back, const std::vector<std::string>& keys, std::uint64_t) {
            Problem explained = problem;
            JsonWriter json;
            if (!keys.empty()) explained.members += ',' + json.texts("blocking_keys", keys).take();
            respond(back, explained);
        },
        [problem](const CallPtr& back, core::Failure) { respond(back, problem); });
}

void write_counts(JsonWriter& json, Revision revision, Revision to, const RolledBack& counts) {
    static_assert(fields_of<RolledBack> == 2);
    json.number("revision", revision).number("to_revision", to);
    json.number("restored", counts.restored).number("deleted", counts.deleted);
}

void respond_to_preview(const CallPtr& call, const RollBack& command,
                        const statemachine::Applied& applied) {
    if (!std::holds_alternative<RolledBack>(applied.outcome)) {
        return refuse_roll_back(call, command,
                                roll_back_problem(command, applied.outcome, applied.revision));
    }
    const std::size_t listed = std::min(applied.events.size(), changes_listed_max);
    answer_in_turn(call, listed * item_bytes, [applied, listed, to = command.to] {
        JsonWriter json;
        json.open('{').flag("dry_run", true);
        write_counts(json, applied.revision, to, std::get<RolledBack>(applied.outcome));
        json.key("changes").open('[');
        for (const auto& event : std::span(applied.events).first(listed)) {
            const bool is_put = std::holds_alternative<statemachine::KeyPutEvent>(event.body);
            json.open('{').text("key", statemachine::subject_of(event.body).name);
            json.text("kind", is_put ? "put" : "delete").close('}');
        }
        auto response = json_response(200, json.close(']').close('}').take());
        response.applied = applied.revision;
        return response;
    });
}

void respond_to_roll_back(const CallPtr& call, const RollBack& command,
                          const core::Executed& executed) {
    const auto* counts = std::get_if<RolledBack>(&executed.outcome);
    if (counts == nullptr) {
        auto problem = roll_back_problem(command, executed.outcome, executed.revision - 1);
        return refuse_roll_back(call, command, refusal(*call, executed, std::move(problem)));
    }
    JsonWriter json;
    write_counts(json.open('{'), executed.revision, command.to, *counts);
    auto response = json_response(200, json.close('}').take());
    response.applied = executed.applied;
    call->respond(std::move(response));
}

void run_roll_back(const CallPtr& call, const RollBack& command, bool dry_run) {
    if (dry_run) {
        return preview(call, command,
                       [command](const CallPtr& back, const statemachine::Applied& applied) {
                           respond_to_preview(back, command, applied);
                       });
    }
    execute(call, command, [command](const CallPtr& back, const core::Executed& executed) {
        respond_to_roll_back(back, command, executed);
    });
}

}  // namespace

void roll_back(const CallPtr& call) {
    RequestReader request(*call);
    const RollBackRequest asked = request.take(parse_roll_back(*call));
    const bool dry_run = request.flag("dry_run");
    if (request.problem()) return respond(call, *request.problem());
    resolve_points(call, {asked.command.target, asked.command.is_prefix},
                   {asked.to, asked.if_as_at},
                   [asked, dry_run](const CallPtr& back, const ResolvedPoints& revisions) {
                       RollBack command = asked.command;
                       command.to = *revisions[0];
                       command.if_as_at = revisions[1];
                       run_roll_back(back, command, dry_run);
                   });
}

}  // namespace gavel::api
