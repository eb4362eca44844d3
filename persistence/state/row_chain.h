#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "persistence/state/merge_note.h"
#include "persistence/state/merged_rows.h"

namespace gavel::persistence {

// Which files of the folder make up the state: one that begins with the first commit, and those
// that follow it. One thread changes it; others may call the const members.
class RowChain {
public:
    // It changes nothing in the folder.
    RowChain(const std::filesystem::path& place, RowFolder& folder, const Seal& seal);

    RowFiles files() const;
    bool is_empty() const;  // Not even a damaged file is there.
    // So many of the oldest are the part of a merge in place and its sources. 0: there is none.
    std::size_t files_in_place() const;
    // What is wrong with the file that would follow files().
    const std::optional<std::string>& damage() const { return damage_; }
    // The furthest slot that a file at or behind that damage tells of.
    statemachine::Revision applied_beyond_damage(const Seal& seal) const;
    // One of files() whose rows somebody could not read.
    std::optional<DamagedFile> unreadable_file() const;
    std::size_t files_through_unreadable() const;  // The oldest, up to the newest of those.

    // It takes the place of the files whose commits it holds.
    void add(std::shared_ptr<const RowFile> file);
    // A merge in place has written that note.
    void advance(const MergeNote& note);
    enum class Cut : std::uint8_t { on_disk, in_memory };
    // Removes all files but the oldest `count`.
    void cut_back(std::size_t count, Cut cut);

    // Files and blocks that are of no use any more. Freeing many takes long, so only sweep() does
    // it.
    bool needs_sweeping() const;
    void sweep();
    // False: a step of a merge in place would only take room, as beside a hard link. It tries again
    // to free what the last one has passed.
    bool frees_its_fronts();

    std::uint64_t bytes() const;       // With the files that wait for sweep().
    std::uint64_t bytes_held() const;  // Of those that snapshots keep open.
    bool has_lost_a_file() const;

private:
    // It keeps its name while it is read. If the process ends meanwhile, the next start finds it,
    // and gives its blocks to the reserve.
    struct Replaced {
        std::shared_ptr<const RowFile> file;
        bool may_go{};  // False: what replaces it has no name, so a later start needs this one.

        bool is_unread() const { return file.use_count() == 1 && file->is_only_view(); }
    };

    void follow(std::vector<Commits> named, const Seal& seal);
    void follow_note(Commits commits, const Seal& seal);
    void take(const MergeNote& note);
    bool may_free_fronts() const;
    std::uint64_t free_fronts();

    RowFolder& folder_;
    std::optional<std::string> damage_;
    std::vector<Commits> beyond_damage_;
    std::vector<std::string> leftovers_;  // Of a run that ended in a merge or a commit.
    std::uint64_t leftover_bytes_ = 0;
    bool has_unsynced_names_ = false;  // What they replace must stay until the folder's sync.
    bool keeps_a_front_ = false;
    mutable std::mutex mutex_;  // Guards what follows.
    RowFiles files_;
    std::vector<Replaced> replaced_;
    std::uint64_t bytes_ = 0;
    std::size_t files_in_place_ = 0;
    bool has_fronts_to_free_ = false;
    std::uint64_t bytes_beside_views_ = 0;  // Of the files in place.
};

}  // namespace gavel::persistence
