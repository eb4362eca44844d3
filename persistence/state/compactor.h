#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "persistence/state/row_chain.h"
#include "persistence/state/row_reading.h"
#include "persistence/state/work_meter.h"

namespace gavel::persistence {

// Decides which row files to merge, and how fast. It is a pure calculation on sizes.
struct MergePlan {
    static constexpr std::size_t files_max = 16;
    // A merge finishes within this many commits.
    static constexpr std::uint64_t concurrent_commits_max = 16;

    std::span<const std::uint64_t> file_bytes{};  // The oldest file comes first.
    std::uint64_t live_bytes{};                   // This excludes overwritten and deleted rows.
    std::uint64_t limit_bytes{};  // All files must fit into this, including the output of a merge.
    bool has_snapshots{};
    bool has_erased_values{};  // The oldest file precedes an erasure of key history.

    // Returns how many obsolete bytes the files may hold before a full merge is due.
    std::uint64_t stale_bytes_max() const;
    std::uint64_t stale_bytes() const;
    bool merges_all() const { return has_erased_values || stale_bytes() > stale_bytes_max(); }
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
    // Returns how much input a merge must have read, given the commits since it started.
    std::uint64_t bytes_due(std::uint64_t merged_bytes, std::uint64_t commits,
                            std::uint64_t committed_bytes) const;
};

// Merges row files, so that they stay few and hold little obsolete data. Owned by StateStore.
// Merges run in steps on the thread that commits, so they cannot fall behind the commits. Without
// steps the p99 latency of large puts is 17% higher, and without a share for each commit the files
// take 10% more space. A call that fails throws DiskError or CorruptFile, and may be repeated.
class Compactor {
public:
    Compactor(RowFolder& folder, const Seal& seal, RowChain& chain,
              const std::atomic<std::uint64_t>& live_bytes, std::uint64_t limit_bytes);
    ~Compactor() { cancel_merge(); }
    Compactor(const Compactor&) = delete;
    Compactor& operator=(const Compactor&) = delete;

    // Only the writer thread calls these.
    bool has_work() const;
    void step(const YieldHook& yield);
    // Does the commit's share of the current merge, and frees space for the commit.
    void before_commit(std::span<const statemachine::Row> rows, const YieldHook& yield);
    void after_commit(std::uint64_t file_bytes);
    // Returns whether a commit that has written `file_bytes` would leave obsolete rows without the
    // space to merge them, although the new state of `live_bytes` fits in its place. A large delete
    // can do that, because it writes the values again as key history.
    bool would_prevent_merging(std::uint64_t file_bytes, std::uint64_t live_bytes) const;
    void cancel_merge();

    // Any thread may call these.
    // Returns whether a file is corrupt and there is space to rewrite the state from memory.
    bool needs_rewrite(std::uint64_t unwritten_bytes = 0) const;
    // A snapshot holds a copy of this token, which tells the compactor that files are being read.
    std::shared_ptr<void> snapshot_token() const { return snapshot_token_; }
    // After this call, files are merged only when a write needs the space.
    void stop() { is_stopped_ = true; }
    void set_limit(std::uint64_t bytes) { limit_bytes_ = bytes; }

private:
    using Clock = std::chrono::steady_clock;
    // This bounds how long a commit waits for a running step.
    static constexpr std::uint64_t step_bytes = 8U << 20U;

    struct Merge {
        Merge(RowFolder& folder, const Seal& seal, const RowFiles& files);

        MergedRows rows;
        RowFileWriter writer;
        Clock::time_point began = Clock::now();
        // These count the commits since the merge began.
        std::uint64_t commits = 0;
        std::uint64_t committed_bytes = 0;
        std::uint64_t live_bytes{};  // This was the size of the state when the merge began.
    };

    std::vector<std::uint64_t> sizes() const;
    MergePlan plan_for(std::span<const std::uint64_t> sizes) const;
    std::uint64_t available_bytes() const { return folder_.reserve().available_bytes(); }
    bool has_snapshots() const { return snapshot_token_.use_count() > 1; }

    void merge_unless_corrupt(const std::function<void()>& merge);
    void keep_pace(const YieldHook& yield);
    void free_space_for(std::span<const statemachine::Row> rows, const YieldHook& yield);
    void plan_merge();
    void begin_merge(bool is_full_merge_due, std::uint64_t input_bytes_max);
    void merge_up_to(std::uint64_t bytes, const YieldHook& yield);
    void postpone_merges(Clock::duration spent);

    RowFolder& folder_;
    const Seal& seal_;
    RowChain& chain_;
    const std::atomic<std::uint64_t>& live_bytes_;
    std::atomic<std::uint64_t> limit_bytes_;
    std::unique_ptr<Merge> merge_;
    Clock::time_point no_merge_before_{};  // This is set when a merge runs out of space.
    // This is set when no merge fits. It delays only has_work(); commits still try.
    Clock::time_point no_check_before_{};
    std::shared_ptr<void> snapshot_token_ = std::make_shared<bool>();
    std::atomic<bool> is_stopped_ = false;
};

}  // namespace gavel::persistence
