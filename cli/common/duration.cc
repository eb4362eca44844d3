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

std::string brief_duration(const std::string& text) {
    using namespace std::chrono;
    const auto duration = parse_duration(text);
    if (!duration || *duration < minutes{1}) return text;
    const bool has_hours = *duration >= hours{1};
    const milliseconds unit = has_hours ? hours{1} : minutes{1};
    const milliseconds rest = *duration % unit - *duration % (unit / 60);
    return std::to_string(*duration / unit) + (has_hours ? 'h' : 'm') +
           (rest.count() > 0 ? format_duration(rest) : "");
}

}  // namespace gavel::cli
