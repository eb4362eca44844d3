#include "persistence/state/compactor.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <thread>
#include <utility>
#include <variant>

#include "persistence/failure.h"
#include "persistence/state/merge_in_place.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

constexpr std::uint64_t unlimited_bytes = std::numeric_limits<std::uint64_t>::max();

std::uint64_t estimate_file_bytes(std::span<const statemachine::Row> rows) {
    std::uint64_t bytes = 0;
    for (const auto& [key, value] : rows) {
        bytes += number_bytes + key.key.size();
        if (!std::holds_alternative<std::monostate>(value)) bytes += proto::encode(value).size();
    }
    return bytes;
}

}  // namespace

Compactor::Merge::Merge(RowFolder& folder, const Seal& seal, const RowFiles& files)
    : rows(files, MergedRows::Deletions::shown),
      writer(folder, seal, {files.front()->commits().first, files.back()->commits().last}) {}

Compactor::Compactor(RowFolder& folder, const Seal& seal, RowChain& chain,
                     const std::atomic<std::uint64_t>& live_bytes, std::uint64_t limit_bytes)
    : folder_(folder),
      seal_(seal),
      chain_(chain),
      live_bytes_(live_bytes),
      limit_bytes_(limit_bytes) {}

std::vector<std::uint64_t> Compactor::sizes() const {
    std::vector<std::uint64_t> sizes;
    for (const auto& file : chain_.files()) sizes.push_back(file->bytes());
    return sizes;
}

MergePlan Compactor::plan_for(std::span<const std::uint64_t> sizes) const {
    return {.file_bytes = sizes,
            .live_bytes = live_bytes_,
            .limit_bytes = limit_bytes_,
            .has_snapshots = has_snapshots()};
}

bool Compactor::needs_rewrite(std::uint64_t unwritten_bytes) const {
    return chain_.unreadable_file() && !folder_.is_removed() &&
           folder_.reserve().available_with_pending() >=
               plan_for({}).bytes_to_merge_all() + unwritten_bytes;
}

// The new file must fit into the reserve, because another program may fill the volume meanwhile.
bool Compactor::prefers_rewrite(std::uint64_t rows, std::uint64_t unwritten_bytes) const {
    if (is_stopped_ || chain_.is_empty() || chain_.files_in_place() != 0) return false;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return plan.prefers_all_rows(rows, unwritten_bytes) &&
           folder_.reserve().reserved_bytes() >= plan.bytes_to_merge_all() + unwritten_bytes;
}

bool Compactor::has_work() const {
    if (needs_rewrite()) return false;
    if (merge_ != nullptr || chain_.needs_sweeping()) return true;
    if (chain_.files_in_place() != 0 && may_step_in_place()) return true;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return Clock::now() >= std::max(no_merge_before_, no_check_before_) &&
           (plan.merges_all() || all.size() > MergePlan::files_max);
}

void Compactor::step(const YieldHook& yield) {
    merge_unless_corrupt([&] {
        if (merge_ == nullptr && is_due_in_place() && step_in_place(yield)) return;
        plan_merge();
        if (merge_ != nullptr) merge_up_to(merge_->rows.bytes_passed() + step_bytes, yield);
    });
}

void Compactor::before_commit(std::span<const statemachine::Row> rows, const YieldHook& yield) {
    merge_unless_corrupt([&] {
        keep_pace(yield);
        free_space_for(rows, yield);
    });
}

void Compactor::after_commit(std::uint64_t file_bytes) {
    if (merge_ == nullptr) return;
    ++merge_->commits;
    merge_->committed_bytes += file_bytes;
}

void Compactor::before_replace(std::span<const statemachine::Row> rows) {
    merge_unless_corrupt([&] {
        const bool may_help = plan_for(sizes()).is_worth_merging();
        free_space_in_place(may_help ? estimate_file_bytes(rows) : 0, [] {});
    });
}

