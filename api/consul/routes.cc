#include "api/consul/routes.h"

#include <array>
#include <vector>

#include "api/access/gate.h"
#include "api/consul/answers.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/wishes.h"
#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

void greet(const CallPtr& call) { refuse(call, {200, "Consul Agent"}); }

void refuse_acl(const CallPtr& call) { refuse(call, {401, "ACL support disabled"}); }

void refuse_snapshot(const CallPtr& call) {
    refuse(call, {400, "Gavel does not support Consul snapshots; use 'gavel backup'"});
}

// `called`: what the rest of the path is; empty for a path without one.
constexpr Route served(Method method, std::string_view path, std::string_view called,
                       void (*handle)(const CallPtr&),
                       RouteRight right = route_rights::any_caller) {
    return {.method = method,
            .path = path,
            .capture = called.empty() ? Route::Capture::none : Route::Capture::rest,
            .called = called,
            .handle = handle,
            .right = right,
            .stream = method == Method::get ? Route::Stream::when_it_waits : Route::Stream::never};
}

constexpr auto served_routes = [] {
    using namespace route_rights;  // NOLINT(google-build-using-namespace)
    constexpr Method get = Method::get;
    constexpr Method put = Method::put;
    return std::array{
        served(get, "/v1/kv/", "key", read_keys),
        served(put, "/v1/kv/", "key", write_key),
        served(Method::remove, "/v1/kv/", "key", remove_keys),
        served(put, "/v1/session/renew/", "id", renew_session, lets_go),
        served(put, "/v1/txn", "", run_transaction),
        served(put, "/v1/session/create", "", create_session, uses_sessions),
        served(put, "/v1/session/destroy/", "id", destroy_session, lets_go),
        served(get, "/v1/session/info/", "id", show_session),
        served(get, "/v1/session/list", "", show_sessions),
        served(get, "/v1/session/node/", "node", show_sessions_of_node),
        served(get, "/v1/status/leader", "", show_leader, reads_members),
        served(get, "/v1/status/peers", "", show_peers, reads_members),
        served(get, "/v1/agent/self", "", show_self, reads_members),
        served(get, "/v1/agent/members", "", show_members),
        served(get, "/v1/catalog/nodes", "", show_nodes),
        served(get, "/v1/catalog/datacenters", "", show_datacenters),
        served(put, "/v1/catalog/register", "", take_catalog_change, uses_sessions),
        served(put, "/v1/catalog/deregister", "", take_catalog_change, uses_sessions),
        served(get, "/v1/health/node/", "node", show_node_health),
        served(get, "/v1/operator/raft/configuration", "", show_raft, reads_members),
        served(get, "/v1/agent/services", "", show_services),
        served(get, "/v1/agent/checks", "", show_checks),
        served(put, "/v1/agent/service/register", "", register_service, uses_sessions),
        served(put, "/v1/agent/service/deregister/", "id", deregister_service, uses_sessions),
        served(put, "/v1/agent/check/register", "", register_check, uses_sessions),
        served(put, "/v1/agent/check/deregister/", "id", deregister_check, uses_sessions),
        served(put, "/v1/agent/check/pass/", "id", pass_check, uses_sessions),
        served(put, "/v1/agent/check/warn/", "id", warn_check, uses_sessions),
        served(put, "/v1/agent/check/fail/", "id", fail_check, uses_sessions),
        served(put, "/v1/agent/check/update/", "id", update_check, uses_sessions),
        served(get, "/v1/acl/", "rest", refuse_acl, anybody),
        served(put, "/v1/acl/", "rest", refuse_acl, anybody),
        served(Method::post, "/v1/acl/", "rest", refuse_acl, anybody),
        served(Method::remove, "/v1/acl/", "rest", refuse_acl, anybody),
        served(get, "/v1/snapshot", "", refuse_snapshot, anybody),
        served(put, "/v1/snapshot", "", refuse_snapshot, anybody),
        served(get, "/", "", greet, anybody)};
}();

