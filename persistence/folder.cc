#include "persistence/folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <string_view>
#include <system_error>

#include "persistence/log/journal.h"
#include "persistence/state/row_file.h"

namespace gavel::persistence {
namespace {

namespace fs = std::filesystem;
using namespace std::string_view_literals;

constexpr mode_t owner_only_file = 0600;
constexpr mode_t owner_only_folder = 0700;
constexpr std::size_t lock_bytes_max = 16;

StorageError system_error(const fs::path& path, const char* what) {
    return {path.string() + ": " + what + ": " + std::generic_category().message(errno)};
}

std::string read_lock_holder(int file) {
    std::array<char, lock_bytes_max> text{};
    const ssize_t size = ::pread(file, text.data(), text.size(), 0);
    std::string pid(text.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
    while (!pid.empty() && pid.back() == '\n') pid.pop_back();
    return pid.find_first_not_of("0123456789") == std::string::npos ? pid : "";
}

// Only a help for whoever finds the directory locked; the lock itself is the kernel's.
void write_lock_holder(int file) {
    const std::string pid = std::to_string(::getpid()) + "\n";
    if (::ftruncate(file, 0) != 0 || ::pwrite(file, pid.data(), pid.size(), 0) < 0) return;
}

StorageError in_use(const fs::path& folder, int how, const std::string& process) {
    return {.what = folder.string() + ": in use by " + (how == LOCK_EX ? "another" : "a") +
                    " gaveld" + (process.empty() ? "" : ", process " + process),
            .is_in_use = true};
}

// Whether something stands there that is no file of at most `most` bytes, all among `letters`. What
// cannot be read is left to whoever opens it, who has the system's reason.
bool holds_other_than(const fs::path& path, std::uintmax_t most, std::string_view letters) {
    std::error_code error;
    if (!fs::exists(path, error)) return false;
    if (!fs::is_regular_file(path, error) || fs::file_size(path, error) > most) return true;
    std::ifstream file(path, std::ios::binary);
    std::string content(most, '\0');
    file.read(content.data(), static_cast<std::streamsize>(most));
    content.resize(static_cast<std::size_t>(file.gcount()));
    return content.find_first_not_of(letters) != std::string::npos;
}

bool is_foreign_lock(const fs::path& path) {
    return holds_other_than(path, lock_bytes_max, "0123456789\n\0"sv);
}

// A first start writes over `lock` and the journal, so they must be what an interrupted one may
// leave: a process's number, and a journal that is whole or still blank. A power failure can leave
// zeros in either.
std::optional<std::string> foreign_namesake(const fs::path& folder) {
    if (is_foreign_lock(folder / "lock")) return "lock";
    const fs::path journal = folder / "log/journal";
    std::error_code ignored;
    if (fs::file_size(journal, ignored) != Journal::file_bytes &&
        holds_other_than(journal, Journal::file_bytes, "\0"sv)) {
        return "log/journal";
    }
    return std::nullopt;
}

constexpr const char* discarded_log = ".discarded-log";

// An older program may have made a new member beside these remains, and that state is its own.
std::optional<StorageError> remove_remains(const fs::path& folder) {
    std::error_code error;
    if (lacks_environment(folder, "log")) fs::remove_all(folder / "state", error);
    if (std::error_code ignored;
        error == std::errc::device_or_resource_busy && fs::is_empty(folder / "state", ignored)) {
        error.clear();  // A volume is mounted there.
        if (auto unsynced = sync_folder(folder / "state")) return unsynced;
    }
    if (auto unsynced = sync_folder(folder)) return unsynced;
    if (!error) fs::remove_all(folder / discarded_log, error);
    if (error) return StorageError{folder.string() + ": cannot be emptied: " + error.message()};
    return sync_folder(folder);
}

}  // namespace

bool has_rows(const fs::path& place) {
    std::error_code error;
    for (fs::directory_iterator at(place, error), end; !error && at != end; at.increment(error)) {
        if (Commits::in(at->path().filename().native())) return true;
    }
    return false;
}

Result<FolderLock, StorageError> FolderLock::take(const fs::path& folder) {
    const fs::path path = folder / "lock";
    FolderLock lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, owner_only_file));
    if (lock.file_.get() < 0) return system_error(path, "cannot be opened for writing");
    if (auto error = lock.hold(folder, LOCK_EX)) return *error;
    // The directory may yet be refused as another program's.
    if (!is_foreign_lock(path)) write_lock_holder(lock.file_.get());
    return lock;
}

