#include "persistence/legacy/migration.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "persistence/failure.h"
#include "persistence/legacy/state_tables.h"

namespace gavel::persistence {
namespace {

constexpr const char* emptied_folder = "emptied";
constexpr std::size_t lmdb_key_bytes_max = 511;

// Other threads borrow the tables only for the duration of one call.
void wait_until_unshared(const std::shared_ptr<StateTables>& tables) {
    while (tables.use_count() > 1) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

}  // namespace

std::unique_ptr<Migration> Migration::create_if_needed(StateEnvironment& environment,
                                                       RowFileBackend& files) {
    if (environment.handle() == nullptr) return nullptr;
    auto migration = std::make_unique<Migration>(environment, files);
    // A writable environment stays mapped until the first step(), so that the member counts its
    // address space. A later mark needs that space again.
    if (migration->has_switched_ && environment.is_read_only()) return nullptr;
    return migration;
}

Migration::Migration(StateEnvironment& environment, RowFileBackend& files)
    : environment_(environment),
      files_(files),
      tables_(std::make_shared<StateTables>(environment)) {
    update_source();
}

void Migration::update_source() {
    if (has_switched_) return;
    const bool is_marked = environment_.marked() >= statemachine::files_level;
    if (files_.chain().is_empty() && (!is_marked || tables_->has_state())) return;
    const std::lock_guard guard(mutex_);
    has_switched_ = true;
}

bool Migration::has_work() const {
    if (tables_ == nullptr || Clock::now() < not_before_) return false;
    return has_switched_ ? !tables_->has_snapshots()
                         : environment_.marked() >= statemachine::files_level;
}

std::optional<StorageError> Migration::step(const std::stop_token& stop, const YieldHook& yield) {
    if (!has_work()) return std::nullopt;
    auto error = has_switched_ ? std::nullopt : copy_rows(stop, yield);
    if (has_switched_) {
        discard_tables();
    } else if (error && error->is_final) {
        not_before_ = Clock::time_point::max();
    } else {
        postpone();
    }
    return error;
}

bool Migration::must_precede(std::span<const statemachine::Row> rows) const {
    return !has_switched_ && std::ranges::any_of(rows, [](const statemachine::Row& row) {
        return row.key.key.size() > lmdb_key_bytes_max;
    });
}

void Migration::switch_now(const YieldHook& yield) {
    if (has_switched_) return;
    std::optional<StorageError> error;
    write_or_terminate(
        [&] { environment_.retry().run([&] { error = import_tables({}, yield); }); });
    if (!has_switched_) {
        end_process(
            "gaveld: a long key name needs row files, but the migration from LMDB failed: " +
            (error ? error->what : "the data directory was deleted") +
            ". Remove this member and rejoin it with an empty data directory.\n");
    }
    not_before_ = {};
}

std::optional<StorageError> Migration::copy_rows(const std::stop_token& stop,
                                                 const YieldHook& yield) {
    // If the folder was deleted, the file would only consume memory.
    if (files_.folder().is_removed()) return std::nullopt;
    // The file is smaller than the tables, but the log keeps growing meanwhile.
    const std::uint64_t needed = tables_->bytes_used() / 16 * 17;
    const std::uint64_t available = files_.folder().reserve().available_bytes();
    if (available < needed) {
        if (std::exchange(has_reported_lack_of_space_, true)) return std::nullopt;
        return StorageError{"the migration will start when the volume has " +
                            std::to_string(((needed - available) >> 20U) + 1) +
                            " MiB more free space"};
    }
    return import_tables(stop, yield);
}

// The rename of the first row file is the commit point. After it, the tables are ignored.
std::optional<StorageError> Migration::import_tables(const std::stop_token& stop,
                                                     const YieldHook& yield) {
    const auto state = tables_->snapshot();
    auto error =
        state ? files_.import_state(**state, tables_->replaced(), stop, yield) : state.error();
    if (error) error->is_final = true;
    update_source();
    return error;
}

bool Migration::has_leftovers() const {
    constexpr std::uint64_t empty_bytes_max = 1U << 20U;
    return tables_->has_state() || tables_->file().space().file_bytes > empty_bytes_max;
}

// An LMDB file never shrinks, so a new one with only the owner and the mark replaces it.
void Migration::discard_tables() {
    // A thread that called source() before the switch may be about to open a snapshot.
    wait_until_unshared(tables_);
    if (tables_->has_snapshots()) return;
    const std::filesystem::path temporary = environment_.path() / emptied_folder;
    std::error_code ignored;
    std::filesystem::remove_all(temporary, ignored);
    const std::uint64_t bytes = tables_->file().space().file_bytes;
    const bool replaces_file = has_leftovers();
    if (replaces_file) {
        const bool is_replaced =
            environment_.create_empty_copy(temporary) &&
            files_.folder().rename(emptied_folder + std::string("/data.mdb"), "data.mdb");
        std::filesystem::remove_all(temporary, ignored);
        if (!is_replaced) return postpone();
        files_.folder().sync();
    }
    freeing_bytes_ = bytes;
    std::unique_lock lock(mutex_);
    auto discarded = std::exchange(tables_, nullptr);
    lock.unlock();  // Freeing a large file takes long.
    wait_until_unshared(discarded);
    discarded.reset();
    environment_.close();
    if (replaces_file) files_.folder().sync_free_space();
    freeing_bytes_ = 0;
}

std::shared_ptr<StateTables> Migration::tables() const {
    const std::lock_guard guard(mutex_);
    return tables_;
}

std::shared_ptr<StateBackend> Migration::source() const {
    const std::lock_guard guard(mutex_);
    if (has_switched_) return nullptr;
    return tables_;
}

std::uint64_t Migration::bytes_held() const {
    if (!has_switched_) return 0;
    const auto held = tables();
    return held != nullptr && held->has_snapshots() ? held->bytes_used() : 0;
}

std::uint64_t Migration::allocated_bytes() const {
    const auto held = tables();
    return held != nullptr ? held->file().space().file_bytes : freeing_bytes_.load();
}

bool Migration::has_lost_file() const {
    const auto held = tables();
    return held != nullptr && held->file().is_removed() && !has_switched_;
}

}  // namespace gavel::persistence
