#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/arguments/complaint.h"

namespace gavel::cli {

// A folder of backups whose names tell their time: gavel-20260131T120000Z.backup. It touches no
// other file.
class BackupShelf {
public:
    explicit BackupShelf(std::filesystem::path folder) : folder_(std::move(folder)) {}

    std::filesystem::path file_for(std::chrono::sys_seconds time) const;
    // The newest first.
    Result<std::vector<std::chrono::sys_seconds>, Complaint> times() const;
    // Removes the oldest until `keep` are left. Later ones than `fresh` stay, and do not count: one
    // of the two clocks was wrong.
    std::optional<Complaint> thin_out(std::uint64_t keep, std::chrono::sys_seconds fresh) const;

private:
    std::filesystem::path folder_;
};

}  // namespace gavel::cli
