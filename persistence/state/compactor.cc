#include "persistence/state/compactor.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>
#include <variant>

#include "persistence/failure.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

constexpr std::uint64_t negligible_bytes = 1U << 20U;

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

// A merge writes a second copy of the state. Half of the remaining space is left for concurrent
// commits. A busy cluster has up to 160 MiB of history, which a merge copies just before it is
// evicted, so states of that size merge less often.
std::uint64_t MergePlan::stale_bytes_max() const {
    constexpr std::uint64_t small_bytes = 32U << 20U;
    constexpr std::uint64_t history_bytes = 160U << 20U;
    const std::uint64_t spare = limit_bytes - std::min(limit_bytes, 2 * live_bytes);
    const std::uint64_t extra = std::clamp(live_bytes, small_bytes, history_bytes) - small_bytes;
    return std::max(std::clamp(spare / 2, live_bytes / 8, live_bytes + 2 * extra),
                    negligible_bytes);
}

std::uint64_t MergePlan::stale_bytes() const {
    const auto all = std::accumulate(file_bytes.begin(), file_bytes.end(), std::uint64_t{0});
    return file_bytes.size() > 1 ? all - std::min(all, live_bytes) : 0;
}

bool MergePlan::is_worth_merging() const {
    return stale_bytes() > std::max(negligible_bytes, live_bytes / 64);
}

// The commit needs its size twice: for its own file, and in the merge that follows.
bool MergePlan::must_merge_before(std::uint64_t commit_bytes, std::uint64_t free_bytes) const {
    return is_worth_merging() &&
           free_bytes < bytes_to_merge_all() + live_bytes / 16 + 2 * commit_bytes;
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
    const RowFiles files = chain_.files();
    return {.file_bytes = sizes,
            .live_bytes = live_bytes_,
            .limit_bytes = limit_bytes_,
            .has_snapshots = has_snapshots(),
            .has_erased_values = !files.empty() && files.front()->metadata().globals.revision() <
                                                       files.back()->metadata().globals.erased_at};
}

bool Compactor::needs_rewrite(std::uint64_t unwritten_bytes) const {
    return chain_.unreadable_file() && !folder_.is_removed() &&
           folder_.reserve().available_with_pending() >=
               plan_for({}).bytes_to_merge_all() + unwritten_bytes;
}

bool Compactor::has_work() const {
    if (needs_rewrite()) return false;
    if (merge_ != nullptr || chain_.needs_sweeping()) return true;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return Clock::now() >= std::max(no_merge_before_, no_check_before_) &&
           (plan.merges_all() || all.size() > MergePlan::files_max);
}

void Compactor::step(const YieldHook& yield) {
    merge_unless_corrupt([&] {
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

bool Compactor::would_prevent_merging(std::uint64_t file_bytes, std::uint64_t live_bytes) const {
    auto all = sizes();
    all.push_back(file_bytes);
    const MergePlan after{.file_bytes = all, .live_bytes = live_bytes};
    if (!after.is_worth_merging() || chain_.unreadable_file() || folder_.is_removed()) return false;
    const std::uint64_t without_commit = available_bytes() + folder_.reserve().pending_bytes();
    const std::uint64_t needed = after.bytes_to_merge_all();
    return needed <= without_commit && needed + file_bytes > without_commit;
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
    plan_merge();
    if (merge_ == nullptr) return;
    merge_up_to(plan_for({}).bytes_due(total_bytes(merge_->rows.files()), merge_->commits,
                                       merge_->committed_bytes),
                yield);
}

void Compactor::free_space_for(std::span<const statemachine::Row> rows, const YieldHook& yield) {
    // Commits are far smaller than this, so on most volumes their rows need not be measured.
    constexpr std::uint64_t ample_bytes = 8ULL << 30U;
    const auto must_merge = [this](std::uint64_t bytes) {
        const auto all = sizes();
        MergePlan plan = plan_for(all);
        // A running merge still copies the rows that later commits have deleted.
        if (merge_ != nullptr) plan.live_bytes = std::max(plan.live_bytes, merge_->live_bytes);
        return plan.must_merge_before(bytes, available_bytes() + folder_.reserve().pending_bytes());
    };
    if (!must_merge(ample_bytes)) return;
    const std::uint64_t commit_bytes = estimate_file_bytes(rows);
    // A running merge may cover only a few files or miss the latest commits, so a second may
    // follow.
    for (int merges = 0; merges < 2 && must_merge(commit_bytes); ++merges) {
        if (merge_ == nullptr) begin_merge(true, unlimited_bytes);
        if (merge_ != nullptr) merge_up_to(unlimited_bytes, yield);
    }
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
        merge_->live_bytes = plan.live_bytes;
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
    merge_.reset();
    folder_.reserve().refill();
}

// This limits failing merges to a fifth of the time.
void Compactor::postpone_merges(Clock::duration spent) {
    no_merge_before_ = Clock::now() + std::chrono::seconds(1) + 4 * spent;
}

}  // namespace gavel::persistence
