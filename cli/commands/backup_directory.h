#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/framed_file.h"
#include "base/result.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

// What decides whether one backup may take the place of another.
struct BackupSummary {
    // A restore changes the ID. A new bootstrap from the same options changes only the time.
    std::string cluster_id{};
    std::uint64_t founded_at{};
    std::uint64_t revision{};
    std::uint64_t keys{};  // This excludes ephemeral keys, which a restore discards.

    // Returns whether most keys were deleted before a later backup with so many.
    bool precedes_a_loss(std::uint64_t later_keys) const { return keys > 2 * later_keys; }
};

// Verifies the frames of a backup of any format level, and summarises it. Only `gaveld recover`
// validates the state itself.
class BackupScanner {
public:
    // Returns false if the bytes are not a valid backup; frames().complaint() says why.
    bool feed(std::string_view piece);

    const FrameReader& frames() const { return frames_; }
    // It is final once frames().complete().
    const BackupSummary& summary() const { return summary_; }

private:
    FrameReader frames_{};
    BackupSummary summary_{};
};

// A filtered backup may be unreadable here, so a file beside it has its summary and its checksum.
std::filesystem::path summary_file_of(const std::filesystem::path& backup);
void write_summary_file(const std::filesystem::path& backup, const BackupSummary& summary);

// Fails unless the file is a complete backup, or matches its summary file.
Result<BackupSummary, Complaint> summarise_backup(const std::filesystem::path& file);

// Returns nothing if `old` is the same or an earlier state of the history of `fresh`.
std::optional<std::string> why_not_superseded(const Result<BackupSummary, Complaint>& old,
                                              const BackupSummary& fresh);

// Manages a directory of backups that are named by their time, such as
// gavel-20260131T120000Z.backup. It touches no other file.
class BackupDirectory {
public:
    explicit BackupDirectory(std::filesystem::path folder) : folder_(std::move(folder)) {}

    std::filesystem::path file_for(std::chrono::sys_seconds time) const;
    // Returns the times of the backups, newest first.
    std::vector<std::chrono::sys_seconds> times() const;
    // Removes the backups that `fresh`, taken at `now`, makes unnecessary, and leaves `keep` of its
    // history. Returns a sentence for each file that it spares for another reason. Files that are
    // newer than `now` are kept and not counted, because one of the two clocks was wrong.
    std::vector<std::string> prune(std::uint64_t keep, const BackupSummary& fresh,
                                   std::chrono::sys_seconds now) const;

private:
    std::filesystem::path folder_;
};

}  // namespace gavel::cli
