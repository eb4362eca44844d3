#include "persistence/state/row_loading.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "persistence/state/parallel_jobs.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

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
        const bool is_key = row.table() == statemachine::Table::keys;
        const auto view = is_key ? proto::view_key_row(row.value) : std::nullopt;
        if (view && view->key == row.key()) {
            loaded.rows.add(*view);
            continue;
        }
        auto value = proto::decode_row(row.table(), row.value);
        if (!value) throw CorruptFile{rows.file().name()};
        loaded.rows.add({{row.table(), std::string(row.key())}, std::move(*value)});
    }
}

}  // namespace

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
