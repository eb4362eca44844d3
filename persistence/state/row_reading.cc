#include "persistence/state/row_reading.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/thread_name.h"
#include "persistence/failure.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

bool precedes(const RowCursor* one, const RowCursor* other) {
    const int order = one->row().name.compare(other->row().name);
    return order != 0 ? order < 0 : one > other;
}

class RowFileReader final : public StateReader {
public:
    RowFileReader(RowFiles files, std::shared_ptr<void> token)
        : files_(std::move(files)), token_(std::move(token)) {}

    const statemachine::Globals& globals() const override {
        return files_.back()->metadata().globals;
    }

    Result<Piece, StorageError> read(const statemachine::RowKey& after,
                                     std::size_t bytes) override {
        try {
            return read_piece(after, bytes);
        } catch (const DiskError& error) {
            return StorageError{explain("state", error)};
        } catch (const CorruptFile& corrupt) {
            return StorageError{corrupt.message()};
        }
    }

private:
    Piece read_piece(const statemachine::RowKey& after, std::size_t bytes) {
        // A failed read leaves the iterator at an unknown position, so it is kept only on success.
        auto rows = std::move(rows_);
        if (rows == nullptr || after != last_) {
            rows = std::make_unique<MergedRows>(files_, MergedRows::Deletions::skipped,
                                                StoredRow::name_of(after));
        }
        Piece piece;
        for (std::size_t held = 0; !rows->at_end() && held < bytes; rows->next()) {
            const StoredRow& row = rows->row();
            held += row.key().size() + row.value.size();
            piece.rows.push_back({{row.table(), std::string(row.key())}, std::string(row.value)});
        }
        piece.last = rows->at_end();
        last_ = piece.rows.empty() ? after : piece.rows.back().key;
        rows_ = std::move(rows);
        return piece;
    }

    RowFiles files_;
    std::shared_ptr<void> token_;
    std::unique_ptr<MergedRows> rows_;  // This is positioned after last_.
    statemachine::RowKey last_{};
};

constexpr std::uint64_t range_bytes_min = 2U << 20U;
// A range reads up to two extra blocks of each file. This keeps that overhead below a quarter of
// its size.
constexpr std::uint64_t range_per_overhead = 4;
// More threads would only wait for the single thread that fills the tables.
constexpr unsigned loading_threads_max = 4;

struct NameRange {
    std::string_view after{};
    std::optional<std::string_view> through{};  // The last range has no upper bound.
};

struct LoadedRange {
    statemachine::PreparedRows rows;
    SizeEstimator estimator;
};

// Splits the rows into ranges of similar size. The bounds point into the files' indexes.
std::vector<NameRange> split_into_ranges(const RowFiles& files) {
    std::vector<const RowFile::Block*> blocks;
    std::uint64_t overhead_bytes = 0;
    for (const auto& file : files) {
        std::uint64_t largest = 0;
        for (const RowFile::Block& block : file->blocks()) {
            blocks.push_back(&block);
            largest = std::max(largest, block.bytes);
        }
        overhead_bytes += 2 * largest;
    }
    const auto range_bytes = std::max(range_bytes_min, range_per_overhead * overhead_bytes);
    std::ranges::stable_sort(blocks, {}, &RowFile::Block::first_name);
    std::vector<NameRange> name_ranges(1);
    std::uint64_t bytes = 0;
    for (const RowFile::Block* block : blocks) {
        if (bytes >= range_bytes) {
            name_ranges.back().through = block->first_name;
            name_ranges.push_back({.after = block->first_name});
            bytes = 0;
        }
        bytes += block->bytes;
    }
    return name_ranges;
}

void load_range(const RowFiles& files, const NameRange& range, LoadedRange& loaded) {
    // Skipping deletions inside the iterator could run far beyond the range.
    for (MergedRows rows(files, MergedRows::Deletions::shown, range.after); !rows.at_end();
         rows.next()) {
        const StoredRow& row = rows.row();
        if (range.through && row.name > *range.through) return;
        if (row.is_deleted) continue;
        loaded.estimator.record_new(row);
        if (!prepare_row(loaded.rows, row.table(), row.key(), row.value))
            throw CorruptFile{rows.file().name()};
    }
}

}  // namespace

