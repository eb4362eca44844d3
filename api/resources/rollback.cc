#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

#include "api/access/authorisation.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/guard.h"
#include "api/resources/key_response.h"
#include "api/resources/resources.h"
#include "api/write/deduplication.h"
#include "api/write/validation.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/access/required_permissions.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::Revision;
using statemachine::RollBack;
using statemachine::RollBackPlan;
using statemachine::RolledBack;

constexpr std::size_t changes_listed_max = 1'000;

// Where it is to go, and back to when.
struct RollBackWish {
    std::optional<std::string> key{};
    std::optional<std::string> prefix{};
    std::optional<Revision> to{};
    std::optional<std::string> reason{};
    std::optional<Revision> if_as_at{};
};

std::optional<Problem> read_roll_back_field(const JsonField& field, RollBackWish& wish) {
    static_assert(fields_of<RollBack> == 8);
    const bool is_text = field.kind == JsonField::Kind::text;
    const auto unfit = [&](std::string_view why) { return bad_field(field.name, why); };
    if (field.name == "to_revision" || field.name == "if_as_at") {
        auto& revision = field.name == "to_revision" ? wish.to : wish.if_as_at;
        revision = parse_number(field.raw);
        if (field.kind != JsonField::Kind::number || !revision) {
            return unfit("must be a non-negative integer below 2^53");
        }
    } else if (field.name == "key" || field.name == "prefix" || field.name == "reason") {
        if (!is_text) return unfit("must be a string");
        const auto why = field.name == "key"      ? check_key_name(field.text)
                         : field.name == "prefix" ? check_key_prefix(field.text)
                                                  : check_label(field.text);
        if (why) return unfit(why->why);
        (field.name == "key"      ? wish.key
         : field.name == "prefix" ? wish.prefix
                                  : wish.reason) = field.text;
    } else {
        return unfit("unknown field; valid fields: key, prefix, to_revision, if_as_at, reason");
    }
    return std::nullopt;
}

