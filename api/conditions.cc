#include "api/conditions.h"

#include <algorithm>
#include <span>
#include <string_view>

#include "api/http.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::Machine;

// A program may put its lock into each of its requests. Those that only keep or let go of what is
// its own are done all the same, or the lock would stay.
bool needs_no_lock(const Call& call, const Route& route) {
    if (route.handle == release_lock) {
        const auto force = call.parameters.flag("force");
        return !force || !*force;
    }
    return route.handle == end_session || route.handle == keep_session_alive;
}

// Why a write is not done that has this field; empty: it is, or the field does not matter to it.
std::string_view why_refused(const Header& field, const Call& call, const Route& route) {
    // Some of them only answers have: a program may send back what it read.
    constexpr std::string_view known[] = {
        "gavel-author",          "gavel-reason", "gavel-revision", "gavel-version",
        "gavel-create-revision", "gavel-leader", "gavel-partial"};
    const std::string_view name = field.name;
    if (among(route.conditions, name)) return {};
    if (name == "gavel-lock") {
        if (needs_no_lock(call, route)) return {};
        return "Gavel-Lock is supported only on key writes, transactions and rollbacks";
    }
    // Without entity tags it only asks that there is something: see handle().
    if (name == "if-match" && field.value == "*") return {};
    if (name == "if-match" || name == "if-none-match") {
        return "If-Match and If-None-Match are supported only on writes of a single key; in a "
               "transaction, put the conditions in \"if\"";
    }
    // RFC 9110, section 13.1.4: where there is an If-Match, that counts alone.
    if (name == "if-unmodified-since" && call.request.header("if-match") == nullptr) {
        return "If-Unmodified-Since is not supported, because its resolution of one second is too "
               "coarse; use If-Match";
    }
    if (name == "content-range") return "Content-Range is not supported; send the whole value";
    if (name == "gavel-session")
        return "Gavel-Session is a response header; use the query parameter ?session= instead";
    if (name == "gavel-identity")
        return "Gavel-Identity is a response header; authenticate with an access token or a client "
               "certificate";
    if (name == "gavel-levels" && route.handle == add_member) return {};
    if (name.starts_with("gavel-") && !among(known, name)) {
        return "unknown Gavel-* header; valid request headers: Gavel-Lock, Gavel-Author, "
               "Gavel-Reason";
    }
    return {};
}

// Schemas and quotas may be there or not, all else that is written to without a condition always
// is.
bool has_rule(const Machine& state, const Route& route, const std::string& prefix) {
    if (route.handle == set_schema) {
        return std::ranges::any_of(state.schemas(),
                                   [&](const auto& schema) { return schema->prefix == prefix; });
    }
    return std::ranges::any_of(state.quotas(), [&](const auto& view) {
        return view.quota != nullptr && view.quota->prefix == prefix;
    });
}

}  // namespace

std::optional<Problem> refuse_conditions(const Call& call, const Route& route) {
    // A read does no harm, and a keep-alive writes nothing.
    if (route.method == Method::get || route.handle == keep_session_alive) return std::nullopt;
    for (const auto& field : call.request.headers) {
        const auto why = why_refused(field, call, route);
        if (!why.empty()) return Problem{ProblemCode::unsupported_header, std::string(why)};
    }
    return std::nullopt;
}

bool only_replaces(const Call& call) {
    return call.request.header("if-match") != nullptr &&
           call.services.gateway.level() > statemachine::first_level;
}

Problem nothing_to_replace() {
    return {ProblemCode::precondition_failed, "nothing is configured for this prefix",
            ",\"revision\":0"};
}

void handle(const CallPtr& call, const Route& route) {
    const bool may_create = route.method == Method::put && route.capture == Route::Capture::prefix;
    if (!may_create || call->request.header("if-match") == nullptr) return route.handle(call);
    if (const auto problem = bad_idempotency_key(*call)) return respond(call, *problem);
    const auto only_checks = call->parameters.flag("check");
    if (only_replaces(*call) && !(only_checks && *only_checks)) return route.handle(call);
    // At level 1 their commands know no condition, and a check has no command.
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout},
        [&route, prefix = call->name](const Machine& state) {
            return has_rule(state, route, prefix);
        },
        [&route](const CallPtr& back, bool is_there, std::uint64_t) {
            if (is_there) return route.handle(back);
            // What the first try set may have been removed since: the resource knows its answer.
            answer_if_repeated(
                back,
                [&route](const CallPtr& again, const core::Executed& executed) {
                    if (executed.repeated) return route.handle(again);
                    respond(again, to_problem(executed.outcome));
                },
                [](const CallPtr& again) { respond(again, nothing_to_replace()); });
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, false));
        });
}

}  // namespace gavel::api
