// This file has the routes of Consul's API, and finds the one of a request.

#include <algorithm>
#include <array>
#include <vector>

#include "api/access/authorisation.h"
#include "api/consul/go_formats.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/preconditions.h"
#include "api/text.h"
#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

std::string describe_unsupported_path(std::string_view path) {
    struct Feature {
        std::string_view prefix;
        std::string_view name;
    };
    constexpr auto features = std::to_array<Feature>({
        {"/v1/catalog/", "service catalog"},
        {"/v1/health/", "service health queries"},
        {"/v1/agent/health/", "service health queries"},
        {"/v1/agent/maintenance", "maintenance mode"},
        {"/v1/agent/service/maintenance/", "maintenance mode"},
        {"/v1/event/", "user events"},
        {"/v1/connect/", "service mesh (Connect)"},
        {"/v1/agent/connect/", "service mesh (Connect)"},
        {"/v1/discovery-chain/", "service mesh (Connect)"},
        {"/v1/config", "configuration entries"},
        {"/v1/query", "prepared queries"},
        {"/v1/coordinate/", "network coordinates"},
        {"/v1/operator/", "operator API"},
        {"/ui", "web UI"},
    });
    const auto feature = std::ranges::find_if(
        features, [path](const Feature& each) { return path.starts_with(each.prefix); });
    const std::string what = feature != features.end() ? "Consul's " + std::string(feature->name) +
                                                             " at " + std::string(path)
                                                       : "the path " + std::string(path);
    return "Gavel does not support " + what +
           "; this port serves Consul's keys, sessions and locks";
}

void show_banner(const CallPtr& call) { call->respond(text_response({200, "Consul Agent"})); }

void reject_acl(const CallPtr& call) { send_error(call, {401, "ACL support disabled"}); }

void reject_snapshot(const CallPtr& call) {
    send_error(call, {400, "Gavel does not support Consul snapshots; use 'gavel backup'"});
}

// A route with `any_caller` requires the rights on the keys that it names, or lists only what the
// caller may read. BlockingQuery::needed_to_wait says who may wait.
constexpr auto served_routes = [] {
    using namespace route_rights;  // NOLINT(google-build-using-namespace)
    using consumes::keys, consumes::locks, consumes::nothing, consumes::poll,
        consumes::registrations, consumes::sessions, consumes::write;
    constexpr Method get = Method::get;
    constexpr Method put = Method::put;
    constexpr Consumption writes_keys = write | keys | locks;
    return std::array{
        Route(get, "/v1/kv/{key*}", read_keys, any_caller, poll),
        Route(put, "/v1/kv/{key*}", write_key, any_caller, writes_keys),
        Route(Method::remove, "/v1/kv/{key*}", remove_keys, any_caller, write),
        Route(put, "/v1/session/renew/{id*}", renew_session, releases, nothing),
        Route(put, "/v1/txn", run_transaction, any_caller, writes_keys),
        Route(put, "/v1/session/create", create_session, uses_sessions, write | sessions),
        Route(put, "/v1/session/destroy/{id*}", destroy_session, releases, write),
        Route(get, "/v1/session/info/{id*}", show_session, any_caller, poll),
        Route(get, "/v1/session/list", show_sessions, any_caller, poll),
        Route(get, "/v1/session/node/{node*}", show_sessions_of_node, any_caller, poll),
        Route(get, "/v1/status/leader", show_leader, reads_members, nothing),
        Route(get, "/v1/status/peers", show_peers, reads_members, nothing),
        Route(get, "/v1/agent/self", show_self, reads_members, nothing),
        Route(get, "/v1/agent/members", show_members, any_caller, nothing),
        Route(get, "/v1/catalog/nodes", show_nodes, any_caller, poll),
        Route(get, "/v1/catalog/datacenters", show_datacenters, any_caller, nothing),
        Route(put, "/v1/catalog/register", confirm_catalog_node, uses_sessions, nothing),
        Route(put, "/v1/catalog/deregister", confirm_catalog_removal, uses_sessions, nothing),
        Route(get, "/v1/health/node/{node*}", show_node_health, any_caller, poll),
        Route(get, "/v1/operator/raft/configuration", show_raft, reads_members, nothing),
        Route(get, "/v1/agent/services", show_services, any_caller, nothing),
        Route(get, "/v1/agent/checks", show_checks, any_caller, nothing),
        Route(put, "/v1/agent/service/register", register_service, uses_sessions, registrations),
        Route(put, "/v1/agent/service/deregister/{id*}", deregister_service, uses_sessions,
              nothing),
        Route(put, "/v1/agent/check/register", register_check, uses_sessions, registrations),
        Route(put, "/v1/agent/check/deregister/{id*}", deregister_check, uses_sessions, nothing),
        Route(put, "/v1/agent/check/pass/{id*}", pass_check, uses_sessions, nothing),
        Route(put, "/v1/agent/check/warn/{id*}", warn_check, uses_sessions, nothing),
        Route(put, "/v1/agent/check/fail/{id*}", fail_check, uses_sessions, nothing),
        Route(put, "/v1/agent/check/update/{id*}", update_check, uses_sessions, nothing),
        Route(get, "/v1/acl/{rest*}", reject_acl, public_access, nothing),
        Route(put, "/v1/acl/{rest*}", reject_acl, public_access, nothing),
        Route(Method::post, "/v1/acl/{rest*}", reject_acl, public_access, nothing),
        Route(Method::remove, "/v1/acl/{rest*}", reject_acl, public_access, nothing),
        Route(get, "/v1/snapshot", reject_snapshot, public_access, nothing),
        Route(put, "/v1/snapshot", reject_snapshot, public_access, nothing),
        Route(get, "/", show_banner, public_access, nothing)};
}();

