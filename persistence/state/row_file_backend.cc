#include "persistence/state/row_file_backend.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <string>
#include <utility>
#include <variant>

#include "persistence/failure.h"
#include "persistence/state/row_loading.h"
#include "persistence/state/row_prefetch.h"
#include "persistence/state/row_file_reader.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

constexpr std::uint64_t to_its_end = std::numeric_limits<std::uint64_t>::max();

std::uint64_t bytes_of_all(const RowFiles& files) {
    return std::accumulate(files.begin(), files.end(), std::uint64_t{0},
                           [](std::uint64_t sum, const auto& file) { return sum + file->bytes(); });
}

// About.
std::uint64_t bytes_to_write(std::span<const statemachine::Row> rows) {
    std::uint64_t bytes = 0;
    for (const auto& [key, value] : rows) {
        bytes += number_bytes + key.key.size();
        if (!std::holds_alternative<std::monostate>(value)) bytes += proto::encode(value).size();
    }
    return bytes;
}

bool has_sound_blocks(const RowFile& file) {
    try {
        std::vector<char> room;
        for (const RowFile::Block& block : file.blocks()) file.read(block, room);
        return true;
    } catch (const DamagedFile&) {
        return false;
    }
}

}  // namespace

StateFiles::Merge::Merge(RowFolder& folder, const Seal& seal, const RowFiles& files)
    : rows(files, MergedRows::Gone::shown),
      draft(folder, seal, {files.front()->commits().first, files.back()->commits().last}) {}

StateFiles::StateFiles(const std::filesystem::path& place, const Identity& owner,
                       std::uint64_t room_bytes)
    : folder_(place),
      seal_(owner_of(owner) + packed(owner.incarnation), "rows"),
      chain_(place, folder_, seal_),
      census_(owner.incarnation),
      room_bytes_(room_bytes),
      live_bytes_(bytes_of_all(chain_.files())) {}

void StateFiles::load(const TakeReady& take) {
    census_.clear();
    is_counted_ = false;
    load_rows(chain_.files(), census_, take);
    note_counted();
}

void StateFiles::count_rows() {
    if (is_counted_) return;
    census_.clear();
    for (MergedRows rows(chain_.files(), MergedRows::Gone::skipped); !rows.has_ended(); rows.next())
        census_.note_first(rows.row());
    note_counted();
}

// The globals and the end of the file take some room, too.
void StateFiles::note_counted() {
    is_counted_ = true;
    live_bytes_ = census_.bytes() + RowCensus::unit_bytes;
}

// A draft that is finished meanwhile counts twice rather than not at all.
std::uint64_t StateFiles::file_bytes() const {
    const std::uint64_t draft_bytes = folder_.draft_bytes();
    return draft_bytes + chain_.bytes();
}

std::unique_ptr<StateReader> StateFiles::snapshot() const {
    RowFiles files = chain_.files();
    return files.empty() ? nullptr : reader_of(std::move(files), of_snapshots_);
}

bool StateFiles::go_back(statemachine::Revision log_oldest, statemachine::Revision log_last,
                         RowChain::Cut cut) {
    std::size_t count = 0;
    {
        const RowFiles files = chain_.files();
        while (count < files.size() && has_sound_blocks(*files[count])) ++count;
        if (count < std::max<std::size_t>(1, chain_.files_in_place())) return false;
        if (count == files.size() && !chain_.damage()) return false;
        if (files[count - 1]->ending().globals.applied + 1 < log_oldest ||
            files.back()->ending().globals.applied > log_last ||
            chain_.applied_beyond_damage(seal_) > log_last) {
            return false;
        }
    }
    chain_.cut_back(count, cut);
    return true;
}

// ---- Commits ------------------------------------------------------------------------------------

void StateFiles::commit(std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals, const Between& between) try {
    chain_.sweep();
    count_rows();
    merge_unless_damaged([&] {
        keep_pace(between);
        make_room_for(rows, between);
    });
    const RowFiles files = chain_.files();
    const std::uint64_t number = files.empty() ? 1 : files.back()->commits().last + 1;
    const FileEnding ending{globals, files.empty() ? 0 : files.back()->ending().replaced};
    write({number, number}, rows, ending, between);
    if (merge_ == nullptr) return;
    ++merge_->commits_beside;
    merge_->bytes_beside += chain_.files().back()->bytes();
} catch (const DiskError&) {
    bars_snapshots_ = false;  // No merge ends while the writer waits, so the bar would stay.
    throw;
}

void StateFiles::replace(std::span<const statemachine::Row> rows,
                         const statemachine::Globals& globals) try {
    drop_merge();
    chain_.sweep();
    merge_unless_damaged([&] {
        make_room_in_place(plan_for(sizes()).is_worth_a_merge() ? bytes_to_write(rows) : 0, [] {});
    });
    write_whole(rows, {globals, globals.applied}, [] {});
} catch (const DiskError&) {
    bars_snapshots_ = false;
    throw;
}

