#include "persistence/state/state_store.h"

#include <algorithm>
#include <utility>

#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/legacy/migration.h"
#include "persistence/lmdb/owner.h"
#include "persistence/state/row_file_backend.h"
#include "persistence/state/state_environment.h"

namespace gavel::persistence {

struct StateStore::Impl {
    using Clock = std::chrono::steady_clock;

    explicit Impl(const std::filesystem::path& folder)
        : environment(plain(folder) / StateEnvironment::name) {}

    std::optional<StorageError> open_backends() {
        try {
            files = std::make_shared<RowFileBackend>(environment);
            migration = Migration::create_if_needed(environment, *files);
        } catch (const DiskError& error) {
            return in(environment.path(), {explain(StateEnvironment::name, error)});
        }
        if (migration == nullptr) environment.close();
        return std::nullopt;
    }

    // Returns the backend that holds the rows now. Keep it only for the duration of one call.
    std::shared_ptr<StateBackend> backend() const {
        if (auto tables = migration != nullptr ? migration->source() : nullptr) return tables;
        return files;
    }

    // Level 8 can take effect while the migration still waits for its turn or for disk space.
    bool needs_files_for(std::span<const statemachine::Row> rows) const {
        return migration != nullptr && migration->must_precede(rows);
    }

    StateEnvironment environment;
    std::shared_ptr<RowFileBackend> files;
    std::unique_ptr<Migration> migration;   // This may be null in a read-only store.
    Clock::time_point no_tidying_before{};  // This is set when tidy() runs out of space.
};

Result<StateStore, StorageError> StateStore::open_to_read(const std::filesystem::path& folder,
                                                          const std::optional<Identity>& owner) {
    auto impl = std::make_unique<Impl>(folder);
    if (auto error = impl->environment.open_read_only(owner)) return *error;
    if (auto error = impl->open_backends()) return *error;
    return StateStore(std::move(impl));
}

Result<StateStore, StorageError> StateStore::open(const Options& options) {
    auto impl = std::make_unique<Impl>(options.folder);
    if (auto error = impl->environment.open(options.owner, options.map_bytes, options.beyond_bytes))
        return *error;
    if (auto error = impl->open_backends()) return *error;
    StateStore store(std::move(impl));
    // This restores the mark if data.mdb was deleted next to the row files.
    if (store.is_in_files()) store.mark(statemachine::files_level);
    return store;
}

StateStore::StateStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StateStore::~StateStore() = default;
StateStore::StateStore(StateStore&&) noexcept = default;
StateStore& StateStore::operator=(StateStore&&) noexcept = default;

const Identity& StateStore::owner() const { return impl_->environment.owner(); }
std::uint64_t StateStore::map_bytes() const { return impl_->environment.map_bytes(); }
DiskFullRetry& StateStore::room_wait() const { return impl_->environment.retry(); }
statemachine::FormatLevel StateStore::marked() const { return impl_->environment.marked(); }
bool StateStore::is_in_files() const { return impl_->backend() == impl_->files; }

// ---- Writing ------------------------------------------------------------------------------------

void StateStore::mark(statemachine::FormatLevel level) {
    impl_->environment.mark(level, impl_->files->folder().is_removed());
    if (impl_->migration != nullptr) impl_->migration->update_source();
}

void StateStore::commit(std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals, const YieldHook& yield) {
    if (impl_->needs_files_for(rows)) {
        mark(globals.level);
        impl_->migration->switch_now(yield);
    }
    impl_->backend()->commit(rows, globals, yield);
}

void StateStore::replace(std::span<const statemachine::Row> rows,
                         const statemachine::Globals& globals) {
    replace_within(Impl::Clock::duration::max(), rows, globals);
}

bool StateStore::replace_within(std::chrono::steady_clock::duration timeout,
                                std::span<const statemachine::Row> rows,
                                const statemachine::Globals& globals) {
    // The mark switches an empty store to row files, so its first state needs no migration.
    if (globals.level >= statemachine::files_level) mark(globals.level);
    if (!impl_->needs_files_for(rows))
        return impl_->backend()->replace_within(timeout, rows, globals);
    // The old rows need no copy, because the new file replaces them.
    const bool is_replaced = impl_->files->replace_within(timeout, rows, globals);
    impl_->migration->update_source();
    return is_replaced;
}

// ---- Row files ----------------------------------------------------------------------------------
// While the rows are in LMDB there are no files, so these report nothing to do.

std::optional<std::string> StateStore::damage() const {
    const auto file = impl_->files->chain().unreadable_file();
    return file ? std::optional(file->name) : std::nullopt;
}

bool StateStore::wants_all_rows(std::uint64_t unwritten_bytes) const {
    return impl_->files->compactor().needs_rewrite(unwritten_bytes);
}

bool StateStore::prefers_all_rows(std::uint64_t changed_rows, std::uint64_t unwritten_bytes) const {
    return impl_->files->prefers_rewrite(changed_rows, unwritten_bytes);
}

void StateStore::write_anew(std::span<const statemachine::Row> rows,
                            const statemachine::Globals& globals, const YieldHook& yield) {
    impl_->files->rewrite(rows, globals, yield);
}

bool StateStore::go_back(statemachine::Revision log_oldest, statemachine::Revision log_last) {
    return impl_->files->roll_back(log_oldest, log_last);
}

void StateStore::stop_merging() { impl_->files->compactor().stop(); }
bool StateStore::bars_snapshots() const { return impl_->files->compactor().blocks_snapshots(); }

// ---- Background work ----------------------------------------------------------------------------

bool StateStore::wants_tidying() const {
    if (Impl::Clock::now() < impl_->no_tidying_before) return false;
    if (impl_->migration != nullptr && impl_->migration->has_work()) return true;
    return is_in_files() && impl_->files->compactor().has_work();
}

std::optional<StorageError> StateStore::tidy(const std::stop_token& stop, const YieldHook& yield) {
    std::optional<StorageError> error;
    if (!wants_tidying()) return error;
    Migration* const migration = impl_->migration.get();
    write_or_terminate([&] {
        try {
            if (migration != nullptr) error = migration->step(stop, yield);
            if (is_in_files()) impl_->files->compact(yield);
        } catch (const DiskError& failure) {
            if (!failure.is_for_want_of_room()) throw;
            if (migration != nullptr) migration->postpone();
            impl_->no_tidying_before = Impl::Clock::now() + std::chrono::seconds(1);
        }
    });
    return error;
}

// ---- Reading ------------------------------------------------------------------------------------

Result<std::optional<statemachine::Globals>, StorageError> StateStore::load(
    const RowSink& row) const {
    return load_prepared([&row](statemachine::PreparedRows rows) { std::move(rows).drain(row); });
}

Result<std::optional<statemachine::Globals>, StorageError> StateStore::load_prepared(
    const RowBatchSink& take) const {
    return impl_->backend()->load(take);
}

void StateStore::release_pages() { impl_->backend()->release_pages(); }

Result<std::unique_ptr<StateReader>, StorageError> StateStore::snapshot() const {
    return impl_->backend()->snapshot();
}

statemachine::Revision StateStore::replaced() const { return impl_->backend()->replaced(); }

// ---- Disk space ---------------------------------------------------------------------------------

std::uint64_t StateStore::bytes_used() const { return impl_->backend()->bytes_used(); }

std::uint64_t StateStore::bytes_held() const {
    const std::uint64_t bytes = impl_->migration != nullptr ? impl_->migration->bytes_held() : 0;
    return bytes + impl_->backend()->bytes_held();
}

bool StateStore::has_room_for(std::uint64_t rows, std::uint64_t bytes) const {
    return impl_->files->has_space_for(rows, bytes);
}

bool StateStore::cannot_use_its_reserve() const {
    return impl_->backend()->cannot_use_its_reserve();
}

Space::StateUsage StateStore::look() const {
    RowFileBackend& files = *impl_->files;
    const Migration* const migration = impl_->migration.get();
    // The files are measured before the volume, so that a file that is deleted meanwhile is counted
    // twice rather than not at all.
    const std::uint64_t file_bytes =
        files.file_bytes() + (migration != nullptr ? migration->allocated_bytes() : 0);
    Space::StateUsage state{.space = files.folder().reserve().space(),
                            .device = files.folder().device(),
                            .has_lost_file = files.chain().has_lost_file() ||
                                             (migration != nullptr && migration->has_lost_file())};
    state.space.file_bytes += file_bytes;
    return state;
}

void StateStore::reserve(std::uint64_t bytes_max, std::uint64_t unwritten_bytes) {
    // This covers a few commits, and the history, which changes even when the state may not grow.
    constexpr std::uint64_t least_bytes = 64ULL << 20;
    // One delete writes the old values as key history. That is bounded by the size of the state
    // and by the history's limit.
    constexpr std::uint64_t delete_bytes_max = 256ULL << 20;
    const auto backend = impl_->backend();
    // The reserve grows only when a quarter is missing, so the unwritten rows get an extra third.
    backend->reserve(
        least_bytes + std::min(backend->file_bytes(), delete_bytes_max) + unwritten_bytes / 3 * 4,
        bytes_max);
}

}  // namespace gavel::persistence