Result<RollBack, Problem> parse_roll_back(const Call& call) {
    const auto fields = parse_json_object(call.request.body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    RollBackWish wish;
    for (const auto& field : *fields) {
        if (auto problem = read_roll_back_field(field, wish)) return *std::move(problem);
    }
    if (wish.key.has_value() == wish.prefix.has_value()) {
        return bad_field("key", "exactly one of key and prefix is required");
    }
    if (!wish.to) return bad_field("to_revision", "is required");
    auto guard = guard_of(call);
    if (!guard) return guard.error();
    auto note = note_of(call);
    if (!note) return note.error();
    if (wish.reason && !note->reason.empty()) {
        return bad_field("reason", "cannot be combined with the Gavel-Reason header");
    }
    return RollBack{.target = wish.key ? *std::move(wish.key) : *std::move(wish.prefix),
                    .is_prefix = !wish.key,
                    .to = *wish.to,
                    .author = std::move(note->author),
                    .guard = *std::move(guard),
                    .reason = wish.reason ? *std::move(wish.reason) : std::move(note->reason),
                    .if_as_at = wish.if_as_at};
}

Revision latest_named_by(const RollBack& command) {
    return std::max(command.to, command.if_as_at.value_or(0));
}

// The outcome does not say which revision is the newest.
Problem roll_back_problem(const statemachine::Outcome& outcome, Revision to, Revision newest) {
    using Refused = statemachine::RollBackRefused;
    const auto* refused = std::get_if<Refused>(&outcome);
    const bool is_future = refused != nullptr && refused->reason == Refused::Reason::future;
    return is_future ? in_the_future(to, newest) : to_problem(outcome);
}

void write_counts(JsonWriter& json, Revision to, const RolledBack& counts) {
    static_assert(fields_of<RolledBack> == 2);
    json.number("to_revision", to).number("restored", counts.restored);
    json.number("deleted", counts.deleted);
}

struct Planned {
    RollBackPlan plan{};
    Revision to{};
    Revision applied{};
    statemachine::FormatLevel level{};
};

Response foreseen(const Planned& planned) {
    static_assert(fields_of<statemachine::RollBackPlan> == 2);
    const auto& changes = planned.plan.changes;
    RolledBack counts;
    for (const auto& each : changes) ++(each.past ? counts.restored : counts.deleted);
    JsonWriter json;
    json.open('{').flag("dry_run", true).number("revision", planned.applied);
    write_counts(json, planned.to, counts);
    json.key("changes").open('[');
    for (std::size_t i = 0; i < std::min(changes.size(), changes_listed_max); ++i) {
        const auto& [present, past] = changes[i];
        json.open('{').text("key", past ? past->key : present->key);
        json.text("kind", past ? "put" : "delete").close('}');
    }
    auto response = json_response(200, json.close(']').close('}').take());
    response.applied = planned.applied;
    return response;
}

statemachine::Permissions needs_at(statemachine::FormatLevel level, const RollBack& command) {
    statemachine::Permissions needs = required_permissions(command);
    if (level >= statemachine::files_level) {
        for (auto& need : condition_permissions(command)) needs.push_back(std::move(need));
    }
    return needs;
}

void plan(const CallPtr& call, const RollBack& command, statemachine::FormatLevel judged_at) {
    if (command.if_as_at && call->services.gateway.level() < statemachine::signature_level)
        return respond(call, to_problem(core::Failure{core::Failure::Kind::needs_level}, false));
    auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    options->large = true;
    const auto deadline = std::chrono::steady_clock::now() + call->services.options.request_timeout;
    query(
        call, *options,
        [command](const Machine& state) {
            return std::make_shared<const Planned>(
                Planned{state.plan(command), command.to, state.applied(), state.globals().level});
        },
        [deadline, command, judged_at](
            const CallPtr& back, const std::shared_ptr<const Planned>& planned, std::uint64_t) {
            // The member has caught up across a rise, and the state that answers sets the rights.
            if (const auto level = planned->level; level > judged_at) {
                return require_rights(
                    back, needs_at(level, command),
                    [command, level](const CallPtr& to) { plan(to, command, level); });
            }
            if (const auto& refused = planned->plan.refused) {
                return respond(
                    back, roll_back_problem(*refused, latest_named_by(command), planned->applied));
            }
            validate_rollback_plan(back, planned->plan, deadline,
                                   [back, planned](const std::optional<Problem>& violation) {
                                       if (violation) return respond(back, *violation);
                                       const auto listed = std::min(planned->plan.changes.size(),
                                                                    changes_listed_max);
                                       answer_in_turn(back, listed * item_bytes,
                                                      [planned] { return foreseen(*planned); });
                                   });
        });
}

void carry_out_roll_back(const CallPtr& call, const RollBack& command) {
    const Revision to = command.to;
    execute(call, command,
            [to, latest = latest_named_by(command)](const CallPtr& back,
                                                    const core::Executed& executed) {
                const auto* counts = std::get_if<RolledBack>(&executed.outcome);
                if (counts == nullptr) {
                    auto problem =
                        roll_back_problem(executed.outcome, latest, executed.revision - 1);
                    return respond(back, refusal(*back, executed, std::move(problem)));
                }
                JsonWriter json;
                json.open('{').number("revision", executed.revision);
                write_counts(json, to, *counts);
                auto response = json_response(200, json.close('}').take());
                response.applied = executed.applied;
                back->respond(std::move(response));
            });
}

}  // namespace

void roll_back(const CallPtr& call) {
    if (const auto problem = validate_idempotency_key(*call)) return respond(call, *problem);
    auto command = parse_roll_back(*call);
    if (!command) return respond(call, command.error());
    const auto dry_run = call->parameters.flag("dry_run");
    if (!dry_run) return respond(call, dry_run.error());
    // What it would bring back is read before any command is judged.
    const auto level = call->services.gateway.level();
    auto needs = needs_at(level, *command);
    require_rights(
        call, std::move(needs),
        [command = *std::move(command), dry_run = *dry_run, level](const CallPtr& allowed) {
            dry_run ? plan(allowed, command, level) : carry_out_roll_back(allowed, command);
        });
}

}  // namespace gavel::api
