// Stands between a gaveld and its data directory, by LD_PRELOAD. It keeps what a disk would hold
// after a power failure, and lets calls fail. tests/support/seam.py is its other half.
//
// GAVEL_SEAM_ROOT names the folder that it watches. In the folder GAVEL_SEAM it keeps, for each
// path below the root with % for /:
//   PATH.synced   the bytes that a sync has made durable
//   PATH.dirty    offset and length of each write since
//   PATH.named    there once a sync of its folder has made its name durable
//   PATH.was      there if it was a merge's part, which it is again unless its rename is durable
// and it reads:
//   fault         "N HOW TEXT": the Nth call with TEXT in "call:PATH" fails; then it is `fired`.
//                 `stall` holds all calls while the file is there, and `stall-alone` only that one
//   full          while it is there, no write finds room
//   rows-full     the same for files of rows alone, whose blocks are not reserved in place
//   cached        while it is there, a write that bypasses the cache is refused
//   slow          each sync, and each synchronous write, takes so many milliseconds more
// It takes a removal and a hole for durable at once, and a truncation at the file's next sync.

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

std::mutex one_at_a_time;

std::string setting(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "/unset" : value;
}

std::string kept(const std::string& name) { return setting("GAVEL_SEAM") + "/" + name; }
std::string path_of(int file) { return "/proc/self/fd/" + std::to_string(file); }

// Empty: it is not watched.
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

