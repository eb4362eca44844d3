#include "persistence/state/merge_plan.h"

#include <algorithm>
#include <limits>
#include <numeric>

namespace gavel::persistence {
namespace {

constexpr std::uint64_t negligible_bytes = 1U << 20U;

}  // namespace

// A merge writes a second copy of the state. Half of the remaining space is left for concurrent
// commits.
std::uint64_t MergePlan::stale_bytes_max() const {
    const std::uint64_t spare = limit_bytes - std::min(limit_bytes, 2 * live_bytes);
    return std::max(std::clamp(spare / 2, live_bytes / 8, live_bytes), negligible_bytes);
}

std::uint64_t MergePlan::stale_bytes() const {
    const auto all = std::accumulate(file_bytes.begin(), file_bytes.end(), std::uint64_t{0});
    return file_bytes.size() > 1 ? all - std::min(all, live_bytes) : 0;
}

// Unlike a merge, a full rewrite has no steps, so it must not be much larger than the changed rows.
// It also needs space for a snapshot that starts meanwhile and keeps all old files.
bool MergePlan::prefers_all_rows(std::uint64_t rows, std::uint64_t commit_bytes) const {
    if (has_snapshots || rows > rows_collected_max) return false;
    if (limit_bytes < 4 * (live_bytes + stale_bytes())) return false;
    return commit_bytes >= live_bytes / 2 && stale_bytes() + commit_bytes > stale_bytes_max();
}

bool MergePlan::is_worth_merging() const {
    return stale_bytes() > std::max(negligible_bytes, live_bytes / 64);
}

// The commit needs its size twice: for its own file, and in the merge that follows.
bool MergePlan::must_merge_before(std::uint64_t commit_bytes, std::uint64_t free_bytes) const {
    return is_worth_merging() &&
           free_bytes < bytes_to_merge_all() + live_bytes / 16 + 2 * commit_bytes;
}

// A step may have to write the largest possible row, and a progress file with the part's index.
bool MergePlan::must_merge_in_place_before(std::uint64_t bytes, std::uint64_t free_bytes) const {
    constexpr std::uint64_t step_bytes = 8U << 20U;
    return is_worth_merging() && free_bytes < bytes + step_bytes + live_bytes / 32;
}

std::uint64_t MergePlan::input_bytes_max() const {
    const std::uint64_t may_be_held = (limit_bytes - std::min(limit_bytes, live_bytes)) / 2;
    const bool waits =
        has_snapshots && stale_bytes() <= may_be_held && live_bytes + stale_bytes() > may_be_held;
    return waits ? std::max(may_be_held / 2, negligible_bytes)
                 : std::numeric_limits<std::uint64_t>::max();
}

std::size_t MergePlan::newest_fitting(std::uint64_t free_bytes) const {
    std::size_t merged = 0;
    std::uint64_t newer = 0;
    for (std::size_t count = 1; count < file_bytes.size(); ++count) {
        const std::uint64_t bytes = file_bytes[file_bytes.size() - count];
        if (newer + bytes > free_bytes / 4 * 3) break;
        if (newer >= std::max(bytes / 4, negligible_bytes)) merged = count;
        newer += bytes;
    }
    return merged;
}

// A file is rewritten only together with at least as much newer data, so each row is written just a
// few times.
std::size_t MergePlan::newest_merged(std::uint64_t free_bytes) const {
    if (file_bytes.size() <= files_max) return 0;
    std::size_t merged = 0;
    std::uint64_t newer = 0;
    for (std::size_t count = 1; count <= file_bytes.size(); ++count) {
        const std::uint64_t bytes = file_bytes[file_bytes.size() - count];
        if (newer + bytes > free_bytes) break;
        if (count == 2 || (count > 2 && bytes <= newer)) merged = count;
        newer += bytes;
    }
    return merged;
}

std::uint64_t MergePlan::bytes_due(std::uint64_t merged_bytes, std::uint64_t commits,
                                   std::uint64_t committed_bytes) const {
    const double share =
        std::max(static_cast<double>(commits) / concurrent_commits_max,
                 2 * static_cast<double>(committed_bytes) / static_cast<double>(stale_bytes_max()));
    if (share >= 1) return std::numeric_limits<std::uint64_t>::max();
    return static_cast<std::uint64_t>(share * static_cast<double>(merged_bytes));
}

}  // namespace gavel::persistence
