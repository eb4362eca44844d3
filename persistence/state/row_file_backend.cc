#include "persistence/state/row_file_backend.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "persistence/failure.h"
#include "persistence/state/row_file_reader.h"
#include "persistence/state/row_loading.h"
#include "persistence/state/row_prefetch.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

bool has_intact_blocks(const RowFile& file) {
    try {
        std::vector<char> buffer;
        for (const RowFile::Block& block : file.blocks()) file.read(block, buffer);
        return true;
    } catch (const CorruptFile&) {
        return false;
    }
}

}  // namespace

void write_or_terminate(const std::function<void()>& write) {
    try {
        write();
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    } catch (const CorruptFile& corrupt) {
        end_process("gaveld: " + corrupt.message() +
                    ". Restart the member; it will fall back to older state files if possible.\n");
    }
}

RowFileBackend::RowFileBackend(StateEnvironment& environment)
    : environment_(environment),
      folder_(environment.path()),
      seal_(owner_of(environment.owner()) + packed(environment.owner().incarnation), "rows"),
      chain_(environment.path(), folder_, seal_),
      estimator_(environment.owner().incarnation),
      live_bytes_(total_bytes(chain_.files())),
      compactor_(folder_, seal_, chain_, live_bytes_, environment.map_bytes()) {}

// ---- Writing ------------------------------------------------------------------------------------

void RowFileBackend::commit(std::span<const statemachine::Row> rows,
                            const statemachine::Globals& globals, const YieldHook& yield) {
    environment_.mark(globals.level, folder_.is_removed());
    retry_write(no_timeout, [&] {
        chain_.sweep();
        ensure_estimate();
        compactor_.before_commit(rows, yield);
        const std::uint64_t number = last_commit() + 1;
        write_file({number, number}, rows, {globals, replaced()}, yield);
        compactor_.after_commit(chain_.files().back()->bytes());
    });
}

bool RowFileBackend::replace_within(std::chrono::steady_clock::duration timeout,
                                    std::span<const statemachine::Row> rows,
                                    const statemachine::Globals& globals) {
    environment_.mark(globals.level, folder_.is_removed());
    const auto replace = [&] {
        compactor_.cancel_merge();
        chain_.sweep();
        compactor_.before_replace(rows);
        write_whole_state(rows, {globals, globals.applied}, [] {});
    };
    // A corrupt state could not be loaded again, so it is replaced however long that takes.
    return retry_write(timeout, replace) ||
           (chain_.unreadable_file() && retry_write(no_timeout, replace));
}

void RowFileBackend::rewrite(std::span<const statemachine::Row> rows,
                             const statemachine::Globals& globals, const YieldHook& yield) {
    environment_.mark(globals.level, folder_.is_removed());
    retry_write(no_timeout, [&] {
        compactor_.cancel_merge();
        chain_.sweep();
        write_whole_state(rows, {globals, replaced()}, yield);
    });
}

bool RowFileBackend::prefers_rewrite(std::uint64_t changed_rows,
                                     std::uint64_t unwritten_bytes) const {
    return has_estimate_ &&
           compactor_.prefers_rewrite(std::max(estimator_.rows(), changed_rows), unwritten_bytes);
}

// Returns false if the disk is still full after `timeout`.
bool RowFileBackend::retry_write(std::chrono::steady_clock::duration timeout,
                                 const std::function<void()>& write) {
    const auto attempt = [&] {
        try {
            write();
        } catch (const DiskError&) {
            // No merge can finish while the writer waits, so snapshots would stay blocked.
            compactor_.unblock_snapshots();
            throw;
        }
    };
    bool is_written = false;
    write_or_terminate([&] { is_written = environment_.retry().run_within(timeout, attempt); });
    return is_written;
}

std::uint64_t RowFileBackend::last_commit() const {
    const RowFiles files = chain_.files();
    return files.empty() ? 0 : files.back()->commits().last;
}

void RowFileBackend::write_whole_state(std::span<const statemachine::Row> rows,
                                       FileMetadata metadata, const YieldHook& yield) {
    estimator_.clear();
    write_file({1, last_commit() + 1}, rows, std::move(metadata), yield);
    compactor_.unblock_snapshots();
    chain_.sweep();
}

void RowFileBackend::write_file(Commits commits, std::span<const statemachine::Row> rows,
                                FileMetadata metadata, const YieldHook& yield) {
    RowFileWriter writer(folder_, seal_, commits);
    WorkMeter meter(yield);
    for (std::size_t at = 0; at < rows.size(); ++at) {
        prefetch_rows(rows.subspan(at));
        const auto& [key, value] = rows[at];
        const bool is_deleted = std::holds_alternative<std::monostate>(value);
        const StoredRow stored =
            is_deleted ? writer.add(key, std::nullopt) : writer.add(key, proto::encode(value));
        estimator_.record(stored);
        meter.count_row(stored.record.size());
    }
    chain_.add(writer.finish(std::move(metadata)));
    publish_estimate();
}

