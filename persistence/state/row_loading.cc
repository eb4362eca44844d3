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

constexpr std::uint64_t stretch_bytes_min = 2U << 20U;
// A range reads up to two extra blocks of each file. This keeps that overhead below a quarter of
// its size.
constexpr std::uint64_t stretch_per_bytes_in_vain = 4;
// More threads would only wait for the single thread that fills the tables.
constexpr unsigned loading_threads_max = 4;

struct Stretch {
    std::string_view after{};
    std::optional<std::string_view> through{};  // The last range has no upper bound.
};

struct LoadedStretch {
    statemachine::ReadyRows rows;
    RowCensus census;
};

// Splits the rows into ranges of similar size. The bounds point into the files' indexes.
std::vector<Stretch> stretches_of(const RowFiles& files) {
    std::vector<const RowFile::Block*> blocks;
    std::uint64_t bytes_in_vain = 0;
    for (const auto& file : files) {
        std::uint64_t largest = 0;
        for (const RowFile::Block& block : file->blocks()) {
            blocks.push_back(&block);
            largest = std::max(largest, block.bytes);
        }
        bytes_in_vain += 2 * largest;
    }
    const auto stretch_bytes =
        std::max(stretch_bytes_min, stretch_per_bytes_in_vain * bytes_in_vain);
    std::ranges::stable_sort(blocks, {}, &RowFile::Block::first_name);
    std::vector<Stretch> stretches(1);
    std::uint64_t bytes = 0;
    for (const RowFile::Block* block : blocks) {
        if (bytes >= stretch_bytes) {
            stretches.back().through = block->first_name;
            stretches.push_back({.after = block->first_name});
            bytes = 0;
        }
        bytes += block->bytes;
    }
    return stretches;
}

void load_stretch(const RowFiles& files, const Stretch& stretch, LoadedStretch& loaded) {
    // Skipping deletions inside the iterator could run far beyond the range.
    for (MergedRows rows(files, MergedRows::Gone::shown, stretch.after); !rows.has_ended();
         rows.next()) {
        const StoredRow& row = rows.row();
        if (stretch.through && row.name > *stretch.through) return;
        if (row.is_gone) continue;
        loaded.census.note_first(row);
        const bool is_key = row.table() == statemachine::Table::keys;
        const auto view = is_key ? proto::view_key_row(row.value) : std::nullopt;
        if (view && view->key == row.key()) {
            loaded.rows.add(*view);
            continue;
        }
        auto value = proto::decode_row(row.table(), row.value);
        if (!value) throw DamagedFile{rows.file().name()};
        loaded.rows.add({{row.table(), std::string(row.key())}, std::move(*value)});
    }
}

}  // namespace

void load_rows(const RowFiles& files, RowCensus& census, const TakeReady& take) {
    const std::vector<Stretch> stretches = stretches_of(files);
    std::vector<std::optional<LoadedStretch>> loaded(stretches.size());
    const RowCensus blank = census.blank();
    share_work({.jobs = stretches.size(),
                .threads = std::min(std::thread::hardware_concurrency(), loading_threads_max),
                .prepare =
                    [&](std::size_t job) {
                        // Adjacent elements of the vector would share cache lines.
                        LoadedStretch one{{}, blank};
                        load_stretch(files, stretches[job], one);
                        loaded[job] = std::move(one);
                    },
                .finish =
                    [&](std::size_t job) {
                        LoadedStretch one = *std::exchange(loaded[job], std::nullopt);
                        census.add(one.census);
                        take(std::move(one.rows));
                    }});
}

}  // namespace gavel::persistence
