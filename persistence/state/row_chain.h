#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "persistence/state/merge_progress.h"
#include "persistence/state/merged_rows.h"

namespace gavel::persistence {

// Tracks which files make up the state: the one that starts at commit 1, and those that follow it.
// Owned by RowFileBackend. Only the writer thread changes it; any thread may call the const
// members.
class RowChain {
public:
    // Scans the folder without changing it.
    RowChain(const std::filesystem::path& place, RowFolder& folder, const Seal& seal);

    RowFiles files() const;
    bool is_empty() const;  // A chain with a corrupt file is not empty.
    // Returns how many of the oldest files belong to an in-place merge: its part file and its
    // sources. This is 0 if there is no such merge.
    std::size_t files_in_place() const;
    // Describes the corrupt or missing file that should follow files().
    const std::optional<std::string>& corruption() const { return corruption_; }
    // Returns the highest applied slot in any readable file from that corruption onwards.
    statemachine::Revision applied_beyond_corruption(const Seal& seal) const;
    // Returns a file of the chain in which a read has found corruption.
    std::optional<CorruptFile> unreadable_file() const;
    // Counts the files from the oldest up to the newest unreadable one.
    std::size_t files_through_unreadable() const;

    // The file replaces all files whose commits it contains.
    void add(std::shared_ptr<const RowFile> file);
    // Applies the progress that an in-place merge has just written.
    void advance(const MergeProgress& progress);
    enum class Rollback : std::uint8_t { on_disk, in_memory };
    // Removes all files except the oldest `count`.
    void roll_back(std::size_t count, Rollback mode);

    // Freeing obsolete files and blocks can take long, so only sweep() does it.
    bool needs_sweeping() const;
    void sweep();
    // Retries freeing the blocks that the last in-place step has passed. Returns false if another
    // step could not free space, for example because a file has a hard link.
    bool can_free_merged_blocks();

    std::uint64_t bytes() const;  // This includes the files that wait for sweep().
    // Returns the size of the replaced files that snapshots keep open.
    std::uint64_t bytes_held() const;
    bool has_lost_file() const;

private:
    // A replaced file keeps its name while it is being read. After a crash, the next start then
    // finds it and returns its blocks to the reserve.
    struct Replaced {
        std::shared_ptr<const RowFile> file;
        // This is false if its replacement was deleted externally, because the next start then
        // needs this file.
        bool may_delete{};

        bool is_unread() const { return file.use_count() == 1 && file->is_only_view(); }
    };

    void load_files(std::vector<Commits> named, const Seal& seal);
    void load_progress(Commits commits, const Seal& seal);
    void apply_progress(const MergeProgress& progress);
    bool may_punch_holes() const;
    std::uint64_t punch_holes();

    RowFolder& folder_;
    std::optional<std::string> corruption_;
    std::vector<Commits> beyond_corruption_;
    // A crash during a merge or a commit leaves these files behind.
    std::vector<std::string> leftovers_;
    std::uint64_t leftover_bytes_ = 0;
    bool has_unsynced_names_ = false;  // Replaced files must stay until the folder has been synced.
    bool has_unfreed_blocks_ = false;
    mutable std::mutex mutex_;  // This guards the members below.
    RowFiles files_;
    std::vector<Replaced> replaced_;
    std::uint64_t bytes_ = 0;
    std::size_t files_in_place_ = 0;
    bool has_holes_to_punch_ = false;
    std::uint64_t bytes_outside_views_ = 0;  // This covers the files of an in-place merge.
};

}  // namespace gavel::persistence
