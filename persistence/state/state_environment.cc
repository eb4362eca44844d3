#include "persistence/state/state_environment.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <string>
#include <system_error>

#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/legacy/table_reader.h"
#include "persistence/lmdb/integrity.h"
#include "persistence/lmdb/owner.h"

namespace gavel::persistence {
namespace {

using lmdb::Transaction;

// An environment without rows is smaller than this.
constexpr std::uint64_t empty_environment_bytes = 1U << 20U;

StorageError describe_open_failure(const std::filesystem::path& path, const DiskError& error) {
    if (error.code == MDB_NOTFOUND || error.code == MDB_INVALID || error.code == MDB_INCOMPATIBLE) {
        return in(path, {"not a Gavel state: its tables were not written by gaveld"});
    }
    return in(path, {explain(StateEnvironment::name, error)});
}

// The file may lack free pages at its end, and a commit rewrites a part of LMDB's list of them.
std::uint64_t map_bytes_for(const std::filesystem::path& file) {
    constexpr std::uint64_t spare_bytes = 16U << 20U;
    std::error_code is_missing;
    const std::uint64_t bytes = std::filesystem::file_size(file, is_missing);
    return (is_missing ? 0 : 2 * bytes) + spare_bytes;
}

}  // namespace

std::optional<StorageError> StateEnvironment::open(const Identity& owner) {
    owner_ = owner;
    std::optional<StorageError> error;
    try {
        error = write(path_, statemachine::first_level);
    } catch (const DiskError& failure) {
        error = describe_open_failure(path_, failure);
    }
    if (error && !error->is_too_new && !error->is_of_another && has_rows(path_)) {
        error->what +=
            ". If only data.mdb in that directory is corrupt, deleting that file is sufficient";
    }
    return error;
}

std::optional<StorageError> StateEnvironment::open_read_only(
    const std::optional<Identity>& assumed_owner) {
    is_read_only_ = true;
    auto error = read();
    if (!error || !error->nothing_there || !assumed_owner || !has_rows(path_)) return error;
    owner_ = *assumed_owner;
    return std::nullopt;
}

std::optional<StorageError> StateEnvironment::read() try {
    StorageError no_state = in(path_, {.what = "no state found", .nothing_there = true});
    if (lacks_environment(path_.parent_path(), name)) return no_state;
    const auto environment = lmdb::Environment::read_only(path_.string(), state_tables_max);
    if (const auto error = validate_file_pages(path_ / "data.mdb")) return in(path_, *error);
    Transaction transaction(environment, Transaction::Kind::read);
    if (is_blank(transaction)) return no_state;
    auto stored = read_owner(transaction);
    if (!stored) return in(path_, stored.error());
    owner_ = std::move(*stored);
    const MDB_dbi meta = open_state_tables(transaction, 0);
    holds_state_ = tables_hold_state(transaction, meta);
    marked_ = read_level(transaction, meta);
    return std::nullopt;
} catch (const DiskError& error) {
    return describe_open_failure(path_, error);
}

// Creates the environment in `folder` or verifies its owner, and raises its mark to `level`.
std::optional<StorageError> StateEnvironment::write(const std::filesystem::path& folder,
                                                    statemachine::FormatLevel level) {
    const std::filesystem::path file = folder / "data.mdb";
    const bool exists = has_environment(folder.parent_path(), folder.filename().c_str());
    if (auto error = make_folder(folder)) return error;
    const lmdb::Environment environment(folder.string(), map_bytes_for(file), state_tables_max);
    if (const auto error = exists ? validate_file_pages(file) : std::nullopt)
        return in(folder, *error);
    Transaction transaction(environment, Transaction::Kind::write);
    if (is_blank(transaction))
        write_owner(transaction, open_state_tables(transaction, MDB_CREATE), owner_);
    const auto stored = read_owner(transaction);
    if (!stored) return in(folder, stored.error());
    const MDB_dbi meta = open_state_tables(transaction, 0);
    if (*stored != owner_) {
        return in(folder,
                  {.what = "belongs to member '" + stored->name + "' of cluster " +
                           stored->cluster_id + ", but the log in the same data directory does not",
                   .is_of_another = true});
    }
    holds_state_ = tables_hold_state(transaction, meta);
    raise_level(transaction, meta, level);
    const statemachine::FormatLevel stored_mark = read_level(transaction, meta);
    transaction.commit();
    marked_ = stored_mark;
    return sync_folder(folder);
}

void StateEnvironment::mark(statemachine::FormatLevel level, const RowFolder& folder) {
    if (level <= marked_) return;
    if (folder.is_removed()) {
        marked_ = level;
    } else if (const auto error = write(path_, level)) {
        end_process("gaveld: " + error->what + ".\n");
    }
}

// An LMDB file never shrinks, so a new one with only the owner and the mark replaces it. Even a
// file without a state may have many free pages or reserved blocks.
void StateEnvironment::discard_tables(RowFolder& folder) {
    const std::filesystem::path temporary = path_ / "emptied";
    std::error_code ignored;
    std::filesystem::remove_all(temporary, ignored);
    const bool is_large = allocated_bytes(folder.open("data.mdb").get()) > empty_environment_bytes;
    if (!holds_state_ && !is_large) return;
    if (::mkdir(temporary.c_str(), S_IRWXU) != 0) throw DiskError{"create a directory", errno};
    if (const auto error = write(temporary, marked_)) end_process("gaveld: " + error->what + ".\n");
    folder.rename("emptied/data.mdb", "data.mdb");
    folder.sync();
    std::filesystem::remove_all(temporary, ignored);
}

}  // namespace gavel::persistence
