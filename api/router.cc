#include "api/router.h"

#include <algorithm>
#include <array>
#include <optional>

#include "api/access/authorisation.h"
#include "api/consul/routes.h"
#include "api/names.h"
#include "api/preconditions.h"
#include "api/resources/resources.h"
#include "api/server/door.h"

namespace gavel::api {
namespace {

using Capture = Route::Capture;

constexpr std::string_view reads[] = {"consistency", "min_revision"};
constexpr std::string_view pages[] = {"consistency", "min_revision", "limit", "cursor"};
constexpr std::string_view locks_list[] = {"consistency", "min_revision", "limit",
                                           "cursor",      "prefix",       "waited"};
constexpr std::string_view keys_list[] = {"consistency", "min_revision", "limit",
                                          "cursor",      "prefix",       "keys_only",
                                          "revision",    "delimiter",    "values"};
constexpr std::string_view key_history[] = {"consistency", "min_revision", "limit", "cursor",
                                            "key",         "from",         "to",    "keys_only"};
constexpr std::string_view trials[] = {"dry_run"};
constexpr std::string_view acquire[] = {"wait", "ttl", "leave_after"};
constexpr std::string_view release[] = {"session", "token",  "force",
                                        "reason",  "author", "ask_first"};
constexpr std::string_view explain[] = {"consistency", "min_revision", "token", "session"};
constexpr std::string_view key_read[] = {"consistency", "min_revision", "meta", "wait", "revision"};
constexpr std::string_view key_put[] = {"session"};
constexpr std::string_view key_remove[] = {"recursive"};
constexpr std::string_view watches[] = {"prefix",        "key",         "locks",    "members",
                                        "since",         "snapshot",    "wait",     "values",
                                        "last_event_id", "consistency", "heartbeat"};
constexpr std::string_view streams[] = {"prefix", "key",      "locks",         "members",
                                        "since",  "snapshot", "last_event_id", "heartbeat"};
constexpr std::string_view encoded[] = {"values"};
constexpr std::string_view watches_many[] = {"prefix", "key", "locks"};
constexpr std::string_view pulses[] = {"prefix", "key", "locks", "lock", "session", "members"};
constexpr std::string_view newest[] = {"consistency", "min_revision", "limit"};
constexpr std::string_view changes[] = {"dry_run", "force", "epoch"};
constexpr std::string_view forced[] = {"force"};
constexpr std::string_view schema_set[] = {"check", "force"};
constexpr std::string_view probes[] = {"verbose"};
constexpr std::string_view one_key[] = {"key"};
constexpr std::string_view at_once[] = {"now"};
constexpr std::string_view token_pages[] = {"consistency", "min_revision", "limit", "cursor",
                                            "identity"};
constexpr std::string_view question[] = {"consistency", "min_revision", "identity",
                                         "verb",        "realm",        "name"};

constexpr std::string_view guarded[] = {"gavel-lock"};
constexpr std::string_view conditional[] = {"gavel-lock", "if-match", "if-none-match"};
constexpr std::string_view tagged[] = {"if-match", "if-none-match"};

constexpr Method get = Method::get, put = Method::put, post = Method::post, remove = Method::remove;

using namespace route_rights;  // NOLINT(google-build-using-namespace)

constexpr Route event_stream(Route route) {
    route.stream = Route::Stream::always;
    return route;
}

constexpr Route long_poll(Route route) {
    route.stream = Route::Stream::when_it_waits;
    return route;
}

// The most frequent first.
constexpr std::array table{
    long_poll(Route{
        get, "/v1/config/", Capture::rest, "", "key", key_read, {}, false, get_key, reads_key}),
    Route{put,
          "/v1/config/",
          Capture::rest,
          "",
          "key",
          key_put,
          {},
          true,
          put_key,
          writes_key,
          conditional},
    Route{put, "/v1/locks/", Capture::rest, "", "name", acquire, {}, true, acquire_lock, acquires},
    Route{remove,
          "/v1/locks/",
          Capture::rest,
          "",
          "name",
          release,
          {},
          false,
          release_lock,
          releases},
    Route{
        get, "/v1/locks/", Capture::rest, "", "name", explain, {}, false, explain_lock, any_caller},
    Route{remove,
          "/v1/config/",
          Capture::rest,
          "",
          "key",
          key_remove,
          {},
          false,
          delete_key,
          any_caller,
          conditional},
    Route{post,
          "/v1/transactions",
          Capture::none,
          "",
          "",
          encoded,
          {},
          true,
          transact,
          any_caller,
          guarded},
    Route{post,
          "/v1/sessions/",
          Capture::segment,
          "/keepalive",
          "id",
          {},
          {},
          false,
          keep_session_alive,
          releases},
    Route{post, "/v1/sessions", Capture::none, "", "", {}, {}, true, open_session, uses_sessions},
    Route{get, "/v1/sessions", Capture::none, "", "", pages, {}, false, list_sessions, any_caller},
    Route{get,
          "/v1/sessions/",
          Capture::segment,
          "",
          "id",
          reads,
          {},
          false,
          get_session,
          any_caller},
    Route{
        remove, "/v1/sessions/", Capture::segment, "", "id", {}, {}, false, end_session, releases},
    // A page that closes can send only a POST.
    Route{post,
          "/v1/sessions/",
          Capture::segment,
          "/end",
          "id",
          {},
          {},
          false,
          end_session,
          releases},
    Route{get, "/v1/locks", Capture::none, "", "", locks_list, {}, false, list_locks, any_caller},
    Route{post, "/v1/locks", Capture::none, "", "", {}, {}, true, acquire_locks, any_caller},
    Route{get, "/v1/config", Capture::none, "", "", keys_list, {}, false, list_keys, any_caller},
    Route{
        get, "/v1/history", Capture::none, "", "", key_history, {}, false, get_history, any_caller},
    Route{post,
          "/v1/rollback",
          Capture::none,
          "",
          "",
          trials,
          {},
          true,
          roll_back,
          any_caller,
          guarded},
    event_stream(Route{get, "/v1/watch", Capture::none, "", "", watches, watches_many, false, watch,
                       any_caller}),
    event_stream(Route{get, "/v1/events", Capture::none, "", "", streams, watches_many, false,
                       stream_events, any_caller}),
    event_stream(Route{get, "/v1/pulse", Capture::none, "", "", pulses, watches_many, false,
                       get_pulse, any_caller}),
    Route{get,
          "/v1/changes",
          Capture::none,
          "",
          "",
          newest,
          {},
          false,
          list_latest_changes,
          any_caller},
    Route{get, "/v1/members", Capture::none, "", "", {}, {}, false, list_members, reads_members},
    Route{post, "/v1/members", Capture::none, "", "", changes, {}, true, add_member, joins},
    Route{put,
          "/v1/members",
          Capture::none,
          "",
          "",
          changes,
          {},
          true,
          replace_voters,
          writes_members},
    Route{
        get, "/v1/members/", Capture::segment, "", "id", {}, {}, false, get_member, reads_members},
    Route{put,
          "/v1/members/",
          Capture::segment,
          "",
          "id",
          changes,
          {},
          true,
          update_member,
          writes_members},
    Route{remove,
          "/v1/members/",
          Capture::segment,
          "",
          "id",
          changes,
          {},
          false,
          remove_member,
          writes_members},
    Route{post,
          "/v1/members/",
          Capture::segment,
          "/promote",
          "id",
          changes,
          {},
          false,
          promote_member,
          writes_members},
    Route{post,
          "/v1/members/",
          Capture::segment,
          "/demote",
          "id",
          changes,
          {},
          false,
          demote_member,
          writes_members},
    Route{post,
          "/v1/leader",
          Capture::none,
          "",
          "",
          forced,
          {},
          true,
          hand_leadership_over,
          controls_cluster},
    Route{post, "/v1/upgrade", Capture::none, "", "", trials, {}, false, upgrade, controls_cluster},
    Route{get, "/v1/backup", Capture::none, "", "", reads, {}, false, get_backup, backs_up},
    Route{get, "/v1/schemas", Capture::none, "", "", reads, {}, false, list_schemas, reads_schemas},
    Route{get,
          "/v1/schemas/",
          Capture::prefix,
          "",
          "prefix",
          reads,
          {},
          false,
          get_schema,
          reads_schemas},
    Route{put,
          "/v1/schemas/",
          Capture::prefix,
          "",
          "prefix",
          schema_set,
          {},
          true,
          set_schema,
          sets_schema},
    Route{remove,
          "/v1/schemas/",
          Capture::prefix,
          "",
          "prefix",
          {},
          {},
          false,
          remove_schema,
          sets_schema},
    Route{get, "/v1/quotas", Capture::none, "", "", reads, {}, false, list_quotas, reads_quotas},
    Route{put, "/v1/quotas", Capture::none, "", "", {}, {}, true, set_quota, sets_quota},
    Route{remove, "/v1/quotas", Capture::none, "", "", {}, {}, false, remove_quota, sets_quota},
    Route{put, "/v1/quotas/", Capture::prefix, "", "prefix", {}, {}, true, set_quota, sets_quota},
    Route{remove,
          "/v1/quotas/",
          Capture::prefix,
          "",
          "prefix",
          {},
          {},
          false,
          remove_quota,
          sets_quota},
    Route{remove, "/v1/history", Capture::none, "", "", one_key, {}, false, erase_history},
    Route{get, "/v1/access", Capture::none, "", "", reads, {}, false, get_access, any_caller},
    Route{post, "/v1/access/enable", Capture::none, "", "", {}, {}, false, enable_access},
    Route{get,
          "/v1/access/can",
          Capture::none,
          "",
          "",
          question,
          {},
          false,
          explain_access,
          any_caller},
    Route{get, "/v1/access/policies", Capture::none, "", "", pages, {}, false, list_policies},
    Route{get, "/v1/access/policies/", Capture::segment, "", "name", reads, {}, false, get_policy},
    Route{put,
          "/v1/access/policies/",
          Capture::segment,
          "",
          "name",
          at_once,
          {},
          true,
          set_policy,
          {},
          tagged},
    Route{remove,
          "/v1/access/policies/",
          Capture::segment,
          "",
          "name",
          {},
          {},
          false,
          remove_policy,
          {},
          tagged},
    Route{get, "/v1/access/identities", Capture::none, "", "", pages, {}, false, list_identities},
    Route{get,
          "/v1/access/identities/",
          Capture::segment,
          "",
          "name",
          reads,
          {},
          false,
          get_identity},
    Route{put,
          "/v1/access/identities/",
          Capture::segment,
          "",
          "name",
          at_once,
          {},
          true,
          set_identity,
          {},
          tagged},
    Route{remove,
          "/v1/access/identities/",
          Capture::segment,
          "",
          "name",
          at_once,
          {},
          false,
          remove_identity,
          {},
          tagged},
    Route{get, "/v1/access/tokens", Capture::none, "", "", token_pages, {}, false, list_tokens},
    Route{post, "/v1/access/tokens", Capture::none, "", "", {}, {}, true, create_token},
    Route{
        remove, "/v1/access/tokens/", Capture::segment, "", "id", at_once, {}, false, revoke_token},
    Route{post,
          "/v1/access/invitations",
          Capture::none,
          "",
          "",
          {},
          {},
          true,
          invite_member,
          writes_members},
    Route{get, "/v1/status", Capture::none, "", "", {}, {}, false, get_status, reads_members},
    Route{get, "/v1/health", Capture::none, "", "", {}, {}, false, get_health, reads_members},
    Route{get, "/livez", Capture::none, "", "", probes, {}, false, get_livez, public_access},
    Route{get, "/readyz", Capture::none, "", "", probes, {}, false, get_readyz, public_access},
    Route{get, "/metrics", Capture::none, "", "", {}, {}, false, get_metrics, reads_members},
    Route{get,
          "/openapi.yaml",
          Capture::none,
          "",
          "",
          {},
          {},
          false,
          get_openapi_yaml,
          public_access},
    Route{get,
          "/openapi.json",
          Capture::none,
          "",
          "",
          {},
          {},
          false,
          get_openapi_json,
          public_access},
    Route{get, "/", Capture::none, "", "", {}, {}, false, get_page, public_access},
    Route{get, "/page/", Capture::segment, "", "file", {}, {}, false, get_page_file, public_access},
};

// The captured part of `path`, still encoded; empty for a route without one. None: no match.
std::optional<std::string_view> match(const Route& route, std::string_view path) {
    if (route.capture == Capture::none) {
        return path == route.path ? std::optional(std::string_view()) : std::nullopt;
    }
    if (!path.starts_with(route.path)) return std::nullopt;
    path.remove_prefix(route.path.size());
    if (route.capture == Capture::rest || route.capture == Capture::prefix) return path;
    if (!path.ends_with(route.tail)) return std::nullopt;
    path.remove_suffix(route.tail.size());
    if (path.empty() || path.find('/') != std::string_view::npos) return std::nullopt;
    return path;
}

// "GET, HEAD, PUT, OPTIONS": what the table has for this path, or for any when it is "*" (RFC 9110,
// section 9.3.7); empty: nothing.
std::string allowed(std::string_view path) {
    std::string methods;
    for (const auto& route : table) {
        if (path != "*" && !match(route, path)) continue;
        const auto method = to_string(route.method);
        if (methods.find(method) != std::string::npos) continue;
        methods.append(method).append(", ");
        if (route.method == get) methods += "HEAD, ";
    }
    if (!methods.empty()) methods += "OPTIONS";
    return methods;
}

void refuse_path(const CallPtr& call) {
    const auto methods = allowed(call->request.path());
    if (methods.empty()) {
        return respond(call, {ProblemCode::not_found,
                              "unknown path; GET /openapi.json lists the available routes"});
    }
    if (call->request.method == Method::options) {
        Response response;
        response.status = 204;
        response.add("Allow", methods);
        if (!listed_origin(call->request, call->services.options.origins).empty()) {
            answer_preflight(methods, response);
        }
        return call->respond(std::move(response));
    }
    respond(call, {.code = ProblemCode::method_not_allowed,
                   .detail = "allowed methods: " + methods,
                   .fields = "Allow: " + methods + "\r\n"});
}

// Whether a list of codings (RFC 9110, section 8.4) leaves the body as it is.
bool is_identity(std::string_view codings) {
    constexpr std::string_view blanks = " \t";
    while (!codings.empty()) {
        const auto end = std::min(codings.find(','), codings.size());
        auto coding = codings.substr(0, end);
        codings.remove_prefix(std::min(end + 1, codings.size()));
        coding.remove_prefix(std::min(coding.find_first_not_of(blanks), coding.size()));
        coding = coding.substr(0, coding.find_last_not_of(blanks) + 1);
        if (!coding.empty() && lower(coding) != "identity") return false;
    }
    return true;
}

// What every route demands. A problem, or the call is ready for its resource.
std::optional<Problem> prepare(Call& call, const Route& route, std::string_view captured) {
    if (route.capture == Capture::rest || route.capture == Capture::prefix) {
        auto name =
            route.capture == Capture::rest ? decode_name(captured) : decode_prefix(captured);
        if (!name) {
            return Problem{ProblemCode::bad_name,
                           std::string(route.called) + ": " + name.error().why};
        }
        call.name = *std::move(name);
    } else if (route.capture == Capture::segment) {
        call.name = captured;
    }
    auto parameters = Parameters::parse(call.request.query(), route.parameters, route.repeatable);
    if (!parameters) return parameters.error();
    call.parameters = *std::move(parameters);
    const auto* values = call.parameters.find("values");
    if (values != nullptr && *values != "base64")
        return bad_parameter("values", "must be base64 or omitted");
    if (!route.takes_body && !call.request.body.empty()) {
        return Problem{ProblemCode::malformed_body, "this request must not have a body"};
    }
    // Stored, it would come back without its Content-Encoding.
    const auto* codings = call.request.header("content-encoding");
    if (route.takes_body && codings != nullptr && !is_identity(*codings)) {
        return Problem{.code = ProblemCode::unsupported_encoding,
                       .detail = "Content-Encoding is not supported; send the body uncompressed",
                       .fields = "Accept-Encoding: identity\r\n"};
    }
    return reject_unsupported_preconditions(call, route);
}

}  // namespace

std::span<const Route> routes() { return table; }

const Route* route_at(std::size_t number) {
    if (number < table.size()) return &table.at(number);
    if (number == table.size() || number > count_of_all_routes()) return nullptr;
    return &consul::routes()[number - table.size() - 1];
}

std::size_t count_of_all_routes() { return table.size() + consul::routes().size(); }

void dispatch(const CallPtr& call) {
    const auto method = call->request.method == Method::head ? Method::get : call->request.method;
    const auto path = call->request.path();
    call->route = table.size();
    if (call->speaks_consul) return consul::dispatch(call, table.size() + 1);
    for (std::size_t i = 0; i < table.size(); ++i) {
        if (table[i].method != method) continue;
        const auto captured = match(table[i], path);
        if (!captured) continue;
        call->route = i;
        call->auth.route = &table[i];
        if (const auto problem = prepare(*call, table[i], *captured)) {
            return respond(call, *problem);
        }
        return admit_request(call, table[i], dispatch_to_handler);
    }
    refuse_path(call);
}

}  // namespace gavel::api
