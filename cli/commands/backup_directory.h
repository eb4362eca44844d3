#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

// Manages a directory of backups that are named by their time, such as
// gavel-20260131T120000Z.backup. It touches no other file.
class BackupDirectory {
public:
    explicit BackupDirectory(std::filesystem::path folder) : folder_(std::move(folder)) {}

    std::filesystem::path file_for(std::chrono::sys_seconds time) const;
    // Returns the times of the backups, newest first.
    Result<std::vector<std::chrono::sys_seconds>, Complaint> times() const;
    // Removes the oldest backups until `keep` are left. Backups that are newer than `fresh` are
    // kept and not counted, because one of the two clocks was wrong.
    std::optional<Complaint> prune(std::uint64_t keep, std::chrono::sys_seconds fresh) const;

private:
    std::filesystem::path folder_;
};

}  // namespace gavel::cli
