#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "daemon/config/options.h"
#include "persistence/log/log_store.h"

// Which member a start is: the one in its data directory, a founder, or one that joins.
namespace gavel::daemon {

struct OpenedLog {
    persistence::LogStore store;
    bool has_joined_with_access{};
};

// A directory remembers who it is, and the options must agree with it. One that nobody has used
// gives way to them. SIGTERM and SIGINT are blocked.
Result<OpenedLog, persistence::StorageError> open_member_log(const Options& options,
                                                             std::uint64_t beyond_bytes);

// Why the directory does not fit these options or this program. A member may run in it meanwhile.
std::optional<persistence::StorageError> check_directory(const Options& options);

}  // namespace gavel::daemon