bool StateFiles::wants_all_rows(std::uint64_t unwritten_bytes) const {
    return chain_.unreadable_file() && !folder_.is_removed() &&
           folder_.room_with_drafts() >= plan_for({}).bytes_to_merge_all() + unwritten_bytes;
}

// The reserve must hold the file, for another program may fill the volume meanwhile.
bool StateFiles::prefers_all_rows(std::uint64_t changed_rows, std::uint64_t unwritten_bytes) const {
    if (!is_counted_ || stops_merging_ || chain_.is_empty() || chain_.files_in_place() != 0)
        return false;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return plan.prefers_all_rows(std::max(census_.rows(), changed_rows), unwritten_bytes) &&
           folder_.reserved_bytes() >= plan.bytes_to_merge_all() + unwritten_bytes;
}

void StateFiles::write_anew(std::span<const statemachine::Row> rows,
                            const statemachine::Globals& globals, const Between& between) try {
    drop_merge();
    chain_.sweep();
    const statemachine::Revision replaced = chain_.files().back()->ending().replaced;
    write_whole(rows, {globals, replaced}, between);
} catch (const DiskError&) {
    bars_snapshots_ = false;
    throw;
}

void StateFiles::write_whole(std::span<const statemachine::Row> rows, FileEnding ending,
                             const Between& between) {
    census_.clear();
    const std::uint64_t last = chain_.files().empty() ? 0 : chain_.files().back()->commits().last;
    write({1, last + 1}, rows, std::move(ending), between);
    bars_snapshots_ = false;
    chain_.sweep();
}

void StateFiles::write(Commits commits, std::span<const statemachine::Row> rows, FileEnding ending,
                       const Between& between) {
    RowDraft draft(folder_, seal_, commits);
    WorkMeter meter(between);
    for (std::size_t at = 0; at < rows.size(); ++at) {
        prefetch_rows(rows.subspan(at));
        const auto& [key, value] = rows[at];
        const bool is_gone = std::holds_alternative<std::monostate>(value);
        const StoredRow stored =
            is_gone ? draft.add(key, std::nullopt) : draft.add(key, proto::encode(value));
        census_.note(stored);
        meter.count_row(stored.record.size());
    }
    chain_.add(draft.finish(std::move(ending)));
    note_counted();
}

std::optional<StorageError> StateFiles::take_over(StateReader& state,
                                                  statemachine::Revision replaced,
                                                  const std::stop_token& stop,
                                                  const Between& between) {
    chain_.sweep();
    census_.clear();
    is_counted_ = false;
    RowDraft draft(folder_, seal_, {1, 1});
    for (statemachine::RowKey after; !stop.stop_requested(); between()) {
        const auto piece = state.read(after, proto::snapshot_chunk_bytes);
        if (!piece) return piece.error();
        for (const auto& row : piece->rows) census_.note_first(draft.add(row.key, row.value));
        if (!piece->last) {
            after = piece->rows.back().key;
            continue;
        }
        auto file = draft.finish({state.globals(), replaced});
        if (file->is_removed()) break;
        note_counted();
        chain_.add(std::move(file));
        break;
    }
    return std::nullopt;
}

// ---- Merges -------------------------------------------------------------------------------------

std::vector<std::uint64_t> StateFiles::sizes() const {
    std::vector<std::uint64_t> sizes;
    for (const auto& file : chain_.files()) sizes.push_back(file->bytes());
    return sizes;
}

MergePlan StateFiles::plan_for(std::span<const std::uint64_t> sizes) const {
    return {.file_bytes = sizes,
            .live_bytes = live_bytes_,
            .room_bytes = room_bytes_,
            .has_snapshots = has_snapshots()};
}

// The member's memory may hold the last sound copy, so the process must live to write that. Until
// there is room for it, only the files behind the damage are merged.
void StateFiles::merge_unless_damaged(const std::function<void()>& merge) {
    try {
        if (!wants_all_rows()) merge();
    } catch (const DamagedFile&) {
        drop_merge();
        if (!chain_.unreadable_file()) throw;
    }
}

bool StateFiles::wants_tidying() const {
    if (wants_all_rows()) return false;
    if (merge_ != nullptr || chain_.needs_sweeping()) return true;
    if (chain_.files_in_place() != 0 && may_merge_in_place() && Clock::now() >= no_step_before_)
        return true;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return Clock::now() >= std::max(no_merge_before_, no_look_before_) &&
           (plan.merges_all() || all.size() > MergePlan::files_max);
}

void StateFiles::tidy(const Between& between) {
    chain_.sweep();
    count_rows();
    merge_unless_damaged([&] {
        if (merge_ == nullptr && is_due_in_place() && merge_in_place(between)) return;
        plan_merge();
        if (merge_ != nullptr) merge_up_to(merge_->rows.bytes_passed() + merge_step_bytes, between);
    });
}

