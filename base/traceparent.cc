#include "base/traceparent.h"

#include <algorithm>

namespace gavel {
namespace {

constexpr std::string_view traceparent_format =
    "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
constexpr std::string_view lower_hex = "0123456789abcdef";

bool matches_format(char given, char wanted) {
    return wanted == 'x' ? lower_hex.contains(given) : given == wanted;
}

bool is_zero(std::string_view id) { return id.find_first_not_of('0') == std::string_view::npos; }

}  // namespace

std::optional<Traceparent> parse_traceparent(std::string_view text) {
    const std::string_view known = text.substr(0, traceparent_format.size());
    if (!std::ranges::equal(known, traceparent_format, matches_format) || known.starts_with("ff"))
        return std::nullopt;
    // Only a later version may have more fields.
    const std::string_view rest = text.substr(traceparent_format.size());
    const bool is_visible = std::ranges::all_of(rest, [](char c) { return c > ' ' && c <= '~'; });
    if (!rest.empty() && (known.starts_with("00") || !rest.starts_with('-') || !is_visible))
        return std::nullopt;
    const Traceparent trace{.trace_id = known.substr(3, 32),
                            .parent_id = known.substr(36, 16),
                            .is_sampled = lower_hex.find(known.back()) % 2 == 1};
    if (is_zero(trace.trace_id) || is_zero(trace.parent_id)) return std::nullopt;
    return trace;
}

}  // namespace gavel