Result<FolderLock, StorageError> FolderLock::share(const fs::path& folder) {
    const fs::path path = folder / "lock";
    FolderLock lock(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (lock.file_.get() < 0 && errno != ENOENT) return system_error(path, "cannot be opened");
    if (auto error = lock.hold(folder, LOCK_SH)) return *error;
    return lock;
}

// People take a file named `lock` for stale and remove it. The folder goes only with the data. Not
// every file system locks folders, so the file is locked as well.
std::optional<StorageError> FolderLock::hold(const fs::path& folder, int how) {
    if (file_.get() >= 0 && ::flock(file_.get(), how | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) return system_error(folder / "lock", "cannot be locked");
        return in_use(folder, how, read_lock_holder(file_.get()));
    }
    folder_ = Descriptor(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder_.get() >= 0 && ::flock(folder_.get(), how | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return in_use(folder, how, "");
    }
    return std::nullopt;
}

fs::path plain(const fs::path& folder) {
    const fs::path normal = folder.lexically_normal();
    return normal.has_filename() ? normal : normal.parent_path();
}

bool has_environment(const fs::path& folder, const char* name) {
    std::error_code ignored;
    return fs::exists(folder / name / "data.mdb", ignored);
}

bool lacks_environment(const fs::path& folder, const char* name) {
    std::error_code error;
    return !fs::exists(folder / name / "data.mdb", error) && !error;
}

std::optional<StorageError> unfit_for_new_member(const fs::path& folder, bool has_state) {
    std::error_code error;
    if (!fs::exists(folder, error)) {
        if (error) return StorageError{folder.string() + ": " + error.message()};
        return std::nullopt;
    }
    if (!has_state && (has_environment(folder, "state") || has_rows(folder / "state"))) {
        return StorageError{folder.string() +
                            ": contains a member's state but not its log, so the member has lost "
                            "its votes; use an empty data directory"};
    }
    for (auto it = fs::directory_iterator(folder, error); !error && it != fs::directory_iterator();
         it.increment(error)) {
        const std::string name = it->path().filename();
        // What an interrupted first start, a mount point or a shell may leave.
        if (name == "lock" || name == "lost+found" || name.starts_with('.')) continue;
        std::error_code ignored;
        if ((name == "log" || name == "state") && !it->is_regular_file(ignored)) continue;
        return StorageError{folder.string() + ": not a Gavel data directory: it contains '" + name +
                            "'; use an empty directory"};
    }
    if (error) return StorageError{folder.string() + ": " + error.message()};
    if (const auto name = foreign_namesake(folder)) {
        return StorageError{folder.string() + ": not a Gavel data directory: its '" + *name +
                            "' belongs to another program; use an empty directory"};
    }
    return std::nullopt;
}

// The renaming decides: no program starts a member from a state without its log.
std::optional<StorageError> discard_member(const fs::path& folder) {
    if (::rename((folder / "log").c_str(), (folder / discarded_log).c_str()) != 0) {
        return system_error(folder / "log", "cannot be renamed");
    }
    if (auto error = sync_folder(folder)) return error;
    return remove_remains(folder);
}

std::optional<StorageError> finish_discarding(const fs::path& folder) {
    std::error_code ignored;
    if (!fs::exists(folder / discarded_log, ignored)) return std::nullopt;
    const auto lock = FolderLock::take(folder);
    return lock ? remove_remains(folder) : lock.error();
}

std::optional<StorageError> make_folder(const fs::path& folder) {
    const fs::path parent = folder.parent_path();
    std::error_code ignored;
    if (!parent.empty() && !fs::exists(parent, ignored)) {
        if (auto error = make_folder(parent)) return error;
    }
    const fs::path above = parent.empty() ? "." : parent;
    if (::mkdir(folder.c_str(), owner_only_folder) == 0) return sync_folder(above);
    if (errno == EEXIST && fs::is_directory(folder, ignored)) {
        // An earlier start may have made it and ended before the sync, if it could write there.
        return ::access(above.c_str(), R_OK | W_OK) == 0 ? sync_folder(above) : std::nullopt;
    }
    errno = errno == EEXIST ? ENOTDIR : errno;
    return system_error(folder, "cannot be created");
}

std::optional<StorageError> sync_folder(const fs::path& folder) {
    const Descriptor file(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (file.get() < 0) return system_error(folder, "cannot be opened");
    if (::fsync(file.get()) != 0) return system_error(folder, "cannot be synced");
    return std::nullopt;
}

}  // namespace gavel::persistence
