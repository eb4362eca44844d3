#include "persistence/state/state_store.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <ranges>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/invariant.h"
#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/legacy/table_reader.h"
#include "persistence/lmdb/owner.h"
#include "persistence/state/compactor.h"
#include "persistence/state/row_chain.h"
#include "persistence/state/row_reading.h"
#include "persistence/state/size_estimator.h"
#include "persistence/state/state_environment.h"
#include "proto/codec.h"
#include "statemachine/rows/rows.h"

namespace gavel::persistence {
namespace {

using statemachine::Globals;
using statemachine::Revision;
using statemachine::Row;
using statemachine::Table;

constexpr auto no_timeout = std::chrono::steady_clock::duration::max();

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

bool has_intact_blocks(const RowFile& file) {
    try {
        std::vector<char> buffer;
        for (const RowFile::Block& block : file.blocks()) file.read(block, buffer);
        return true;
    } catch (const CorruptFile&) {
        return false;
    }
}

// Returns an upper bound for a file of so many rows, whose keys and values have `bytes`.
std::uint64_t row_file_bytes(std::uint64_t rows, std::uint64_t bytes) {
    const MergePlan plan{.live_bytes = bytes + rows * number_bytes + SizeEstimator::unit_bytes};
    return plan.bytes_to_merge_all();
}

}  // namespace

struct StateStore::Impl {
    using Clock = std::chrono::steady_clock;

    static Result<StateStore, StorageError> open(std::unique_ptr<StateEnvironment> environment,
                                                 std::uint64_t map_bytes);
    Impl(std::unique_ptr<StateEnvironment> opened, std::uint64_t limit_bytes)
        : environment(std::move(opened)), map_bytes(limit_bytes) {}

    // The first row file takes the place of the tables, even if they are still there.
    bool is_in_tables() const { return environment->holds_state() && chain.is_empty(); }
    Result<FileMetadata, StorageError> load_tables(const RowBatchSink& take) const;
    std::optional<StorageError> convert_tables();

    bool retry_write(Clock::duration timeout, const Globals& globals,
                     const std::function<void()>& write);
    std::uint64_t next_commit() const;
    void add_rows(RowFileWriter& writer, std::span<const Row> rows, const YieldHook& yield);
    void finish(RowFileWriter& writer, const FileMetadata& metadata);
    void write_commit(std::span<const Row> rows, const FileMetadata& metadata,
                      const YieldHook& yield);
    bool try_to_merge_commit(std::span<const Row> rows, const FileMetadata& metadata,
                             const YieldHook& yield);
    void write_whole_state(std::span<const Row> rows, const FileMetadata& metadata,
                           const YieldHook& yield);

    void ensure_estimate();
    void publish_estimate();
    std::uint64_t file_bytes() const;
    StorageError with_remedy(const std::string& corruption) const;