// The member's memory may hold the last intact copy, so the process must survive to write it. Until
// there is space for that, only the files after the corrupt one are merged.
void Compactor::merge_unless_corrupt(const std::function<void()>& merge) {
    try {
        if (!needs_rewrite()) merge();
    } catch (const CorruptFile&) {
        cancel_merge();
        if (!chain_.unreadable_file()) throw;
    }
}

// Commits may leave no time for step(), so each one first does its share of the merge.
void Compactor::keep_pace(const YieldHook& yield) {
    if (blocks_snapshots_ && merge_ == nullptr && is_due_in_place()) step_in_place(yield);
    plan_merge();
    if (merge_ == nullptr) return;
    merge_up_to(plan_for({}).bytes_due(total_bytes(merge_->rows.files()), merge_->commits,
                                       merge_->committed_bytes),
                yield);
}

// An ordinary merge comes first, because an in-place merge blocks snapshots and needs holes.
void Compactor::free_space_for(std::span<const statemachine::Row> rows, const YieldHook& yield) {
    // Commits are far smaller than this, so on most volumes their rows need not be measured.
    constexpr std::uint64_t ample_bytes = 8ULL << 30U;
    const auto must_merge = [this](std::uint64_t bytes) {
        return plan_for(sizes()).must_merge_before(
            bytes, available_bytes() + folder_.reserve().pending_bytes());
    };
    // With enough space, this call only unblocks snapshots after a finished merge.
    if (!must_merge(ample_bytes)) return free_space_in_place(0, yield);
    const std::uint64_t commit_bytes = estimate_file_bytes(rows);
    // A running merge may cover only a few files or miss the latest commits, so a second may
    // follow.
    for (int merges = 0; merges < 2 && must_merge(commit_bytes); ++merges) {
        if (merge_ == nullptr) begin_merge(true, unlimited_bytes);
        if (merge_ != nullptr) merge_up_to(unlimited_bytes, yield);
    }
    free_space_in_place(commit_bytes, yield);
}

void Compactor::plan_merge() {
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    const std::uint64_t input_bytes_max = is_stopped_ ? 0 : plan.input_bytes_max();
    if (merge_ != nullptr && total_bytes(merge_->rows.files()) > input_bytes_max) cancel_merge();
    const bool is_due = plan.merges_all() || all.size() > MergePlan::files_max;
    if (merge_ == nullptr && is_due && Clock::now() >= no_merge_before_)
        begin_merge(plan.merges_all(), input_bytes_max);
}

void Compactor::begin_merge(bool is_full_merge_due, std::uint64_t input_bytes_max) {
    RowFiles files = chain_.files();
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    const std::uint64_t available = available_bytes();
    const std::size_t unreadable = chain_.files_through_unreadable();
    const bool all_fit = unreadable == 0 && available >= plan.bytes_to_merge_all() &&
                         total_bytes(files) <= input_bytes_max;
    const std::uint64_t fitting = std::min(available, input_bytes_max);
    const MergePlan newer =
        plan_for(std::span(all).subspan(std::max(unreadable, chain_.files_in_place())));
    std::size_t count = newer.newest_merged(fitting);
    if (is_full_merge_due)
        count = all_fit ? all.size() : std::max(count, newer.newest_fitting(fitting));
    // If the folder was deleted, a merge would only consume memory.
    if (count == 0 || folder_.is_removed()) {
        no_check_before_ = Clock::now() + std::chrono::seconds(1);
        return;
    }
    files.erase(files.begin(), files.end() - static_cast<std::ptrdiff_t>(count));
    const auto began = Clock::now();
    try {
        merge_ = std::make_unique<Merge>(folder_, seal_, files);
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
        postpone_merges(Clock::now() - began);
    }
}

