#include "persistence/state/state_environment.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/legacy/table_layout.h"
#include "persistence/lmdb/file_pages.h"
#include "persistence/lmdb/owner.h"

namespace gavel::persistence {
namespace {

using lmdb::Transaction;

StorageError describe_open_failure(const std::filesystem::path& path, const DiskError& error) {
    if (error.code == MDB_NOTFOUND || error.code == MDB_INVALID || error.code == MDB_INCOMPATIBLE) {
        return in(path, {"not a Gavel state: its tables were not written by gaveld"});
    }
    return in(path, {explain(StateEnvironment::name, error)});
}

}  // namespace

std::optional<StorageError> StateEnvironment::open(const Identity& owner, std::uint64_t map_bytes,
                                                   std::uint64_t beyond_bytes) {
    owner_ = owner;
    if (auto error = open_for_writing(map_bytes + beyond_bytes)) {
        if (!error->is_too_new && !error->is_of_another && has_rows(path_)) {
            error->what +=
                ". If only data.mdb in that directory is corrupt, deleting that file is sufficient";
        }
        return error;
    }
    map_bytes_ = lmdb_->map_bytes() - beyond_bytes;
    return std::nullopt;
}

std::optional<StorageError> StateEnvironment::open_read_only(
    const std::optional<Identity>& assumed_owner) {
    is_read_only_ = true;
    auto error = open_for_reading();
    if (!error || !error->nothing_there || !assumed_owner || !has_rows(path_)) return error;
    owner_ = *assumed_owner;
    marked_ = statemachine::files_level;
    return std::nullopt;
}

std::optional<StorageError> StateEnvironment::open_for_writing(std::uint64_t map_bytes) {
    const bool exists = has_environment(path_.parent_path(), path_.filename().c_str());
    if (auto error = make_folder(path_)) return error;
    try {
        lmdb::Environment environment(path_.string(), map_bytes, tables_max);
        if (const auto error = exists ? validate_file_pages(path_ / "data.mdb") : std::nullopt)
            return in(path_, *error);
        Transaction transaction(environment, Transaction::Kind::write);
        if (is_blank(transaction))
            write_owner(transaction, StateTableHandles::open(transaction, MDB_CREATE).meta, owner_);
        const auto stored = read_owner(transaction);
        if (!stored) return in(path_, stored.error());
        meta_ = StateTableHandles::open(transaction, 0).meta;
        if (*stored != owner_) {
            return in(path_, {.what = "belongs to member '" + stored->name + "' of cluster " +
                                      stored->cluster_id +
                                      ", but the log in the same data directory does not",
                              .is_of_another = true});
        }
        transaction.commit();
        lmdb_ = std::move(environment);
        reload_mark();
        return sync_folder(path_);
    } catch (const DiskError& error) {
        return describe_open_failure(path_, error);
    }
}

std::optional<StorageError> StateEnvironment::open_for_reading() {
    const StorageError no_state = in(path_, {.what = "no state found", .nothing_there = true});
    if (lacks_environment(path_.parent_path(), path_.filename().c_str())) return no_state;
    try {
        auto environment = lmdb::Environment::read_only(path_.string(), tables_max);
        if (const auto error = validate_file_pages(path_ / "data.mdb")) return in(path_, *error);
        Transaction transaction(environment, Transaction::Kind::read);
        if (is_blank(transaction)) return no_state;
        auto stored = read_owner(transaction);
        if (!stored) return in(path_, stored.error());
        meta_ = StateTableHandles::open(transaction, 0).meta;
        transaction.commit();  // A commit keeps the tables open.
        owner_ = std::move(*stored);
        map_bytes_ = environment.map_bytes();
        lmdb_ = std::move(environment);
        reload_mark();
        return std::nullopt;
    } catch (const DiskError& error) {
        return describe_open_failure(path_, error);
    }
}

void StateEnvironment::mark(statemachine::FormatLevel level, bool is_folder_deleted) {
    if (level <= marked_) return;
    const bool was_closed = !lmdb_;
    if (was_closed && is_folder_deleted) {
        marked_ = level;
        return;
    }
    if (const auto error = was_closed ? open_for_writing(map_bytes_) : std::nullopt)
        end_process("gaveld: " + error->what + ".\n");
    try {
        retry_.run([&] {
            Transaction transaction(*lmdb_, Transaction::Kind::write);
            raise_level(transaction, meta_, level);
            transaction.commit();
        });
    } catch (const DiskError& error) {
        end_process(name, error);
    }
    marked_ = level;
    if (was_closed) close();
}

void StateEnvironment::reload_mark() {
    const Transaction transaction(*lmdb_, Transaction::Kind::read);
    marked_ = std::max(marked_.load(), read_level(transaction, meta_));
}

bool StateEnvironment::create_empty_copy(const std::filesystem::path& path) const {
    constexpr std::uint64_t empty_map_bytes = 1U << 20U;
    // Parent folders are not created, because the data directory may have been deleted.
    if (::mkdir(path.c_str(), S_IRWXU) != 0) return false;
    try {
        const lmdb::Environment environment(path.string(), empty_map_bytes, tables_max);
        Transaction transaction(environment, Transaction::Kind::write);
        const MDB_dbi meta = StateTableHandles::open(transaction, MDB_CREATE).meta;
        write_owner(transaction, meta, owner_);
        raise_level(transaction, meta, marked_);
        transaction.commit();
        return true;
    } catch (const DiskError& error) {
        // Connections may also have used up all descriptors for a while.
        if (error.code != ENOENT && error.code != EMFILE && error.code != ENFILE) throw;
        return false;
    }
}

}  // namespace gavel::persistence
