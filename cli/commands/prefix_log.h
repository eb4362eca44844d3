#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/context.h"

namespace gavel::cli {

struct LogOptions {
    std::optional<std::string> since{};  // This and the next one are points.
    std::optional<std::string> until{};
    std::string identity{};
    std::optional<std::uint64_t> limit{};
    bool shows_diff{};
};

// Lists the revisions that changed keys with the prefix, and says on stderr if some may be missing.
void print_prefix_log(const Context& context, const std::string& prefix, const LogOptions& options);

}  // namespace gavel::cli