// Where commits leave no time for tidy(), each does its share first.
void StateFiles::keep_pace(const Between& between) {
    if (bars_snapshots_ && merge_ == nullptr && is_due_in_place()) merge_in_place(between);
    plan_merge();
    if (merge_ == nullptr) return;
    merge_up_to(plan_for({}).bytes_due(bytes_of_all(merge_->rows.files()), merge_->commits_beside,
                                       merge_->bytes_beside),
                between);
}

// An ordinary merge comes first, for one in place bars snapshots and is not possible everywhere.
void StateFiles::make_room_for(std::span<const statemachine::Row> rows, const Between& between) {
    // Commits stay far below this, so on most volumes their rows need not be measured.
    constexpr std::uint64_t ample_bytes = 8ULL << 30U;
    const auto is_pressing = [this](std::uint64_t commit_bytes) {
        return plan_for(sizes()).must_merge_before(commit_bytes,
                                                   folder_.room() + folder_.draft_bytes());
    };
    // Without a need it only lifts a bar that has outlasted its merge.
    if (!is_pressing(ample_bytes)) return make_room_in_place(0, between);
    const std::uint64_t commit_bytes = bytes_to_write(rows);
    // One that is under way may be of few files, or lack the latest commits.
    for (int merges = 0; merges < 2 && is_pressing(commit_bytes); ++merges) {
        if (merge_ == nullptr) begin_merge(true, to_its_end);
        if (merge_ != nullptr) merge_up_to(to_its_end, between);
    }
    make_room_in_place(commit_bytes, between);
}

void StateFiles::plan_merge() {
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    const std::uint64_t input_bytes_max = stops_merging_ ? 0 : plan.bytes_beside_snapshots();
    if (merge_ != nullptr && bytes_of_all(merge_->rows.files()) > input_bytes_max) drop_merge();
    const bool is_due = plan.merges_all() || all.size() > MergePlan::files_max;
    if (merge_ == nullptr && is_due && Clock::now() >= no_merge_before_)
        begin_merge(plan.merges_all(), input_bytes_max);
}

void StateFiles::begin_merge(bool all_are_due, std::uint64_t input_bytes_max) {
    RowFiles files = chain_.files();
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    const std::uint64_t room = folder_.room();
    const std::size_t unreadable = chain_.files_through_unreadable();
    const bool all_fit = unreadable == 0 && room >= plan.bytes_to_merge_all() &&
                         bytes_of_all(files) <= input_bytes_max;
    const std::uint64_t fitting = std::min(room, input_bytes_max);
    const MergePlan of_newer =
        plan_for(std::span(all).subspan(std::max(unreadable, chain_.files_in_place())));
    std::size_t count = of_newer.newest_merged(fitting);
    if (all_are_due)
        count = all_fit ? all.size() : std::max(count, of_newer.newest_fitting(fitting));
    // Without a folder a merge would only take memory.
    if (count == 0 || folder_.is_removed()) {
        no_look_before_ = Clock::now() + std::chrono::seconds(1);
        return;
    }
    files.erase(files.begin(), files.end() - static_cast<std::ptrdiff_t>(count));
    const auto began = Clock::now();
    try {
        merge_ = std::make_unique<Merge>(folder_, seal_, files);
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
        put_merges_off(Clock::now() - began);
    }
}

void StateFiles::merge_up_to(std::uint64_t bytes, const Between& between) {
    const auto began = merge_->began;
    try {
        MergedRows& rows = merge_->rows;
        const bool has_older_files = rows.files().front()->commits().first != 1;
        for (WorkMeter meter(between); !rows.has_ended(); rows.next()) {
            if (rows.bytes_passed() >= bytes) return;
            if (has_older_files || !rows.row().is_gone) merge_->draft.add(rows.row());
            meter.count_row(rows.row().record.size());
        }
        auto file = merge_->draft.finish(rows.files().back()->ending());
        if (file->is_removed()) {
            put_merges_off(Clock::now() - began);
        } else {
            chain_.add(std::move(file));
            if (!has_older_files) bars_snapshots_ = false;
        }
        merge_.reset();
    } catch (const DiskError& error) {
        drop_merge();
        if (!error.is_for_want_of_room()) throw;
        put_merges_off(Clock::now() - began);
    }
    chain_.sweep();
}

void StateFiles::drop_merge() {
    if (merge_ == nullptr) return;
    const std::uint64_t bytes = folder_.draft_bytes();
    merge_.reset();
    folder_.refill_reserve(bytes);
}

// Merges that are tried in vain take a fifth of the time at most.
void StateFiles::put_merges_off(Clock::duration spent) {
    no_merge_before_ = Clock::now() + std::chrono::seconds(1) + 4 * spent;
}

}  // namespace gavel::persistence
