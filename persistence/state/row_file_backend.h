#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <vector>

#include "persistence/identity.h"
#include "persistence/state/merge_plan.h"
#include "persistence/state/size_estimator.h"
#include "persistence/state/row_chain.h"
#include "persistence/state/state_reader.h"
#include "persistence/state/work_meter.h"

namespace gavel::persistence {

// The state in files of rows. Each commit is a file, and merges keep the files few and small.
//
// The writer of the commits does the merges, too, in steps between them. So a merge cannot fall
// behind. A call that fails throws a DiskError or a DamagedFile, and may be made again.
class StateFiles {
public:
    StateFiles(const std::filesystem::path& place, const Identity& owner, std::uint64_t room_bytes);

    ~StateFiles() { drop_merge(); }
    StateFiles(const StateFiles&) = delete;
    StateFiles& operator=(const StateFiles&) = delete;

    // By the writer.
    void load(const TakeReady& take);
    void commit(std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
                const Between& between);
    void replace(std::span<const statemachine::Row> rows, const statemachine::Globals& globals);
    void write_anew(std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
                    const Between& between);
    // The first file. It gives up at a stop.
    std::optional<StorageError> take_over(StateReader& state, statemachine::Revision replaced,
                                          const std::stop_token& stop, const Between& between);
    bool prefers_all_rows(std::uint64_t changed_rows, std::uint64_t unwritten_bytes) const;
    bool wants_tidying() const;
    void tidy(const Between& between);
    // A step of a merge in place, due or not. No other merge may be under way. False: it failed.
    bool merge_in_place(const Between& between);
    // As StateStore::go_back().
    bool go_back(statemachine::Revision log_oldest, statemachine::Revision log_last,
                 RowChain::Cut cut);

    // From any thread.
    const RowChain& chain() const { return chain_; }
    std::unique_ptr<StateReader> snapshot() const;  // Null: there is no file.
    bool wants_all_rows(std::uint64_t unwritten_bytes = 0) const;
    void stop_merging() { stops_merging_ = true; }
    bool bars_snapshots() const { return bars_snapshots_; }
    RowFolder& folder() { return folder_; }
    std::uint64_t live_bytes() const { return live_bytes_; }
    std::uint64_t file_bytes() const;
    void set_room(std::uint64_t bytes) { room_bytes_ = bytes; }

private:
    using Clock = std::chrono::steady_clock;
    // A commit waits for the step under way.
    static constexpr std::uint64_t merge_step_bytes = 8U << 20U;
    struct Merge {
        Merge(RowFolder& folder, const Seal& seal, const RowFiles& files);

        MergedRows rows;
        RowDraft draft;
        Clock::time_point began = Clock::now();
        std::uint64_t commits_beside = 0;  // Since it began.
        std::uint64_t bytes_beside = 0;
    };

    void write(Commits commits, std::span<const statemachine::Row> rows, FileEnding ending,
               const Between& between);
    void write_whole(std::span<const statemachine::Row> rows, FileEnding ending,
                     const Between& between);
    void merge_unless_damaged(const std::function<void()>& merge);
    void count_rows();
    void note_counted();
    std::vector<std::uint64_t> sizes() const;
    MergePlan plan_for(std::span<const std::uint64_t> sizes) const;
    void plan_merge();
    void begin_merge(bool all_are_due, std::uint64_t input_bytes_max);
    void merge_up_to(std::uint64_t bytes, const Between& between);
    void make_room_for(std::span<const statemachine::Row> rows, const Between& between);
    void keep_pace(const Between& between);
    void drop_merge();
    void put_merges_off(Clock::duration spent);
    bool has_snapshots() const { return of_snapshots_.use_count() > 1; }
    bool may_merge_in_place() const;
    bool is_due_in_place() const;
    bool can_step();
    void await_the_end_of_snapshots() const;
    void make_room_in_place(std::uint64_t file_bytes, const Between& between);

    RowFolder folder_;
    const Seal seal_;
    RowChain chain_;
    RowCensus census_;
    bool is_counted_ = false;
    std::unique_ptr<Merge> merge_;
    Clock::time_point no_merge_before_{};          // The last one found no room.
    Clock::time_point no_look_before_{};           // None fitted. A commit looks all the same.
    Clock::time_point no_step_before_{};           // The last one in place failed.
    std::optional<std::uint64_t> room_too_small_;  // For that one.
    // Until the merge's end: a snapshot that began sooner would soon be cut, too.
    std::atomic<bool> bars_snapshots_ = false;
    std::shared_ptr<void> of_snapshots_ = std::make_shared<bool>();  // Each has a copy.
    std::atomic<bool> stops_merging_ = false;
    std::atomic<std::uint64_t> room_bytes_;
    std::atomic<std::uint64_t> live_bytes_;
};

}  // namespace gavel::persistence
