#include "persistence/directory_summary.h"

#include <cerrno>
#include <utility>

#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/lmdb/owner.h"
#include "persistence/log/log_tables.h"

namespace gavel::persistence {

Result<DirectorySummary, StorageError> inspect_directory(const std::filesystem::path& folder) {
    constexpr MDB_dbi table_count_max = 8;
    const StorageError no_member{.what = "no Gavel data found", .nothing_there = true};
    if (lacks_environment(folder, "log")) return in(folder, no_member);
    // Without the lock file no member is running, and LMDB would create one that the next member
    // cannot open.
    using Writer = lmdb::Environment::Writer;
    std::error_code ignored;
    const Writer writer = exists(folder / "log/lock.mdb", ignored) ? Writer::may_run : Writer::none;
    try {
        const auto environment =
            lmdb::Environment::read_only((folder / "log").string(), table_count_max, writer);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::read);
        if (is_blank(transaction)) return in(folder, no_member);
        auto identity = read_owner(transaction);
        if (!identity) return in(folder, identity.error());
        const auto others =
            LogTables::Handles::open(transaction, 0).marks(*identity).acquaintances(transaction);
        if (!others) return in(folder, others.error());
        return DirectorySummary{std::move(*identity), !others->empty()};
    } catch (const DiskError& error) {
        if (error.code == EAGAIN) {
            return StorageError{
                .what = folder.string() + ": is in use by a process with the same process ID",
                .is_in_use = true};
        }
        return in(folder, {explain("log", error)});
    }
}

}  // namespace gavel::persistence
