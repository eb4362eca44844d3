#include "api/router.h"

#include <optional>

#include "api/access/authorisation.h"
#include "api/cluster_contact.h"
#include "api/consul/handlers.h"
#include "api/names.h"
#include "api/preconditions.h"
#include "api/resources/resources.h"
#include "api/server/door.h"
#include "api/text.h"
#include "api/write/deduplication.h"

namespace gavel::api {
namespace {

using Capture = Route::Capture;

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
    for (const auto& route : routes()) {
        if (path != "*" && !match(route, path)) continue;
        const auto method = to_string(route.method);
        if (methods.find(method) != std::string::npos) continue;
        methods.append(method).append(", ");
        if (route.method == Method::get) methods += "HEAD, ";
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
    while (!codings.empty()) {
        const auto coding = trimmed(take_part(codings, ','));
        if (!coding.empty() && lower(coding) != "identity") return false;
    }
    return true;
}

NameCheck name_check_of(const Route& route) {
    if (route.capture == Capture::prefix) return check_prefix_in_path;
    if (route.takes_tree) return check_key_or_tree;
    return route.called == "key" ? check_key_name : check_lock_name;
}

// What every route demands. A problem, or the call is ready for its resource.
std::optional<Problem> prepare(Call& call, const Route& route, std::string_view captured) {
    if (route.capture == Capture::rest || route.capture == Capture::prefix) {
        auto name = decode_name(captured, name_check_of(route));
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
    if (route.takes_idempotency_key) {
        if (auto problem = validate_idempotency_key(call)) return problem;
    }
    return reject_unsupported_preconditions(call, route);
}

}  // namespace

const Route* route_at(std::size_t number) {
    const auto table = routes();
    if (number < table.size()) return &table[number];
    if (number == table.size() || number > count_of_all_routes()) return nullptr;
    return &consul::routes()[number - table.size() - 1];
}

std::size_t count_of_all_routes() { return routes().size() + consul::routes().size(); }

void dispatch(const CallPtr& call) {
    const auto method = call->request.method == Method::head ? Method::get : call->request.method;
    const auto path = call->request.path();
    const auto table = routes();
    call->route = table.size();
    if (call->speaks_consul) return consul::dispatch(call, table.size() + 1);
    for (std::size_t i = 0; i < table.size(); ++i) {
        if (table[i].method != method) continue;
        const auto captured = match(table[i], path);
        if (!captured) continue;
        call->route = i;
        call->auth.route = &table[i];
        if (const auto problem = check_cluster(*call)) return respond(call, *problem);
        if (const auto problem = prepare(*call, table[i], *captured)) {
            return respond(call, *problem);
        }
        return admit_request(call, table[i], dispatch_to_handler);
    }
    refuse_path(call);
}

}  // namespace gavel::api
