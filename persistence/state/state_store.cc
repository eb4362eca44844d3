#include "persistence/state/state_store.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/lmdb/owner.h"
#include "persistence/state/row_file_backend.h"
#include "persistence/legacy/state_tables.h"

namespace gavel::persistence {
namespace {

constexpr const char* state_folder = "state";
constexpr const char* emptied_folder = "emptied";
constexpr const char* join_anew = "; remove this member and rejoin it with an empty data directory";

// For the writer's calls.
template <class Write>
void write_or_end(const Write& write) {
    try {
        write();
    } catch (const DiskError& error) {
        end_process(state_folder, error);
    } catch (const DamagedFile& damaged) {
        end_process("gaveld: " + damaged.explained() +
                    ". Restart the member; it will fall back to older state files if possible.\n");
    }
}

}  // namespace

struct StateStore::Impl {
    using Clock = std::chrono::steady_clock;

    explicit Impl(std::filesystem::path at) : place(std::move(at)) {}

    std::optional<StorageError> take(StateTables opened, std::uint64_t beyond_bytes);
    std::optional<StorageError> take_rows_of(const Identity& whose);
    std::optional<StorageError> open_files();
    StorageError refusal(const std::string& damage) const;
    void note_mark();
    void mark(statemachine::FormatLevel level);
    std::optional<StorageError> move_to_files(const std::stop_token& stop, const Between& between);
    void empty_tables();
    void close_tables();
    std::shared_ptr<VolumeFile> file_of_tables() const;
    void put_moving_off() { no_move_before = Clock::now() + std::chrono::seconds(10); }

