#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "api/access/route_right.h"
#include "api/call.h"

namespace gavel::api {

// One method of one resource. The routers of both APIs keep constant tables of these.
struct Route {
    enum class Capture : std::uint8_t { none, segment, rest, prefix };
    // This says when a request counts against the `streams` limit of its identity.
    enum class Stream : std::uint8_t { never, when_it_waits, always };

    Method method{};
    std::string_view path{};    // This ends where the captured part starts.
    Capture capture{};          // This part of the path is the resource's name.
    std::string_view tail{};    // This follows a captured segment.
    std::string_view called{};  // This names the captured part in docs/openapi.yaml.
    std::span<const std::string_view> parameters{};
    std::span<const std::string_view> repeatable{};
    bool takes_body{};
    void (*handle)(const CallPtr& call){};
    RouteRight right{};
    // The route accepts these precondition headers.
    std::span<const std::string_view> conditions{};
    Stream stream{};

    // Returns the path as the OpenAPI document spells it, such as /v1/locks/{name}.
    std::string template_text() const {
        if (capture == Capture::none) return std::string(path);
        return std::string(path) + '{' + std::string(called) + '}' + std::string(tail);
    }
};

}  // namespace gavel::api
