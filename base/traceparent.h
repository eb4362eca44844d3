#pragma once

#include <optional>
#include <string_view>

namespace gavel {

// Holds a `traceparent` header (W3C Trace Context, section 3.2). Its views point into the parsed
// text.
struct Traceparent {
    std::string_view trace_id{};
    std::string_view parent_id{};
    bool is_sampled{};
};

// Returns nothing for an invalid header, which the caller must ignore.
std::optional<Traceparent> parse_traceparent(std::string_view text);

}  // namespace gavel