    const std::filesystem::path place;
    RoomWait room_wait{};
    Identity owner{};
    std::uint64_t map_bytes = 0;
    std::atomic<statemachine::FormatLevel> marked = 0;
    std::unique_ptr<StateFiles> files;
    std::atomic<bool> is_in_files = false;
    Clock::time_point no_move_before{};
    Clock::time_point no_tidying_before{};  // The last try found no room.
    bool has_told_of_room = false;
    RowChain::Cut cut = RowChain::Cut::on_disk;
    std::atomic<std::uint64_t> freeing_bytes =
        0;  // Of the tables, until the volume shows them as free.
    // The writer changes these two under the lock. They go once the rows are in files.
    mutable std::mutex mutex;
    std::unique_ptr<StateTables> tables;
    std::shared_ptr<VolumeFile> tables_file;
};

std::optional<StorageError> StateStore::Impl::take(StateTables opened, std::uint64_t beyond_bytes) {
    tables = std::make_unique<StateTables>(std::move(opened));
    owner = tables->owner();
    map_bytes = tables->map_bytes() - beyond_bytes;
    if (auto error = open_files()) return error;
    note_mark();
    return std::nullopt;
}

std::optional<StorageError> StateStore::Impl::take_rows_of(const Identity& whose) {
    owner = whose;
    marked = statemachine::files_level;
    is_in_files = true;
    return open_files();
}

// A directory that is only read may be the last one, which nobody should empty.
StorageError StateStore::Impl::refusal(const std::string& damage) const {
    return {cut == RowChain::Cut::on_disk ? damage + join_anew : damage};
}

std::optional<StorageError> StateStore::Impl::open_files() {
    try {
        files = std::make_unique<StateFiles>(place, owner, map_bytes);
    } catch (const DiskError& error) {
        return in(place, {explain(state_folder, error)});
    }
    return std::nullopt;
}

// Tables without a state have nothing to move.
void StateStore::Impl::note_mark() {
    marked = tables->marked();
    if (!files->chain().is_empty() || (marked >= statemachine::files_level && !tables->has_state()))
        is_in_files = true;
}

Result<StateStore, StorageError> StateStore::open_to_read(const std::filesystem::path& folder,
                                                          const std::optional<Identity>& owner) {
    auto impl = std::make_unique<Impl>(plain(folder) / state_folder);
    impl->cut = RowChain::Cut::in_memory;
    auto tables = StateTables::open_to_read(impl->place, impl->room_wait);
    if (!tables && !(tables.error().nothing_there && owner && has_rows(impl->place)))
        return tables.error();
    if (auto error = tables ? impl->take(std::move(*tables), 0) : impl->take_rows_of(*owner))
        return *error;
    return StateStore(std::move(impl));
}

Result<StateStore, StorageError> StateStore::open(const Options& options) {
    auto impl = std::make_unique<Impl>(plain(options.folder) / state_folder);
    auto tables = StateTables::open(impl->place, options.owner,
                                    options.map_bytes + options.beyond_bytes, impl->room_wait);
    if (!tables) {
        StorageError error = tables.error();
        if (!error.is_too_new && !error.is_of_another && has_rows(impl->place))
            error.what +=
                ". If only data.mdb in that directory is corrupt, deleting that file is sufficient";
        return error;
    }
    if (auto error = impl->take(std::move(*tables), options.beyond_bytes)) return *error;
    impl->tables_file = std::make_shared<VolumeFile>(impl->place / "data.mdb");
    // Somebody has removed the mark beside the files.
    if (impl->is_in_files) impl->mark(statemachine::files_level);
    return StateStore(std::move(impl));
}

StateStore::StateStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StateStore::~StateStore() = default;
StateStore::StateStore(StateStore&&) noexcept = default;
StateStore& StateStore::operator=(StateStore&&) noexcept = default;

const Identity& StateStore::owner() const { return impl_->owner; }
std::uint64_t StateStore::map_bytes() const { return impl_->map_bytes; }
RoomWait& StateStore::room_wait() const { return impl_->room_wait; }
bool StateStore::is_in_files() const { return impl_->is_in_files; }
void StateStore::stop_merging() { impl_->files->stop_merging(); }
statemachine::FormatLevel StateStore::marked() const { return impl_->marked; }

// ---- Writing ------------------------------------------------------------------------------------

void StateStore::mark(statemachine::FormatLevel level) { impl_->mark(level); }

void StateStore::Impl::mark(statemachine::FormatLevel level) {
    if (level <= marked) return;
    if (tables != nullptr) {
        tables->mark(level);
        return note_mark();
    }
    if (!files->folder().is_removed()) {
        auto opened = StateTables::open(place, owner, map_bytes, room_wait);
        if (!opened) end_process("gaveld: " + opened.error().what + ".\n");
        opened->mark(level);
    }
    marked = level;
}

void StateStore::commit(std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals, const Between& between) {
    if (!is_in_files()) {
        impl_->tables->commit(rows, globals, between);
        return impl_->note_mark();
    }
    mark(globals.level);
    write_or_end([&] { room_wait().run([&] { impl_->files->commit(rows, globals, between); }); });
}

std::optional<std::string> StateStore::damage() const {
    const auto file = impl_->files->chain().unreadable_file();
    return file ? std::optional(file->name) : std::nullopt;
}

bool StateStore::wants_all_rows(std::uint64_t unwritten_bytes) const {
    return impl_->files->wants_all_rows(unwritten_bytes);
}

bool StateStore::prefers_all_rows(std::uint64_t changed_rows, std::uint64_t unwritten_bytes) const {
    return is_in_files() && impl_->files->prefers_all_rows(changed_rows, unwritten_bytes);
}

bool StateStore::has_room_for(std::uint64_t rows, std::uint64_t bytes) const {
    const MergePlan plan{.live_bytes = bytes + rows * number_bytes + RowCensus::unit_bytes};
    const RowFolder& folder = impl_->files->folder();
    return folder.room_with_drafts() >= plan.bytes_to_merge_all();
}

void StateStore::write_anew(std::span<const statemachine::Row> rows,
                            const statemachine::Globals& globals, const Between& between) {
    mark(globals.level);
    write_or_end(
        [&] { room_wait().run([&] { impl_->files->write_anew(rows, globals, between); }); });
}

void StateStore::replace(std::span<const statemachine::Row> rows,
                         const statemachine::Globals& globals) {
    replace_within(Impl::Clock::duration::max(), rows, globals);
}

bool StateStore::replace_within(std::chrono::steady_clock::duration patience,
                                std::span<const statemachine::Row> rows,
                                const statemachine::Globals& globals) {
    if (!is_in_files()) {
        impl_->tables->replace(rows, globals);
        impl_->note_mark();
        return true;
    }
    mark(globals.level);
    bool is_replaced = false;
    write_or_end([&] {
        const auto replace = [&] { impl_->files->replace(rows, globals); };
        is_replaced = room_wait().run_within(patience, replace);
        // Nobody could load the old state again.
        if (!is_replaced && damage())
            is_replaced = room_wait().run_within(Impl::Clock::duration::max(), replace);
    });
    return is_replaced;
}

bool StateStore::wants_tidying() const {
    const auto now = Impl::Clock::now();
    if (now < impl_->no_tidying_before) return false;
    const bool may_move = now >= impl_->no_move_before;
    if (!is_in_files()) return may_move && marked() >= statemachine::files_level;
    return impl_->files->wants_tidying() ||
           (may_move && impl_->tables != nullptr && !impl_->tables->has_snapshots());
}

std::optional<StorageError> StateStore::tidy(const std::stop_token& stop, const Between& between) {
    std::optional<StorageError> error;
    if (!wants_tidying()) return error;
    write_or_end([&] {
        try {
            if (!is_in_files()) error = impl_->move_to_files(stop, between);
            if (!is_in_files()) return impl_->put_moving_off();
            impl_->empty_tables();
            impl_->files->tidy(between);
        } catch (const DiskError& failure) {
            if (!failure.is_for_want_of_room()) throw;
            impl_->put_moving_off();
            impl_->no_tidying_before = Impl::Clock::now() + std::chrono::seconds(1);
        }
    });
    if (error && error->is_final) impl_->no_move_before = Impl::Clock::time_point::max();
    return error;
}

// The name of the first file decides. From then on the tables are only in the way.
std::optional<StorageError> StateStore::Impl::move_to_files(const std::stop_token& stop,
                                                            const Between& between) {
    if (files->folder().is_removed()) return std::nullopt;  // The file would only take memory.
    // The file is smaller than the tables, and the log goes on growing meanwhile.
    const std::uint64_t needed = tables->bytes_used() / 16 * 17;
    if (const std::uint64_t room = files->folder().room(); room < needed) {
        if (std::exchange(has_told_of_room, true)) return std::nullopt;
        return StorageError{"the migration will start when the volume has " +
                            std::to_string(((needed - room) >> 20U) + 1) + " MiB more free space"};
    }
    const auto state = tables->snapshot();
    auto error =
        state ? files->take_over(**state, tables->replaced(), stop, between) : state.error();
    if (error) error->is_final = true;
    note_mark();
    return error;
}

// LMDB's file never shrinks, so a new one with nothing but owner and mark takes its name.
void StateStore::Impl::empty_tables() {
    if (tables == nullptr || Clock::now() < no_move_before) return;
    {
        // Whoever has found the rows in the tables has his snapshot by then.
        const std::lock_guard guard(mutex);
        if (tables->has_snapshots()) return;
    }
    const std::filesystem::path aside = place / emptied_folder;
    std::error_code error;
    std::filesystem::remove_all(aside, error);
    constexpr std::uint64_t empty_bytes_max = 1U << 20U;
    const std::uint64_t bytes = tables_file->space().file_bytes;
    const bool is_exchanged = tables->has_state() || bytes > empty_bytes_max;
    if (is_exchanged) {
        const bool is_named =
            StateTables::make_empty(aside, owner, marked) &&
            files->folder().rename(emptied_folder + std::string("/data.mdb"), "data.mdb");
        std::filesystem::remove_all(aside, error);
        if (!is_named) return put_moving_off();
        files->folder().sync();
    }
    freeing_bytes = bytes;
    close_tables();
    if (is_exchanged) files->folder().show_what_is_free();
    freeing_bytes = 0;
}

// Not under the lock: freeing a large file takes long.
void StateStore::Impl::close_tables() {
    std::unique_lock lock(mutex);
    const auto old_tables = std::move(tables);
    const auto old_file = std::move(tables_file);
    lock.unlock();
    // A look at the volume may still have the file open.
    while (old_file.use_count() > 1) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

bool StateStore::go_back(statemachine::Revision log_oldest, statemachine::Revision log_last) {
    try {
        return is_in_files() && impl_->files->go_back(log_oldest, log_last, impl_->cut);
    } catch (const DiskError&) {
        return false;
    }
}

// ---- Reading ------------------------------------------------------------------------------------

Result<std::optional<statemachine::Globals>, StorageError> StateStore::load(
    const TakeRow& row) const {
    return load_ready([&row](statemachine::ReadyRows rows) { std::move(rows).hand_over(row); });
}

Result<std::optional<statemachine::Globals>, StorageError> StateStore::load_ready(
    const TakeReady& take) const {
    if (!is_in_files()) return impl_->tables->load(take);
    const RowChain& chain = impl_->files->chain();
    if (const auto& damage = chain.damage()) return impl_->refusal(*damage);
    if (chain.is_empty()) return std::optional<statemachine::Globals>();
    try {
        impl_->files->load(take);
    } catch (const DiskError& error) {
        return StorageError{explain(state_folder, error)};
    } catch (const DamagedFile& damaged) {
        return impl_->refusal(damaged.explained());
    }
    return std::optional(chain.files().back()->ending().globals);
}

void StateStore::release_pages() {
    if (!is_in_files()) impl_->tables->release_pages();
}

Result<std::unique_ptr<StateReader>, StorageError> StateStore::snapshot() const {
    const std::lock_guard guard(impl_->mutex);
    if (!is_in_files()) return impl_->tables->snapshot();
    const RowChain& chain = impl_->files->chain();
    if (const auto& damage = chain.damage()) return impl_->refusal(*damage);
    return impl_->files->snapshot();
}

statemachine::Revision StateStore::replaced() const {
    const std::lock_guard guard(impl_->mutex);
    if (!is_in_files()) return impl_->tables->replaced();
    const RowFiles files = impl_->files->chain().files();
    return files.empty() ? 0 : files.back()->ending().replaced;
}

// ---- Room ---------------------------------------------------------------------------------------

std::uint64_t StateStore::bytes_used() const {
    const std::lock_guard guard(impl_->mutex);
    return is_in_files() ? impl_->files->live_bytes() : impl_->tables->bytes_used();
}

std::uint64_t StateStore::bytes_held() const {
    const std::lock_guard guard(impl_->mutex);
    if (!is_in_files()) return impl_->tables->bytes_held();
    const bool holds_tables = impl_->tables != nullptr && impl_->tables->has_snapshots();
    return impl_->files->chain().bytes_held() + (holds_tables ? impl_->tables->bytes_used() : 0);
}

bool StateStore::bars_snapshots() const { return impl_->files->bars_snapshots(); }

bool StateStore::cannot_use_its_reserve() const {
    return is_in_files() && impl_->files->folder().gives_in_vain();
}

std::shared_ptr<VolumeFile> StateStore::Impl::file_of_tables() const {
    const std::lock_guard guard(mutex);
    return tables_file;
}

Space::OfState StateStore::look() const {
    // First, so that files which go meanwhile count twice rather than not at all.
    const auto tables = impl_->file_of_tables();
    const std::uint64_t file_bytes =
        impl_->files->file_bytes() +
        (tables != nullptr ? tables->space().file_bytes : impl_->freeing_bytes.load());
    Space::OfState state{.space = impl_->files->folder().space(),
                         .device = impl_->files->folder().device(),
                         .lost_a_file = impl_->files->chain().has_lost_a_file()};
    state.space.file_bytes += file_bytes;
    if (tables != nullptr && tables->is_removed() && !is_in_files()) state.lost_a_file = true;
    return state;
}

void StateStore::reserve(std::uint64_t bytes_max, std::uint64_t unwritten_bytes) {
    // For the history, which goes on changing while the state may not grow, and some commits.
    constexpr std::uint64_t least_bytes = 64ULL << 20;
    // For what one delete writes as the past of keys: no more than there is, nor than is kept.
    constexpr std::uint64_t delete_bytes_max = 256ULL << 20;
    const auto tables = impl_->file_of_tables();
    const bool is_behind_tables = tables != nullptr && !is_in_files();
    const std::uint64_t size = is_behind_tables ? tables->size() : impl_->files->file_bytes();
    // A reserve is made anew only when a quarter of it is missing.
    const std::uint64_t ahead =
        least_bytes + std::min(size, delete_bytes_max) + unwritten_bytes / 3 * 4;
    if (is_behind_tables) return tables->reserve(ahead, bytes_max);
    impl_->files->set_room(bytes_max);
    impl_->files->folder().keep_reserve(ahead, bytes_max - std::min(bytes_max, size));
    impl_->files->folder().shed_surplus(Impl::Clock::now());
}

}  // namespace gavel::persistence