    const std::unique_ptr<StateEnvironment> environment;
    const std::uint64_t map_bytes;
    DiskFullRetry retry;
    RowFolder folder{environment->path()};
    const Seal seal{owner_of(environment->owner()) + packed(environment->owner().incarnation),
                    "rows"};
    RowChain chain{environment->path(), folder, seal};
    SizeEstimator estimator{environment->owner().incarnation};
    bool has_estimate = false;
    std::atomic<std::uint64_t> live_bytes{total_bytes(chain.files())};
    Compactor compactor{folder, seal, chain, live_bytes, map_bytes};
    Revision replaced_in_tables = 0;        // This is set when the tables are loaded.
    Clock::time_point no_tidying_before{};  // This is set when tidy() runs out of space.
};

Result<StateStore, StorageError> StateStore::Impl::open(
    std::unique_ptr<StateEnvironment> environment, std::uint64_t map_bytes) {
    const std::filesystem::path path = environment->path();
    try {
        return StateStore(std::make_unique<Impl>(std::move(environment), map_bytes));
    } catch (const DiskError& error) {
        return in(path, {explain(StateEnvironment::name, error)});
    }
}

Result<StateStore, StorageError> StateStore::open_to_read(const std::filesystem::path& folder,
                                                          const std::optional<Identity>& owner) {
    auto environment = std::make_unique<StateEnvironment>(plain(folder) / StateEnvironment::name);
    if (auto error = environment->open_read_only(owner)) return *error;
    return Impl::open(std::move(environment), 0);
}

Result<StateStore, StorageError> StateStore::open(const Options& options) {
    auto environment =
        std::make_unique<StateEnvironment>(plain(options.folder) / StateEnvironment::name);
    if (auto error = environment->open(options.owner)) return *error;
    return Impl::open(std::move(environment), options.map_bytes);
}

StateStore::StateStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StateStore::~StateStore() = default;
StateStore::StateStore(StateStore&&) noexcept = default;
StateStore& StateStore::operator=(StateStore&&) noexcept = default;

const Identity& StateStore::owner() const { return impl_->environment->owner(); }
std::uint64_t StateStore::map_bytes() const { return impl_->map_bytes; }
DiskFullRetry& StateStore::room_wait() const { return impl_->retry; }
statemachine::FormatLevel StateStore::marked() const { return impl_->environment->marked(); }

// ---- Conversion from LMDB -----------------------------------------------------------------------

Result<FileMetadata, StorageError> StateStore::Impl::load_tables(const RowBatchSink& take) const {
    constexpr std::size_t portion_rows = 4'096;
    statemachine::PreparedRows portion;
    const auto add = [&](Table table, std::string_view key, std::string_view value) {
        if (portion.size() == portion_rows) take(std::exchange(portion, {}));
        return prepare_row(portion, table, key, value);
    };
    auto metadata = read_tables(environment->path(), environment->owner(), add);
    take(std::move(portion));
    return metadata;
}

std::optional<StorageError> StateStore::Impl::convert_tables() {
    // This is for the mark, and for the file that replaces the tables.
    constexpr std::uint64_t spare_bytes = 1U << 20U;
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
    const auto measure = [&](Table /*table*/, std::string_view key, std::string_view value) {
        ++rows;
        bytes += key.size() + value.size();
        return true;
    };
    const auto measured = read_tables(environment->path(), environment->owner(), measure);
    if (!measured) return measured.error();
    chain.sweep();  // An interrupted conversion may have left its file.
    const std::uint64_t needed = row_file_bytes(rows, bytes) + spare_bytes;
    if (const std::uint64_t available = folder.reserve().available_bytes(); available < needed) {
        return StorageError{
            "the conversion from LMDB to row files needs " + std::to_string(needed - available) +
            " more bytes of disk space; free that much on the volume, then restart"};
    }

    estimator.clear();
    RowFileWriter writer(folder, seal, {1, 1});
    const auto copy = [&](Table table, std::string_view key, std::string_view value) {
        estimator.record_new(writer.add({table, std::string(key)}, value));
        return true;
    };
    const auto metadata = read_tables(environment->path(), environment->owner(), copy);
    if (!metadata) return metadata.error();
    // The mark precedes the file's name. Otherwise an old program could continue in the tables, and
    // the outdated file would later take their place.
    environment->mark(statemachine::oldest_served_level, folder);
    finish(writer, *metadata);
    return std::nullopt;
}

Result<bool, StorageError> StateStore::convert() {
    StateEnvironment& environment = *impl_->environment;
    const bool converts = impl_->is_in_tables();
    try {
        if (auto error = converts ? impl_->convert_tables() : std::nullopt)
            return in(environment.path(), *error);
        environment.mark(statemachine::oldest_served_level, impl_->folder);
        // The tables only waste space now, so a full disk leaves them to the next start.
        DiskFullRetry::try_once([&] { environment.discard_tables(impl_->folder); });
        return converts;
    } catch (const DiskError& error) {
        return in(environment.path(), {explain(StateEnvironment::name, error)});
    }
}

// ---- Writing ------------------------------------------------------------------------------------

void StateStore::mark(statemachine::FormatLevel level) {
    write_or_terminate(
        [&] { impl_->retry.run([&] { impl_->environment->mark(level, impl_->folder); }); });
}

void StateStore::commit(std::span<const Row> rows, const Globals& globals, const YieldHook& yield) {
    impl_->retry_write(no_timeout, globals,
                       [&] { impl_->write_commit(rows, {globals, replaced()}, yield); });
}

void StateStore::write_anew(std::span<const Row> rows, const Globals& globals,
                            const YieldHook& yield) {
    impl_->retry_write(no_timeout, globals,
                       [&] { impl_->write_whole_state(rows, {globals, replaced()}, yield); });
}

void StateStore::replace(std::span<const Row> rows, const Globals& globals) {
    replace_within(no_timeout, rows, globals);
}

bool StateStore::replace_within(std::chrono::steady_clock::duration timeout,
                                std::span<const Row> rows, const Globals& globals) {
    const auto write = [&] {
        impl_->write_whole_state(rows, {globals, globals.slot.number}, [] {});
    };
    // A corrupt state could not be loaded again, so it is replaced however long that takes.
    return impl_->retry_write(timeout, globals, write) ||
           (damage() && impl_->retry_write(no_timeout, globals, write));
}

// Marks the state for `globals`, and calls `write`. Returns false if the disk is still full after
// `timeout`.
bool StateStore::Impl::retry_write(Clock::duration timeout, const Globals& globals,
                                   const std::function<void()>& write) {
    invariant(!is_in_tables(), "a state is converted before it is written");
    const auto attempt = [&] {
        environment->mark(std::max(globals.level, statemachine::oldest_served_level), folder);
        write();
    };
    bool is_written = false;
    write_or_terminate([&] { is_written = retry.run_within(timeout, attempt); });
    return is_written;
}

std::uint64_t StateStore::Impl::next_commit() const {
    const RowFiles files = chain.files();
    return files.empty() ? 1 : files.back()->commits().last + 1;
}

void StateStore::Impl::add_rows(RowFileWriter& writer, std::span<const Row> rows,
                                const YieldHook& yield) {
    WorkMeter meter(yield);
    for (const auto& some : rows | std::views::chunk(32)) {
        std::ranges::for_each(some, statemachine::prefetch_row);
        std::ranges::for_each(some, statemachine::prefetch_texts);
        for (const auto& [key, value] : some) {
            const bool is_deleted = std::holds_alternative<std::monostate>(value);
            const StoredRow stored =
                is_deleted ? writer.add(key, std::nullopt) : writer.add(key, proto::encode(value));
            estimator.record(stored);
            meter.count_row(stored.record.size());
        }
    }
}

void StateStore::Impl::finish(RowFileWriter& writer, const FileMetadata& metadata) {
    chain.add(writer.finish(metadata));
    publish_estimate();
}

void StateStore::Impl::write_commit(std::span<const Row> rows, const FileMetadata& metadata,
                                    const YieldHook& yield) {
    chain.sweep();
    ensure_estimate();
    compactor.before_commit(rows, yield);
    const Commits commits{next_commit(), next_commit()};
    // Only the written rows show how large the state and its obsolete part will be.
    auto writer = std::make_unique<RowFileWriter>(folder, seal, commits);
    add_rows(*writer, rows, yield);
    if (compactor.would_prevent_merging(writer->bytes(), estimator.bytes())) {
        writer.reset();
        if (try_to_merge_commit(rows, metadata, yield)) return;
        writer = std::make_unique<RowFileWriter>(folder, seal, commits);
        add_rows(*writer, rows, yield);
    }
    finish(*writer, metadata);
    compactor.after_commit(chain.files().back()->bytes());
}

// Writes the stored state with these changes as one file. The estimator must have recorded them.
// Returns false if that file does not fit after all, or an older one is corrupt.
bool StateStore::Impl::try_to_merge_commit(std::span<const Row> rows, const FileMetadata& metadata,
                                           const YieldHook& yield) {
    const auto merge = [&] {
        RowFileWriter writer(folder, seal, {1, next_commit()});
        MergedRows stored(chain.files(), MergedRows::Deletions::skipped);
        WorkMeter meter(yield);
        for (const auto& [key, value] : rows) {
            const std::string name = StoredRow::name_of(key);
            for (; !stored.at_end() && stored.row().name <= name; stored.next()) {
                if (stored.row().name != name) writer.add(stored.row());
                meter.count_row(stored.row().record.size());
            }
            if (!std::holds_alternative<std::monostate>(value))
                writer.add(key, proto::encode(value));
        }
        for (; !stored.at_end(); stored.next()) {
            writer.add(stored.row());
            meter.count_row(stored.row().record.size());
        }
        finish(writer, metadata);
    };
    compactor.cancel_merge();
    try {
        if (!DiskFullRetry::try_once(merge)) return false;
    } catch (const CorruptFile&) {
        return false;
    }
    chain.sweep();
    return true;
}

void StateStore::Impl::write_whole_state(std::span<const Row> rows, const FileMetadata& metadata,
                                         const YieldHook& yield) {
    compactor.cancel_merge();
    chain.sweep();
    estimator.clear();
    {
        RowFileWriter writer(folder, seal, {1, next_commit()});
        add_rows(writer, rows, yield);
        finish(writer, metadata);
    }
    chain.sweep();
}

// ---- Compaction and repair ----------------------------------------------------------------------

bool StateStore::wants_tidying() const {
    return Impl::Clock::now() >= impl_->no_tidying_before && impl_->compactor.has_work();
}

void StateStore::tidy(const YieldHook& yield) {
    if (!wants_tidying()) return;
    const auto step = [&] {
        impl_->chain.sweep();
        impl_->ensure_estimate();
        impl_->compactor.step(yield);
    };
    write_or_terminate([&] {
        if (!DiskFullRetry::try_once(step))
            impl_->no_tidying_before = Impl::Clock::now() + std::chrono::seconds(1);
    });
}

void StateStore::stop_merging() { impl_->compactor.stop(); }

std::optional<std::string> StateStore::damage() const {
    const auto file = impl_->chain.unreadable_file();
    return file ? std::optional(file->name) : std::nullopt;
}

bool StateStore::wants_all_rows(std::uint64_t unwritten_bytes) const {
    return impl_->compactor.needs_rewrite(unwritten_bytes);
}

bool StateStore::go_back(Revision log_oldest, Revision log_last) try {
    RowChain& chain = impl_->chain;
    std::size_t count = 0;
    {
        const RowFiles files = chain.files();
        while (count < files.size() && has_intact_blocks(*files[count])) ++count;
        if (count < std::max<std::size_t>(1, chain.files_in_place())) return false;
        if (count == files.size() && !chain.corruption()) return false;
        if (files[count - 1]->metadata().globals.slot.number + 1 < log_oldest ||
            files.back()->metadata().globals.slot.number > log_last ||
            chain.applied_beyond_corruption(impl_->seal) > log_last) {
            return false;
        }
    }
    using Rollback = RowChain::Rollback;
    const bool is_read_only = impl_->environment->is_read_only();
    chain.roll_back(count, is_read_only ? Rollback::in_memory : Rollback::on_disk);
    return true;
} catch (const DiskError&) {
    return false;
}

// ---- Reading ------------------------------------------------------------------------------------

Result<std::optional<Globals>, StorageError> StateStore::load(const RowSink& row) const {
    return load_prepared([&row](statemachine::PreparedRows rows) { std::move(rows).drain(row); });
}

Result<std::optional<Globals>, StorageError> StateStore::load_prepared(
    const RowBatchSink& take) const try {
    if (impl_->is_in_tables()) {
        auto metadata = impl_->load_tables(take);
        if (!metadata) return metadata.error();
        impl_->replaced_in_tables = metadata->replaced;
        return std::optional(std::move(metadata->globals));
    }
    if (const auto& corruption = impl_->chain.corruption()) return impl_->with_remedy(*corruption);
    const RowFiles files = impl_->chain.files();
    if (files.empty()) return std::optional<Globals>();
    impl_->estimator.clear();
    impl_->has_estimate = false;
    load_rows(files, impl_->estimator, take);
    impl_->publish_estimate();
    return std::optional(files.back()->metadata().globals);
} catch (const DiskError& error) {
    return StorageError{explain(StateEnvironment::name, error)};
} catch (const CorruptFile& corrupt) {
    return impl_->with_remedy(corrupt.message());
}

Result<std::unique_ptr<StateReader>, StorageError> StateStore::snapshot() const {
    if (const auto& corruption = impl_->chain.corruption()) return impl_->with_remedy(*corruption);
    RowFiles files = impl_->chain.files();
    if (files.empty()) return std::unique_ptr<StateReader>();
    return make_row_file_reader(std::move(files), impl_->compactor.snapshot_token());
}

Revision StateStore::replaced() const {
    const RowFiles files = impl_->chain.files();
    return files.empty() ? impl_->replaced_in_tables : files.back()->metadata().replaced;
}

// A directory that is opened read-only may be the last copy, so it must not be emptied.
StorageError StateStore::Impl::with_remedy(const std::string& corruption) const {
    if (environment->is_read_only()) return {corruption};
    return {corruption + "; remove this member and rejoin it with an empty data directory"};
}

// ---- Disk space ---------------------------------------------------------------------------------

void StateStore::Impl::ensure_estimate() {
    if (has_estimate) return;
    estimator.clear();
    for (MergedRows rows(chain.files(), MergedRows::Deletions::skipped); !rows.at_end();
         rows.next())
        estimator.record_new(rows.row());
    publish_estimate();
}

// The extra unit accounts for the globals and the footer.
void StateStore::Impl::publish_estimate() {
    has_estimate = true;
    live_bytes = estimator.bytes() + SizeEstimator::unit_bytes;
}

// In this order, a file that is finished meanwhile is counted twice rather than not at all.
std::uint64_t StateStore::Impl::file_bytes() const {
    const std::uint64_t pending_bytes = folder.reserve().pending_bytes();
    return pending_bytes + chain.bytes();
}

std::uint64_t StateStore::bytes_used() const { return impl_->live_bytes; }
std::uint64_t StateStore::bytes_held() const { return impl_->chain.bytes_held(); }

bool StateStore::has_room_for(std::uint64_t rows, std::uint64_t bytes) const {
    return impl_->folder.reserve().available_with_pending() >= row_file_bytes(rows, bytes);
}

Space::StateUsage StateStore::look() const {
    // The files are measured before the volume, so that a file that is deleted meanwhile is counted
    // twice rather than not at all.
    const std::uint64_t file_bytes = impl_->file_bytes();
    Space::StateUsage state{.space = impl_->folder.reserve().space(),
                            .device = impl_->folder.device(),
                            .has_lost_file = impl_->chain.has_lost_file()};
    state.space.file_bytes += file_bytes;
    return state;
}

void StateStore::reserve(std::uint64_t bytes_max) {
    impl_->compactor.set_limit(bytes_max);
    impl_->folder.reserve().maintain(bytes_max - std::min(bytes_max, impl_->file_bytes()));
}

}  // namespace gavel::persistence
