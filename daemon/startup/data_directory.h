#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "daemon/config/options.h"
#include "persistence/log/log_store.h"

// Decides what a start does with its data directory: continue as the member in it, bootstrap a
// cluster, or join one.
namespace gavel::daemon {

struct OpenedLog {
    persistence::LogStore store;
    bool has_joined_with_access{};
};

// Opens the member's log, and creates it if necessary. The options must agree with the identity in
// the directory, unless the directory has never been used and can be reinitialised. The caller must
// have blocked SIGTERM and SIGINT.
Result<OpenedLog, persistence::StorageError> open_member_log(const Options& options,
                                                             std::uint64_t beyond_bytes);

// Returns why the directory does not match these options or this version. A member may be running
// in it.
std::optional<persistence::StorageError> check_directory(const Options& options);

}  // namespace gavel::daemon
