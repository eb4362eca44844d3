#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "persistence/state/row_reading.h"

namespace gavel::persistence {

// Tracks which files make up the state: the one that starts at commit 1, and those that follow it.
// Owned by StateStore. Only the writer thread changes it; any thread may call the const members.
class RowChain {
public:
    // Scans the folder without changing it.
    RowChain(const std::filesystem::path& place, RowFolder& folder, const Seal& seal);

    RowFiles files() const;
    bool is_empty() const;  // A chain with a corrupt file is not empty.
    // Returns how many of the oldest files belong to an in-place merge that version 0.3.0 has left
    // unfinished: its part file and its sources. Only a merge of all files replaces them.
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
    enum class Rollback : std::uint8_t { on_disk, in_memory };
    // Removes all files except the oldest `count`.
    void roll_back(std::size_t count, Rollback mode);

    // Freeing obsolete files can take long, so only sweep() does it.
    bool needs_sweeping() const;
    void sweep();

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

        bool is_unread() const { return file.use_count() == 1; }
    };

    void load_files(std::vector<Commits> named, const Seal& seal);
    void load_progress(Commits commits, const Seal& seal);
    bool apply_progress(Commits commits, const Seal& seal);

    RowFolder& folder_;
    std::optional<std::string> corruption_;
    std::vector<Commits> beyond_corruption_;
    // A crash during a merge or a commit leaves these files behind.
    std::vector<std::string> leftovers_;
    std::uint64_t leftover_bytes_ = 0;
    mutable std::mutex mutex_;  // This guards the members below.
    RowFiles files_;
    std::vector<Replaced> replaced_;
    std::uint64_t bytes_ = 0;
    std::size_t files_in_place_ = 0;
};

}  // namespace gavel::persistence
