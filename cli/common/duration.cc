#include "cli/common/duration.h"

#include <cstdint>
#include <utility>

#include "base/duration.h"

namespace gavel::cli {

Result<std::chrono::milliseconds, Complaint> parse_duration(std::string_view text) {
    // Beyond the limit of every option, so that the option names its own.
    constexpr std::chrono::years longest{100};
    if (const auto duration = read_duration(text, longest)) return duration->value;
    return Complaint{"'" + std::string(text) + "' is not a duration such as 250ms, 15s or 2m"};
}

std::string format_duration(std::chrono::milliseconds duration) {
    const std::int64_t count = duration.count();
    for (const auto& [unit, ms] : {std::pair{'h', 3'600'000}, {'m', 60'000}, {'s', 1'000}}) {
        if (count != 0 && count % ms == 0) return std::to_string(count / ms) + unit;
    }
    return std::to_string(count) + "ms";
}

}  // namespace gavel::cli
