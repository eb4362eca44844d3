#include "api/preconditions.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "api/etag.h"
#include "api/http.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::Machine;

// A client may add its lock to every request. Requests that only renew or release the client's own
// resources are executed anyway; otherwise the lock could not be released.
bool ignores_lock_header(const Call& call, const Route& route) {
    if (route.handle == release_lock) return !RequestReader(call).flag("force");
    return route.handle == end_session || route.handle == keep_session_alive;
}

// Returns why a write with this header is rejected, or an empty text if the header is supported or
// irrelevant.
std::string_view unsupported_header_reason(const Header& field, const Call& call,
                                           const Route& route) {
    // Some of these are response headers, but a client may send back what it has read.
    constexpr std::string_view known[] = {
        "gavel-author",          "gavel-reason", "gavel-revision", "gavel-version",
        "gavel-create-revision", "gavel-leader", "gavel-partial"};
    const std::string_view name = field.name;
    if (among(route.conditions, name)) return {};
    if (name == "gavel-lock") {
        if (ignores_lock_header(call, route)) return {};
        return "Gavel-Lock is supported only on key writes, transactions and rollbacks";
    }
    // Without entity tags, the header only requires that the resource exists; see
    // dispatch_to_handler().
    if (name == "if-match" && field.value == "*") return {};
    if (name == "if-match" || name == "if-none-match") {
        return "If-Match and If-None-Match are supported only on writes of a single key; in a "
               "transaction, put the conditions in \"if\"";
    }
    // RFC 9110, section 13.1.4, says to ignore this header if the request also has If-Match.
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

// Only schemas and quotas can be absent. Every other resource that takes no precondition always
// exists.
bool has_schema_or_quota(const Machine& state, const Route& route, const std::string& prefix) {
    if (route.handle == set_schema) {
        return std::ranges::any_of(state.schemas(),
                                   [&](const auto& schema) { return schema->prefix == prefix; });
    }
    return std::ranges::any_of(state.quotas(), [&](const auto& view) {
        return view.quota != nullptr && view.quota->prefix == prefix;
    });
}

}  // namespace

Result<statemachine::Precondition, Problem> precondition_of(const Call& call) {
    auto condition =
        parse_precondition(call.request.header("if-match"), call.request.header("if-none-match"));
    if (!condition) return Problem{ProblemCode::bad_header, condition.error().why};
    return *std::move(condition);
}

std::optional<Problem> reject_unsupported_preconditions(const Call& call, const Route& route) {
    // Ignoring a precondition is harmless for a read, and a keep-alive writes nothing.
    if (route.method == Method::get || route.handle == keep_session_alive) return std::nullopt;
    for (const auto& field : call.request.headers) {
        const auto why = unsupported_header_reason(field, call, route);
        if (!why.empty()) return Problem{ProblemCode::unsupported_header, std::string(why)};
    }
    return std::nullopt;
}

bool only_replaces(const Call& call) { return call.request.header("if-match") != nullptr; }

Problem nothing_to_replace() {
    return {ProblemCode::precondition_failed, "nothing is configured for this prefix",
            ",\"revision\":0"};
}

void dispatch_to_handler(const CallPtr& call, const Route& route) {
    const bool may_create = route.method == Method::put && route.capture == Route::Capture::prefix;
    if (!may_create || !only_replaces(*call)) return route.handle(call);
    if (!RequestReader(*call).flag("check")) return route.handle(call);
    // The state is read first, because a check has no command that could carry the condition.
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout},
        [&route, prefix = call->name](const Machine& state) {
            return has_schema_or_quota(state, route, prefix);
        },
        [&route](const CallPtr& back, bool exists, std::uint64_t) {
            if (exists) return route.handle(back);
            respond(back, nothing_to_replace());
        });
}

}  // namespace gavel::api
