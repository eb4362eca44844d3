#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace gavel::persistence {

// Which of the state's files are merged, and how fast. Arithmetic on sizes.
struct MergePlan {
    static constexpr std::size_t files_max = 12;
    // A merge ends before so many commits have followed its beginning.
    static constexpr std::uint64_t commits_beside_max = 16;
    // Clients wait while all rows are collected.
    static constexpr std::uint64_t rows_collected_max = 64U << 10U;

    std::span<const std::uint64_t> file_bytes{};  // The oldest first.
    std::uint64_t live_bytes{};                   // Of the rows that are there.
    std::uint64_t room_bytes{};                   // For all files, a merged one included.
    bool has_snapshots{};

    // What the files may hold beside the rows that are there.
    std::uint64_t stale_bytes_max() const;
    std::uint64_t stale_bytes() const;
    bool merges_all() const { return stale_bytes() > stale_bytes_max(); }
    // A commit of about so many bytes would bring on a merge of all. One of all `rows` does the
    // work of both, and reads nothing.
    bool prefers_all_rows(std::uint64_t rows, std::uint64_t commit_bytes) const;
    // The most that a merge may take of the files now. A snapshot keeps the files that it reads,
    // and is cut when they fill half of what the state leaves. So large merges wait for it, for a
    // while.
    std::uint64_t bytes_beside_snapshots() const;
    // So many of the newest files, so that they stay few. 0: none.
    std::size_t newest_merged(std::uint64_t free_bytes) const;
    // The same where a merge of all is due and does not fit: rows that change often stand in the
    // newest files, so these are mostly stale.
    std::size_t newest_fitting(std::uint64_t free_bytes) const;
    // What a merge of all files writes, at most.
    std::uint64_t bytes_to_merge_all() const { return live_bytes + live_bytes / 32; }
    bool is_worth_a_merge() const;  // Where a write needs the room.
    // Behind such a commit a merge of all would no longer fit beside them.
    bool must_merge_before(std::uint64_t commit_bytes, std::uint64_t free_bytes) const;
    // Behind such a file not even the steps of a merge in place would fit.
    bool must_merge_in_place_before(std::uint64_t bytes, std::uint64_t free_bytes) const;
    // How much of its files a merge must have read, once such commits have followed its beginning.
    std::uint64_t bytes_due(std::uint64_t merged_bytes, std::uint64_t commits,
                            std::uint64_t committed_bytes) const;
};

}  // namespace gavel::persistence
