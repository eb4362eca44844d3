#include "persistence/failure.h"

#include <lmdb.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <stdexcept>

#include "persistence/storage_error.h"

namespace gavel::persistence {
namespace {

constexpr unsigned patience_seconds = 2;
// Several threads may meet one bad disk at once, and a signal's handler reads it.
std::atomic<int> late_exit_code = storage_exit_code;
static_assert(std::atomic<int>::is_always_lock_free);

bool is_address_space_limited() {
    rlimit limit{};
    return ::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
}

std::string_view advice(int code) {
    switch (code) {
        case MDB_MAP_FULL:
            return "The map size is exhausted; restart with a larger --log-map-size";
        case ENOSPC:
        case EDQUOT:
            return "Free disk space on the volume, then restart";
        // A full disk may show itself as this, too.
        case EIO:
        case MDB_PANIC:  // The page that ends a commit could not be written.
            return "Check the free space on the volume and the health of the disk, then restart";
        case ENOMEM:
            // The log's map takes address space for its whole size, however little it holds.
            if (is_address_space_limited()) {
                return "The limit on address space (ulimit -v, LimitAS=) must cover "
                       "--log-map-size; raise the limit or lower that option, then restart";
            }
            return "Free memory or raise the memory limit, then restart";
        case MDB_CORRUPTED:
        case MDB_CURSOR_FULL:  // A page leads back to itself.
        case MDB_PAGE_NOTFOUND:
            return "The file is corrupt; remove this member and rejoin it with an empty data "
                   "directory";
        default:
            return "Check the disk and the file system, then restart";
    }
}

}  // namespace

std::string explain(std::string_view environment, const DiskError& error) {
    std::string line("the ");
    line.append(environment).append(" storage failed to ").append(error.operation).append(": ");
    line.append(mdb_strerror(error.code)).append(". ");
    return line.append(advice(error.code));
}

void end_soon(int code) {
    late_exit_code = code;
    std::signal(SIGALRM, [](int) { ::_exit(late_exit_code); });
    sigset_t alarm_alone;
    sigemptyset(&alarm_alone);
    sigaddset(&alarm_alone, SIGALRM);
    pthread_sigmask(SIG_UNBLOCK, &alarm_alone, nullptr);
    ::alarm(patience_seconds);
}

void end_process(std::string_view line) {
    end_soon();
    // Straight to standard error: the logger may wait for the same disk.
    if (::write(STDERR_FILENO, line.data(), line.size()) < 0) ::_exit(storage_exit_code);
    ::_exit(storage_exit_code);
}

void end_process(std::string_view environment, const DiskError& error) {
    end_process("gaveld: " + explain(environment, error) + ".\n");
}

void throw_exception_from_error(const StorageError& error, const boost::source_location&) {
    throw std::runtime_error(error.what);
}

}  // namespace gavel::persistence
