#pragma once

#include <optional>
#include <string_view>

namespace gavel {

// The field `traceparent` (W3C Trace Context, section 3.2). It points into the text.
struct Traceparent {
    std::string_view trace_id{};
    std::string_view parent_id{};
    bool is_sampled{};
};

// None: the text is not valid, and is to be ignored.
std::optional<Traceparent> parse_traceparent(std::string_view text);

}  // namespace gavel