bool matches_route(std::string_view path, const Route& route) {
    return route.capture == Route::Capture::none ? path == route.path
                                                 : path.starts_with(route.path);
}

// Removes empty segments, "." and "..". Keeps a trailing slash, and adds one if a route needs it.
std::string clean_path(std::string_view path) {
    std::vector<std::string_view> segments;
    for (std::string_view rest = path; !rest.empty();) {
        const auto segment = take_part(rest, '/');
        if (segment == ".." && !segments.empty()) segments.pop_back();
        if (!segment.empty() && segment != "." && segment != "..") segments.push_back(segment);
    }
    std::string clean = "/";
    for (const auto segment : segments) clean.append(segment).append("/");
    const bool keeps_slash =
        path.ends_with('/') || std::ranges::count(served_routes, clean, &Route::path) > 0;
    if (!keeps_slash) clean.pop_back();
    return clean;
}

// The client is redirected, because otherwise a write to "a//b" would silently change "a/b".
Response redirect_to(const Request& request, std::string_view path) {
    std::string location = percent_encode(path);
    if (!request.query().empty()) location.append("?").append(request.query());
    Response response{.status = 301};
    response.add("Location", location);
    if (request.method != Method::get) return response;
    response.add("Content-Type", "text/html; charset=utf-8");
    response.body = "<a href=\"";
    for (const char c : location) {
        const bool is_markup = std::string_view("<>\"'").contains(c);
        response.body += c == '&'    ? "&amp;"
                         : is_markup ? "&#" + std::to_string(c) + ';'
                                     : std::string(1, c);
    }
    response.body += "\">Moved Permanently</a>.\n\n";
    return response;
}

Response no_route_response(const Request& request, std::string_view path) {
    std::string allowed = "OPTIONS";
    for (const Route& route : served_routes) {
        if (matches_route(path, route)) allowed.append(",").append(to_string(route.method));
    }
    if (allowed == "OPTIONS") return text_response({404, describe_unsupported_path(path)});
    const auto method =
        request.method == Method::other ? request.other_method : to_string(request.method);
    Response response;
    if (request.method != Method::options)
        response = text_response({405, "method " + std::string(method) + " not allowed"});
    response.add("Allow", allowed);
    return response;
}

std::optional<ErrorReply> reject_namespace(const Request& request, const QueryString& params) {
    const auto* field = request.header("x-consul-namespace");
    const bool in_query = !params.value("ns").empty();
    if (!in_query && (field == nullptr || field->empty())) return std::nullopt;
    const std::string where =
        in_query ? R"(query parameter: "ns")" : R"(header: "X-Consul-Namespace")";
    return ErrorReply{
        400, "Bad request: Invalid " + where + " - Namespaces are a Consul Enterprise feature"};
}

}  // namespace

std::span<const Route> routes() { return served_routes; }

void dispatch(const CallPtr& call, std::size_t first_route) {
    const Request& request = call->request;
    const auto path = percent_decode(request.path());
    const QueryString params(request.query());
    if (!path || !path->starts_with('/') || !params.is_valid())
        return send_error(call, {400, "400 Bad Request"});
    if (!valid_utf8(*path)) return send_error(call, {400, "the path is not valid UTF-8"});
    if (!is_printable(*path)) return send_error(call, {400});
    if (const auto clean = clean_path(*path); clean != *path)
        return call->respond(redirect_to(request, clean));

    for (std::size_t i = 0; i < served_routes.size(); ++i) {
        const Route& route = served_routes.at(i);
        if (route.method != request.method || !matches_route(*path, route)) continue;
        call->route = first_route + i;
        call->auth.route = &route;
        call->name = path->substr(route.path.size());
        if (const auto error = reject_namespace(request, params)) return send_error(call, *error);
        // Consul ignores filters for keys and sessions. Elsewhere, a client must not mistake a
        // complete list for a filtered one.
        const bool filters = !params.value("filter").empty() || !params.value("node-meta").empty();
        if (filters && route.method == Method::get && !path->starts_with("/v1/kv/") &&
            !path->starts_with("/v1/session/"))
            return send_error(call,
                              {400, "Gavel does not support the filter and node-meta parameters"});
        const auto index = parse_go_number(params.value("index"));
        call->asks_to_wait = route.consumes.includes(consumes::poll) && index && *index != 0;
        return admit_request(call, route, dispatch_to_handler);
    }
    call->respond(no_route_response(request, *path));
}

}  // namespace gavel::api::consul
