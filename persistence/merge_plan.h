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

    std::span<const std::uint64_t> file_bytes{};  // The oldest first.
    std::uint64_t live_bytes{};                   // Of the rows that are there.
    std::uint64_t room_bytes{};                   // For all files, a merged one included.

    // What the files may hold beside the rows that are there.
    std::uint64_t stale_bytes_max() const;
    bool merges_all() const;
    // Otherwise so many of the newest files, so that they stay few. 0: none.
    std::size_t newest_merged() const;
    // How much of its files a merge must have read, once such commits have followed its beginning.
    std::uint64_t bytes_due(std::uint64_t merged_bytes, std::uint64_t commits,
                            std::uint64_t committed_bytes) const;
};

}  // namespace gavel::persistence