// How this call fails: "eio", "enospc" or "short". Empty: it does not.
std::string fate_of(const std::string& call) {
    int left = 0;
    std::string how;
    std::string text;
    std::ifstream(kept("fault")) >> left >> how >> text;
    if (left == 0 || call.find(text) == std::string::npos) return "";
    std::ofstream(kept("fault.next")) << left - 1 << ' ' << how << ' ' << text;
    fs::rename(kept("fault.next"), kept("fault"));
    if (left > 1) return "";
    std::ofstream(kept("fired")) << call;
    if (how == "kill") ::kill(::getpid(), SIGKILL);
    if (how != "stall" && how != "stall-alone") return how;
    if (how == "stall-alone") one_at_a_time.unlock();
    while (fs::exists(kept("fault"))) ::usleep(10'000);
    if (how == "stall-alone") one_at_a_time.lock();
    return "";
}

void wait_for_a_slow_disk() {
    if (useconds_t ms = 0; std::ifstream(kept("slow")) >> ms) ::usleep(1'000 * ms);
}

int failure(const std::string& how) {
    errno = how == "eio" ? EIO : ENOSPC;
    return -1;
}

void make_durable(int file, const std::string& name, off_t at, off_t bytes) {
    const int from = ::open(path_of(file).c_str(), O_RDONLY);
    const int to = ::open(kept(name + ".synced").c_str(), O_WRONLY | O_CREAT, 0600);
    std::string content(static_cast<std::size_t>(bytes), '\0');
    const ssize_t got = ::pread(from, content.data(), content.size(), at);
    if (got < 0 || ::syscall(SYS_pwrite64, to, content.data(), got, at) != got) std::abort();
    ::close(from);
    ::close(to);
}

// At the file's position if `at` is -1.
ssize_t write_parts(int file, const iovec* parts, int count, off_t at) {
    const auto pass_on = [&](const iovec* these, int number) {
        return ::pwritev2(file, these, number, at, 0);
    };
    const std::string name = name_of(file);
    if (name.empty()) return pass_on(parts, count);
    const bool is_synchronous = (::fcntl(file, F_GETFL) & O_DSYNC) != 0;
    if (is_synchronous) wait_for_a_slow_disk();
    const std::lock_guard guard(one_at_a_time);
    if ((::fcntl(file, F_GETFL) & O_DIRECT) != 0 && fs::exists(kept("cached"))) {
        errno = EINVAL;
        return -1;
    }
    if (!is_synchronous && fs::exists(kept("full"))) return failure("enospc");
    if (name.find(".rows") != std::string::npos && fs::exists(kept("rows-full")))
        return failure("enospc");
    const std::string how = fate_of("write:" + name);
    // A disk writes a sector whole or not at all.
    const iovec half{parts->iov_base, parts->iov_len / 1'024 * 512};
    if (!how.empty() && (how != "short" || half.iov_len == 0)) return failure(how);
    const off_t start = at < 0 ? ::lseek(file, 0, SEEK_CUR) : at;
    std::size_t bytes = 0;
    for (int i = 0; i < count; ++i) bytes += parts[i].iov_len;
    // Noted first, for the process may be killed between the two.
    std::ofstream(kept(name + ".dirty"), std::ios::app) << start << ' ' << bytes << '\n';
    const ssize_t written = how.empty() ? pass_on(parts, count) : pass_on(&half, 1);
    if (written > 0 && is_synchronous) make_durable(file, name, start, written);
    return written;
}

int sync_file(int file) {
    const std::string name = name_of(file);
    if (name.empty()) return static_cast<int>(::syscall(SYS_fsync, file));
    wait_for_a_slow_disk();
    const std::lock_guard guard(one_at_a_time);
    const std::string how = fate_of("sync:" + name);
    if (how.empty() && fs::is_directory(path_of(file))) {
        for (const auto& entry : fs::directory_iterator(path_of(file))) {
            const std::ofstream mark(
                kept(name + "%" + entry.path().filename().string() + ".named"));
        }
    }
    std::ifstream dirty(kept(name + ".dirty"));
    for (off_t at = 0, bytes = 0; how.empty() && dirty >> at >> bytes;)
        make_durable(file, name, at, bytes);
    std::error_code error;
    const auto bytes = fs::file_size(path_of(file), error);
    if (how.empty() && !error && fs::file_size(kept(name + ".synced"), error) > bytes)
        fs::resize_file(kept(name + ".synced"), bytes, error);
    // Also after a failure, as on ext4 and XFS: the next sync succeeds without these bytes.
    fs::remove(kept(name + ".dirty"));
    return how.empty() ? 0 : failure(how);
}

bool fails(const char* call, int file) {
    const std::string name = name_of(file);
    if (name.empty()) return false;
    const std::lock_guard guard(one_at_a_time);
    const std::string how = fate_of(call + name);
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
        const std::lock_guard guard(one_at_a_time);
        const std::string how = fate_of("rename:" + old_name);
        if (!how.empty()) return failure(how);
        const std::string new_name = name_of(to_folder, to);
        // What is kept of a part stays under its old name, too: a kill may come before the rename.
        if (old_name.ends_with(".part")) {
            ::unlink(kept(new_name + ".synced").c_str());
            if (::link(kept(old_name + ".synced").c_str(), kept(new_name + ".synced").c_str()) != 0)
                std::abort();
            const std::ofstream mark(kept(new_name + ".was"));
        } else {
            ::unlink(kept(new_name + ".was").c_str());
            const auto carry = [&](const char* suffix) {
                ::renameat2(AT_FDCWD, kept(old_name + suffix).c_str(), AT_FDCWD,
                            kept(new_name + suffix).c_str(), 0);
            };
            // Behind a kill in between, a power failure must not mix pages of the two files.
            ::unlink(kept(new_name + ".dirty").c_str());
            carry(".synced");
            if (::renameat2(from_folder, from, to_folder, to, 0) != 0) return -1;
            carry(".dirty");
            return 0;
        }
    }
    return ::renameat2(from_folder, from, to_folder, to, 0);
}

// A later file of that name begins with nothing.
int unlinkat(int folder, const char* path, int flags) noexcept {
    const std::string name = name_of(folder, path);
    for (const char* suffix : {".named", ".synced", ".dirty", ".was"}) {
        if (!name.empty()) ::unlink(kept(name + suffix).c_str());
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
    const bool is_hole = (mode & FALLOC_FL_PUNCH_HOLE) != 0;
    if (fails(is_hole ? "hole:" : "reserve:", file)) return -1;
    if (const std::string name = name_of(file); is_hole && !name.empty()) {
        const int synced = ::open(kept(name + ".synced").c_str(), O_WRONLY);
        ::syscall(SYS_fallocate, synced, mode, at, bytes);
        ::close(synced);
    }
    return static_cast<int>(::syscall(SYS_fallocate, file, mode, at, bytes));
}

}  // extern "C"
