#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "api/access/route_consumption.h"
#include "api/access/route_right.h"
#include "api/call.h"

namespace gavel::api {

// One method of one resource. The routers of both APIs keep constant tables of these. The only
// constructor requires the right that the route needs and the shared resources that it consumes.
struct Route {
    enum class Capture : std::uint8_t { none, segment, rest, prefix };
    using Handler = void (*)(const CallPtr& call);
    using Names = std::span<const std::string_view>;

    // In the pattern, "{id}" captures one segment and "{key*}" captures the rest of the path.
    // "{prefix*}" does the same for a prefix of key names.
    constexpr Route(Method verb, std::string_view pattern, Handler handler, RouteRight needs,
                    Consumption consumption)
        : method(verb),
          path(pattern.substr(0, pattern.find('{'))),
          handle(handler),
          right(needs),
          consumes(consumption) {
        if (path.size() == pattern.size()) return;
        const std::size_t end = pattern.find('}');
        called = pattern.substr(path.size() + 1, end - path.size() - 1);
        tail = pattern.substr(end + 1);
        capture = Capture::segment;
        if (!called.ends_with('*')) return;
        called.remove_suffix(1);
        capture = called == "prefix" ? Capture::prefix : Capture::rest;
    }

    constexpr Route with_parameters(Names accepted, Names may_repeat = {}) const {
        Route route = *this;
        route.parameters = accepted;
        route.repeatable = may_repeat;
        return route;
    }
    constexpr Route with_body() const {
        Route route = *this;
        route.takes_body = true;
        return route;
    }
    constexpr Route with_conditions(Names headers) const {
        Route route = *this;
        route.conditions = headers;
        return route;
    }

    // Returns the path as the OpenAPI document spells it, such as /v1/locks/{name}.
    std::string template_text() const {
        if (capture == Capture::none) return std::string(path);
        return std::string(path) + '{' + std::string(called) + '}' + std::string(tail);
    }

    Method method;
    std::string_view path;      // This ends where the captured part starts.
    Capture capture{};          // This part of the path is the resource's name.
    std::string_view tail{};    // This follows a captured segment.
    std::string_view called{};  // This names the captured part in docs/openapi.yaml.
    Handler handle;
    RouteRight right;
    Consumption consumes;
    Names parameters{};
    Names repeatable{};
    Names conditions{};  // The route accepts these precondition headers.
    bool takes_body{};
};

}  // namespace gavel::api