std::optional<StorageError> RowFileBackend::import_state(StateReader& state,
                                                         statemachine::Revision replaced,
                                                         const std::stop_token& stop,
                                                         const YieldHook& yield) {
    chain_.sweep();
    estimator_.clear();
    has_estimate_ = false;
    RowFileWriter writer(folder_, seal_, {1, 1});
    for (statemachine::RowKey after; !stop.stop_requested(); yield()) {
        const auto piece = state.read(after, proto::snapshot_chunk_bytes);
        if (!piece) return piece.error();
        for (const auto& row : piece->rows) estimator_.record_new(writer.add(row.key, row.value));
        if (!piece->last) {
            after = piece->rows.back().key;
            continue;
        }
        auto file = writer.finish({state.globals(), replaced});
        if (file->is_removed()) break;
        publish_estimate();
        chain_.add(std::move(file));
        break;
    }
    return std::nullopt;
}

void RowFileBackend::compact(const YieldHook& yield) {
    chain_.sweep();
    ensure_estimate();
    compactor_.step(yield);
}

bool RowFileBackend::roll_back(statemachine::Revision log_oldest,
                               statemachine::Revision log_last) try {
    std::size_t count = 0;
    {
        const RowFiles files = chain_.files();
        while (count < files.size() && has_intact_blocks(*files[count])) ++count;
        if (count < std::max<std::size_t>(1, chain_.files_in_place())) return false;
        if (count == files.size() && !chain_.corruption()) return false;
        if (files[count - 1]->metadata().globals.applied + 1 < log_oldest ||
            files.back()->metadata().globals.applied > log_last ||
            chain_.applied_beyond_corruption(seal_) > log_last) {
            return false;
        }
    }
    using Rollback = RowChain::Rollback;
    chain_.roll_back(count, environment_.is_read_only() ? Rollback::in_memory : Rollback::on_disk);
    return true;
} catch (const DiskError&) {
    return false;
}

// ---- Reading ------------------------------------------------------------------------------------

Result<std::optional<statemachine::Globals>, StorageError> RowFileBackend::load(
    const RowBatchSink& take) {
    if (const auto& corruption = chain_.corruption()) return with_remedy(*corruption);
    if (chain_.is_empty()) return std::optional<statemachine::Globals>();
    estimator_.clear();
    has_estimate_ = false;
    try {
        load_rows(chain_.files(), estimator_, take);
    } catch (const DiskError& error) {
        return StorageError{explain(StateEnvironment::name, error)};
    } catch (const CorruptFile& corrupt) {
        return with_remedy(corrupt.message());
    }
    publish_estimate();
    return std::optional(chain_.files().back()->metadata().globals);
}

Result<std::unique_ptr<StateReader>, StorageError> RowFileBackend::snapshot() const {
    if (const auto& corruption = chain_.corruption()) return with_remedy(*corruption);
    RowFiles files = chain_.files();
    if (files.empty()) return std::unique_ptr<StateReader>();
    return make_row_file_reader(std::move(files), compactor_.snapshot_token());
}

statemachine::Revision RowFileBackend::replaced() const {
    const RowFiles files = chain_.files();
    return files.empty() ? 0 : files.back()->metadata().replaced;
}

// A directory that is opened read-only may be the last copy, so it must not be emptied.
StorageError RowFileBackend::with_remedy(const std::string& corruption) const {
    if (environment_.is_read_only()) return {corruption};
    return {corruption + "; remove this member and rejoin it with an empty data directory"};
}

// ---- Disk space ---------------------------------------------------------------------------------

void RowFileBackend::ensure_estimate() {
    if (has_estimate_) return;
    estimator_.clear();
    for (MergedRows rows(chain_.files(), MergedRows::Deletions::skipped); !rows.at_end();
         rows.next())
        estimator_.record_new(rows.row());
    publish_estimate();
}

// The extra unit accounts for the globals and the footer.
void RowFileBackend::publish_estimate() {
    has_estimate_ = true;
    live_bytes_ = estimator_.bytes() + SizeEstimator::unit_bytes;
}

// In this order, a file that is finished meanwhile is counted twice rather than not at all.
std::uint64_t RowFileBackend::file_bytes() const {
    const std::uint64_t pending_bytes = folder_.reserve().pending_bytes();
    return pending_bytes + chain_.bytes();
}

void RowFileBackend::reserve(std::uint64_t bytes, std::uint64_t bytes_max) {
    compactor_.set_limit(bytes_max);
    folder_.reserve().maintain(bytes, bytes_max - std::min(bytes_max, file_bytes()));
    folder_.reserve().shrink_surplus(std::chrono::steady_clock::now());
}

bool RowFileBackend::has_space_for(std::uint64_t rows, std::uint64_t bytes) const {
    const MergePlan plan{.live_bytes = bytes + rows * number_bytes + SizeEstimator::unit_bytes};
    return folder_.reserve().available_with_pending() >= plan.bytes_to_merge_all();
}

}  // namespace gavel::persistence