void Compactor::merge_up_to(std::uint64_t bytes, const YieldHook& yield) {
    const auto began = merge_->began;
    try {
        MergedRows& rows = merge_->rows;
        const bool has_older_files = rows.files().front()->commits().first != 1;
        for (WorkMeter meter(yield); !rows.at_end(); rows.next()) {
            if (rows.bytes_passed() >= bytes) return;
            if (has_older_files || !rows.row().is_deleted) merge_->writer.add(rows.row());
            meter.count_row(rows.row().record.size());
        }
        auto file = merge_->writer.finish(rows.files().back()->metadata());
        if (file->is_removed()) {
            postpone_merges(Clock::now() - began);
        } else {
            chain_.add(std::move(file));
            if (!has_older_files) unblock_snapshots();
        }
        merge_.reset();
    } catch (const DiskError& error) {
        cancel_merge();
        if (!error.is_for_want_of_room()) throw;
        postpone_merges(Clock::now() - began);
    }
    chain_.sweep();
}

void Compactor::cancel_merge() {
    if (merge_ == nullptr) return;
    const std::uint64_t bytes = folder_.reserve().pending_bytes();
    merge_.reset();
    folder_.reserve().refill(bytes);
}

// This limits failing merges to a fifth of the time.
void Compactor::postpone_merges(Clock::duration spent) {
    no_merge_before_ = Clock::now() + std::chrono::seconds(1) + 4 * spent;
}

// ---- In-place merges ----------------------------------------------------------------------------

// A snapshot keeps the blocks that a step would free.
bool Compactor::may_step_in_place() const {
    return !has_snapshots() && !is_stopped_ && Clock::now() >= no_step_before_;
}

bool Compactor::is_due_in_place() const {
    if (!may_step_in_place()) return false;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return chain_.files_in_place() != 0 ||
           (plan.merges_all() && available_bytes() < plan.bytes_to_merge_all());
}

// This ignores snapshots, because the caller can have them aborted.
bool Compactor::can_free_in_place() {
    return !folder_.is_removed() && folder_.supports_holes() && !chain_.unreadable_file() &&
           chain_.can_free_merged_blocks();
}

bool Compactor::step_in_place(const YieldHook& yield) {
    // Each step writes the index of the whole part file, so a large state takes larger steps.
    const std::uint64_t usual_bytes = std::max(step_bytes, live_bytes_ / 256);
    std::uint64_t bytes = 0;
    bool has_stepped = false;
    insufficient_bytes_.reset();
    try {
        if (can_free_in_place()) {
            bytes = std::min(usual_bytes, available_bytes() / 2);
            has_stepped = merge_step_in_place(folder_, seal_, chain_, bytes, yield);
            chain_.sweep();
        }
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
        folder_.reserve().refill(bytes);
        insufficient_bytes_ = available_bytes();
        has_stepped = false;
    }
    if (!has_stepped) no_step_before_ = Clock::now() + std::chrono::seconds(1);
    if (!has_stepped || chain_.files_in_place() == 0) unblock_snapshots();
    return has_stepped;
}

// The member aborts blocked snapshots in its next turn. After a second, the write fails as if the
// disk were full, so that the member raises its alarm.
void Compactor::wait_for_snapshots() const {
    const auto until = Clock::now() + std::chrono::seconds(1);
    while (has_snapshots() && !is_stopped_) {
        if (Clock::now() >= until) throw DiskError{"write a row file", ENOSPC};
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

// While obsolete rows can still be freed, the next file must not take the space that steps need.
void Compactor::free_space_in_place(std::uint64_t file_bytes, const YieldHook& yield) {
    while (plan_for(sizes()).must_merge_in_place_before(file_bytes, available_bytes())) {
        cancel_merge();
        // If steps cannot help, a running backup matters more, because it may be the last copy.
        blocks_snapshots_ =
            !is_stopped_ && can_free_in_place() && available_bytes() > insufficient_bytes_;
        if (blocks_snapshots_) wait_for_snapshots();
        if (has_snapshots() || !step_in_place(yield)) break;
    }
    if (chain_.files_in_place() == 0) unblock_snapshots();
}

}  // namespace gavel::persistence
