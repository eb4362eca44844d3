#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace gavel::persistence {

// Decides which row files to merge, and how fast. It is a pure calculation on sizes.
struct MergePlan {
    static constexpr std::size_t files_max = 12;
    // A merge finishes within this many commits.
    static constexpr std::uint64_t concurrent_commits_max = 16;
    // This limits a full rewrite, because clients wait while the rows are collected.
    static constexpr std::uint64_t rows_collected_max = 64U << 10U;

    std::span<const std::uint64_t> file_bytes{};  // The oldest file comes first.
    std::uint64_t live_bytes{};                   // This excludes overwritten and deleted rows.
    std::uint64_t limit_bytes{};  // All files must fit into this, including the output of a merge.
    bool has_snapshots{};

    // Returns how many obsolete bytes the files may hold before a full merge is due.
    std::uint64_t stale_bytes_max() const;
    std::uint64_t stale_bytes() const;
    bool merges_all() const { return stale_bytes() > stale_bytes_max(); }
    // Returns whether a commit of this size would trigger a full merge. Writing all `rows` then
    // does the work of both, and reads nothing.
    bool prefers_all_rows(std::uint64_t rows, std::uint64_t commit_bytes) const;
    // Returns the maximum input size of a merge that starts now. A snapshot keeps its files, and is
    // aborted when they fill half of the space that the state leaves. Large merges therefore wait
    // for it, up to a limit.
    std::uint64_t input_bytes_max() const;
    // Returns how many of the newest files to merge so that the file count stays low, or 0.
    std::size_t newest_merged(std::uint64_t free_bytes) const;
    // Returns how many of the newest files to merge when a full merge is due but does not fit. They
    // hold the rows that change often, so they are mostly obsolete.
    std::size_t newest_fitting(std::uint64_t free_bytes) const;
    // Returns an upper bound for the output of a full merge.
    std::uint64_t bytes_to_merge_all() const { return live_bytes + live_bytes / 32; }
    bool is_worth_merging() const;  // Returns whether a merge would help a write that needs space.
    // Returns whether a full merge would no longer fit after a commit of this size.
    bool must_merge_before(std::uint64_t commit_bytes, std::uint64_t free_bytes) const;
    // Returns whether even an in-place step would no longer fit after a file of this size.
    bool must_merge_in_place_before(std::uint64_t bytes, std::uint64_t free_bytes) const;
    // Returns how much input a merge must have read, given the commits since it started.
    std::uint64_t bytes_due(std::uint64_t merged_bytes, std::uint64_t commits,
                            std::uint64_t committed_bytes) const;
};

}  // namespace gavel::persistence