bool leads_to(std::string_view path, const Route& route) {
    return route.capture == Route::Capture::none ? path == route.path
                                                 : path.starts_with(route.path);
}

// Without empty segments, "." and "..". A slash at its end stays, and one that a route needs comes.
std::string cleaned(std::string_view path) {
    std::vector<std::string_view> segments;
    for (std::string_view rest = path; !rest.empty();) {
        const auto segment = rest.substr(0, rest.find('/'));
        rest.remove_prefix(std::min(segment.size() + 1, rest.size()));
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

// Serving the cleaned path would let a write to "a//b" change "a/b" unasked.
Response moved_to(const Request& request, std::string_view path) {
    std::string location = percent_encode(path);
    if (!request.query().empty()) location.append("?").append(request.query());
    Response response{.status = 301};
    response.add("Location", location);
    if (request.method != Method::get) return response;
    response.add("Content-Type", "text/html; charset=utf-8");
    response.body = "<a href=\"";
    for (const char c : location) {
        const bool is_markup = std::string_view("<>\"'").find(c) != std::string_view::npos;
        response.body += c == '&'    ? "&amp;"
                         : is_markup ? "&#" + std::to_string(c) + ';'
                                     : std::string(1, c);
    }
    response.body += "\">Moved Permanently</a>.\n\n";
    return response;
}

Response unserved(const Request& request, std::string_view path) {
    std::string allowed = "OPTIONS";
    for (const Route& route : served_routes) {
        if (leads_to(path, route)) allowed.append(",").append(to_string(route.method));
    }
    if (allowed == "OPTIONS") return {.status = 404};
    const auto method =
        request.method == Method::other ? request.other_method : to_string(request.method);
    Response response;
    if (request.method != Method::options)
        response = text_answer({405, "method " + std::string(method) + " not allowed"});
    response.add("Allow", allowed);
    return response;
}

std::optional<Refusal> names_a_namespace(const Request& request, const Wishes& wishes) {
    const auto* field = request.header("x-consul-namespace");
    const bool in_query = !wishes.value("ns").empty();
    if (!in_query && (field == nullptr || field->empty())) return std::nullopt;
    const std::string where =
        in_query ? R"(query parameter: "ns")" : R"(header: "X-Consul-Namespace")";
    return Refusal{
        400, "Bad request: Invalid " + where + " - Namespaces are a Consul Enterprise feature"};
}

}  // namespace

std::span<const Route> routes() { return served_routes; }

void dispatch(const CallPtr& call) {
    const Request& request = call->request;
    const auto path = percent_decode(request.path());
    const Wishes wishes(request.query());
    if (!path || !path->starts_with('/') || !wishes.is_sound())
        return refuse(call, {400, "400 Bad Request"});
    if (!valid_utf8(*path)) return refuse(call, {400, "the path is not valid UTF-8"});
    if (!is_printable(*path)) return refuse(call, {400});
    if (const auto clean = cleaned(*path); clean != *path)
        return call->respond(moved_to(request, clean));

    for (std::size_t i = 0; i < served_routes.size(); ++i) {
        const Route& route = served_routes.at(i);
        if (route.method != request.method || !leads_to(*path, route)) continue;
        call->route = api::routes().size() + 1 + i;
        call->name = path->substr(route.path.size());
        if (const auto refusal = names_a_namespace(request, wishes)) return refuse(call, *refusal);
        // Consul ignores them at keys and sessions. Elsewhere a whole list must not pass for a
        // part.
        const bool filters = !wishes.value("filter").empty() || !wishes.value("node-meta").empty();
        if (filters && route.method == Method::get && !path->starts_with("/v1/kv/") &&
            !path->starts_with("/v1/session/"))
            return refuse(call,
                          {400, "Gavel does not support the filter and node-meta parameters"});
        const auto index = parse_go_number(wishes.value("index"));
        call->asks_to_wait = route.method == Method::get && index && *index != 0;
        return admit(call, route);
    }
    call->respond(unserved(request, *path));
}

}  // namespace gavel::api::consul