bool prepare_row(statemachine::PreparedRows& rows, statemachine::Table table, std::string_view key,
                 std::string_view value) {
    const bool is_key = table == statemachine::Table::keys;
    const auto view = is_key ? proto::view_key_row(value) : std::nullopt;
    if (view && view->key == key) {
        rows.add(*view);
        return true;
    }
    auto decoded = proto::decode_row(table, value);
    if (!decoded) return false;
    rows.add({{table, std::string(key)}, std::move(*decoded)});
    return true;
}

std::uint64_t total_bytes(const RowFiles& files) {
    std::uint64_t bytes = 0;
    for (const auto& file : files) bytes += file->bytes();
    return bytes;
}

MergedRows::MergedRows(RowFiles files, Deletions deletions, std::string_view after)
    : files_(std::move(files)), deletions_(deletions) {
    cursors_.reserve(files_.size());
    for (const auto& file : files_) {
        RowCursor& cursor = cursors_.emplace_back(*file, after);
        if (!cursor.at_end()) order_.push_back(&cursor);
    }
    std::ranges::sort(order_, precedes);
    skip_deletions();
}

void MergedRows::next() {
    skip_name();
    skip_deletions();
}

void MergedRows::skip_deletions() {
    while (deletions_ == Deletions::skipped && !at_end() && row().is_deleted) skip_name();
}

// The current row advances last, because the name being compared points into its block.
void MergedRows::skip_name() {
    while (order_.size() > 1 && order_[1]->row().name == row().name) advance(1);
    advance(0);
}

// There are few files, and consecutive rows usually come from the same one, so a heap would need
// more comparisons.
void MergedRows::advance(std::size_t place) {
    RowCursor* cursor = order_[place];
    bytes_passed_ += cursor->row().record.size();
    cursor->next();
    if (cursor->at_end()) {
        order_.erase(order_.begin() + static_cast<std::ptrdiff_t>(place));
        return;
    }
    for (; place + 1 < order_.size() && precedes(order_[place + 1], cursor); ++place)
        order_[place] = order_[place + 1];
    order_[place] = cursor;
}

std::unique_ptr<StateReader> make_row_file_reader(RowFiles files, std::shared_ptr<void> token) {
    return std::make_unique<RowFileReader>(std::move(files), std::move(token));
}

void run_in_parallel(const ParallelJobs& work) {
    std::vector<std::packaged_task<void()>> tasks;
    std::vector<std::future<void>> prepared;
    prepared.reserve(work.jobs);
    for (std::size_t job = 0; job < work.jobs; ++job)
        prepared.push_back(tasks.emplace_back([&work, job] { work.prepare(job); }).get_future());

    std::atomic<std::size_t> next = 0;
    const auto prepare_one = [&] {
        const std::size_t job = next++;
        if (job < work.jobs) tasks[job]();
        return job < work.jobs;
    };
    std::vector<std::jthread> helpers;
    while (helpers.size() + 1 < std::min(work.threads, work.jobs)) {
        helpers.emplace_back([&prepare_one] {
            set_thread_name("gaveld-load");
            while (prepare_one()) {
            }
        });
    }
    try {
        for (std::size_t job = 0; job < work.jobs; ++job) {
            while (prepared[job].wait_for(std::chrono::seconds(0)) != std::future_status::ready &&
                   prepare_one()) {
            }
            prepared[job].get();
            work.finish(job);
        }
    } catch (...) {
        next = work.jobs;
        throw;
    }
}

void load_rows(const RowFiles& files, SizeEstimator& estimator, const RowBatchSink& take) {
    const std::vector<NameRange> name_ranges = split_into_ranges(files);
    std::vector<std::optional<LoadedRange>> loaded(name_ranges.size());
    const SizeEstimator blank = estimator.blank();
    run_in_parallel({.jobs = name_ranges.size(),
                     .threads = std::min(std::thread::hardware_concurrency(), loading_threads_max),
                     .prepare =
                         [&](std::size_t job) {
                             // Adjacent elements of the vector would share cache lines.
                             LoadedRange one{{}, blank};
                             load_range(files, name_ranges[job], one);
                             loaded[job] = std::move(one);
                         },
                     .finish =
                         [&](std::size_t job) {
                             LoadedRange one = *std::exchange(loaded[job], std::nullopt);
                             estimator.add(one.estimator);
                             take(std::move(one.rows));
                         }});
}

}  // namespace gavel::persistence
