#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "persistence/state/merge_plan.h"
#include "persistence/state/merged_rows.h"
#include "persistence/state/row_chain.h"
#include "persistence/state/work_meter.h"

namespace gavel::persistence {

// Merges row files, so that they stay few and hold little obsolete data. Owned by RowFileBackend.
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
    // Frees space for a new state with these rows. No merge may be running.
    void before_replace(std::span<const statemachine::Row> rows);
    // Performs an in-place step even if none is due, and returns whether it succeeded. No other
    // merge may be running.
    bool step_in_place(const YieldHook& yield);
    void cancel_merge();
    void unblock_snapshots() { blocks_snapshots_ = false; }
    // Returns whether rewriting all `rows` is cheaper than a commit and the merge that follows it.
    bool prefers_rewrite(std::uint64_t rows, std::uint64_t unwritten_bytes) const;

    // Any thread may call these.
    // Returns whether a file is corrupt and there is space to rewrite the state from memory.
    bool needs_rewrite(std::uint64_t unwritten_bytes = 0) const;
    // A snapshot holds a copy of this token, which tells the compactor that files are being read.
    std::shared_ptr<void> snapshot_token() const { return snapshot_token_; }
    bool blocks_snapshots() const { return blocks_snapshots_; }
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

    bool may_step_in_place() const;
    bool is_due_in_place() const;
    bool can_free_in_place();
    void wait_for_snapshots() const;
    void free_space_in_place(std::uint64_t file_bytes, const YieldHook& yield);

    RowFolder& folder_;
    const Seal& seal_;
    RowChain& chain_;
    const std::atomic<std::uint64_t>& live_bytes_;
    std::atomic<std::uint64_t> limit_bytes_;
    std::unique_ptr<Merge> merge_;
    Clock::time_point no_merge_before_{};  // This is set when a merge runs out of space.
    // This is set when no merge fits. It delays only has_work(); commits still try.
    Clock::time_point no_check_before_{};
    Clock::time_point no_step_before_{};  // This is set when an in-place step fails.
    // If the last in-place step ran out of space, this is how much was available.
    std::optional<std::uint64_t> insufficient_bytes_;
    // This lasts until the in-place merge ends, because a new snapshot would soon be aborted, too.
    std::atomic<bool> blocks_snapshots_ = false;
    std::shared_ptr<void> snapshot_token_ = std::make_shared<bool>();
    std::atomic<bool> is_stopped_ = false;
};

}  // namespace gavel::persistence
