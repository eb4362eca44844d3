// This LD_PRELOAD library intercepts gaveld's calls on its data directory. It records what a disk
// would hold after a power failure, and injects faults. tests/support/seam.py controls it.
//
// GAVEL_SEAM_ROOT names the directory that it watches. For each path below that root, with % in
// place of /, it writes these files in the directory GAVEL_SEAM:
//   PATH.synced  holds the bytes that a sync has made durable.
//   PATH.dirty   lists the offset and length of each write since then.
//   PATH.named   exists once a sync of the directory has made the name durable.
//
// It reads these files in the same directory:
//   fault      holds "N HOW TEXT". The Nth call with TEXT in "call:PATH" fails, and `fired` is
//              written. While the file exists, `stall` blocks all calls, `stall-alone` only one.
//   full       makes writes fail for lack of disk space.
//   rows-full  does the same only for row files, whose blocks are not preallocated.
//   cached     makes writes that bypass the page cache fail.
//   slow       holds the milliseconds that are added to each sync and each synchronous write.
//
// A removal counts as durable at once, and a truncation at the file's next sync.

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>

namespace {

namespace fs = std::filesystem;

std::mutex call_mutex;

std::string setting(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "/unset" : value;
}

std::string control_path(const std::string& name) { return setting("GAVEL_SEAM") + "/" + name; }
std::string path_of(int file) { return "/proc/self/fd/" + std::to_string(file); }

// Returns an empty name if the path is not watched.
std::string name_of(const std::string& path) {
    const std::string root = setting("GAVEL_SEAM_ROOT");
    if (path != root && !path.starts_with(root + "/")) return "";
    std::string name = "root";
    for (const char c : path.substr(root.size())) name += c == '/' ? '%' : c;
    return name;
}

std::string name_of(int file) {
    std::error_code error;
    return name_of(fs::read_symlink(path_of(file), error));
}

std::string name_of(int folder, const char* path) {
    std::error_code error;
    return name_of(folder == AT_FDCWD ? path
                                      : (fs::read_symlink(path_of(folder), error) / path).string());
}

// Returns how this call fails ("eio", "enospc" or "short"), or an empty string if it succeeds.
std::string fault_for(const std::string& call) {
    int left = 0;
    std::string how;
    std::string text;
    std::ifstream(control_path("fault")) >> left >> how >> text;
    if (left == 0 || !call.contains(text)) return "";
    std::ofstream(control_path("fault.next")) << left - 1 << ' ' << how << ' ' << text;
    fs::rename(control_path("fault.next"), control_path("fault"));
    if (left > 1) return "";
    std::ofstream(control_path("fired")) << call;
    if (how == "kill") ::kill(::getpid(), SIGKILL);
    if (how != "stall" && how != "stall-alone") return how;
    if (how == "stall-alone") call_mutex.unlock();
    while (fs::exists(control_path("fault"))) ::usleep(10'000);
    if (how == "stall-alone") call_mutex.lock();
    return "";
}

void wait_for_a_slow_disk() {
    if (useconds_t ms = 0; std::ifstream(control_path("slow")) >> ms) ::usleep(1'000 * ms);
}

int failure(const std::string& how) {
    errno = how == "eio" ? EIO : ENOSPC;
    return -1;
}

void make_durable(int file, const std::string& name, off_t at, off_t bytes) {
    const int from = ::open(path_of(file).c_str(), O_RDONLY);
    const int to = ::open(control_path(name + ".synced").c_str(), O_WRONLY | O_CREAT, 0600);
    std::string content(static_cast<std::size_t>(bytes), '\0');
    const ssize_t got = ::pread(from, content.data(), content.size(), at);
    if (got < 0 || ::syscall(SYS_pwrite64, to, content.data(), got, at) != got) std::abort();
    ::close(from);
    ::close(to);
}

// Writes at the file's current position if `at` is -1.
ssize_t write_parts(int file, const iovec* parts, int count, off_t at) {
    const auto pass_on = [&](const iovec* these, int number) {
        return ::pwritev2(file, these, number, at, 0);
    };
    const std::string name = name_of(file);
    if (name.empty()) return pass_on(parts, count);
    const bool is_synchronous = (::fcntl(file, F_GETFL) & O_DSYNC) != 0;
    if (is_synchronous) wait_for_a_slow_disk();
    const std::lock_guard guard(call_mutex);
    if ((::fcntl(file, F_GETFL) & O_DIRECT) != 0 && fs::exists(control_path("cached"))) {
        errno = EINVAL;
        return -1;
    }
    if (!is_synchronous && fs::exists(control_path("full"))) return failure("enospc");
    if (name.contains(".rows") && fs::exists(control_path("rows-full"))) return failure("enospc");
    const std::string how = fault_for("write:" + name);
    // A disk writes a sector whole or not at all.
    const iovec half{parts->iov_base, parts->iov_len / 1'024 * 512};
    if (!how.empty() && (how != "short" || half.iov_len == 0)) return failure(how);
    const off_t start = at < 0 ? ::lseek(file, 0, SEEK_CUR) : at;
    std::size_t bytes = 0;
    for (int i = 0; i < count; ++i) bytes += parts[i].iov_len;
    // The write is recorded first, because the process may be killed between the two steps.
    std::ofstream(control_path(name + ".dirty"), std::ios::app) << start << ' ' << bytes << '\n';
    const ssize_t written = how.empty() ? pass_on(parts, count) : pass_on(&half, 1);
    if (written > 0 && is_synchronous) make_durable(file, name, start, written);
    return written;
}

int sync_file(int file) {
    const std::string name = name_of(file);
    if (name.empty()) return static_cast<int>(::syscall(SYS_fsync, file));
    wait_for_a_slow_disk();
    const std::lock_guard guard(call_mutex);
    const std::string how = fault_for("sync:" + name);
    if (how.empty() && fs::is_directory(path_of(file))) {
        for (const auto& entry : fs::directory_iterator(path_of(file))) {
            const std::ofstream mark(
                control_path(name + "%" + entry.path().filename().string() + ".named"));
        }
    }
    std::ifstream dirty(control_path(name + ".dirty"));
    for (off_t at = 0, bytes = 0; how.empty() && dirty >> at >> bytes;)
        make_durable(file, name, at, bytes);
    std::error_code error;
    const auto bytes = fs::file_size(path_of(file), error);
    if (how.empty() && !error && fs::file_size(control_path(name + ".synced"), error) > bytes)
        fs::resize_file(control_path(name + ".synced"), bytes, error);
    // The dirty ranges are dropped after a failure too, as on ext4 and XFS: the next sync succeeds
    // without these bytes.
    fs::remove(control_path(name + ".dirty"));
    return how.empty() ? 0 : failure(how);
}

bool fails(const char* call, int file) {
    const std::string name = name_of(file);
    if (name.empty()) return false;
    const std::lock_guard guard(call_mutex);
    const std::string how = fault_for(call + name);
    return !how.empty() && failure(how) < 0;
}

}  // namespace

extern "C" {

ssize_t pwritev(int file, const iovec* parts, int count, off_t at) {
    return write_parts(file, parts, count, at);
}
ssize_t writev(int file, const iovec* parts, int count) {
    return write_parts(file, parts, count, -1);
}
ssize_t pwrite(int file, const void* bytes, size_t count, off_t at) {
    const iovec whole{const_cast<void*>(bytes), count};
    return write_parts(file, &whole, 1, at);
}
ssize_t write(int file, const void* bytes, size_t count) { return pwrite(file, bytes, count, -1); }

int fsync(int file) { return sync_file(file); }
int fdatasync(int file) { return sync_file(file); }

int rename(const char* from, const char* to) noexcept {
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int renameat(int from_folder, const char* from, int to_folder, const char* to) noexcept {
    const std::string old_name = name_of(from_folder, from);
    if (!old_name.empty()) {
        const std::lock_guard guard(call_mutex);
        const std::string how = fault_for("rename:" + old_name);
        if (!how.empty()) return failure(how);
        const std::string new_name = name_of(to_folder, to);
        const auto carry = [&](const char* suffix) {
            ::renameat2(AT_FDCWD, control_path(old_name + suffix).c_str(), AT_FDCWD,
                        control_path(new_name + suffix).c_str(), 0);
        };
        // If the process is killed between these steps, a power failure must not mix pages of
        // the two files.
        ::unlink(control_path(new_name + ".dirty").c_str());
        carry(".synced");
        if (::renameat2(from_folder, from, to_folder, to, 0) != 0) return -1;
        carry(".dirty");
        return 0;
    }
    return ::renameat2(from_folder, from, to_folder, to, 0);
}

// A later file with the same name must start empty.
int unlinkat(int folder, const char* path, int flags) noexcept {
    const std::string name = name_of(folder, path);
    for (const char* suffix : {".named", ".synced", ".dirty"}) {
        if (!name.empty()) ::unlink(control_path(name + suffix).c_str());
    }
    return static_cast<int>(::syscall(SYS_unlinkat, folder, path, flags));
}

int sync_file_range(int file, off64_t at, off64_t bytes, unsigned flags) {
    return fails("slice:", file)
               ? -1
               : static_cast<int>(::syscall(SYS_sync_file_range, file, at, bytes, flags));
}
int ftruncate(int file, off_t bytes) noexcept {
    return fails("truncate:", file) ? -1 : static_cast<int>(::syscall(SYS_ftruncate, file, bytes));
}
int fallocate(int file, int mode, off_t at, off_t bytes) {
    if (fails("reserve:", file)) return -1;
    return static_cast<int>(::syscall(SYS_fallocate, file, mode, at, bytes));
}

}  // extern "C"
