#include "persistence/state/row_folder.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr std::uint64_t directory_entry_bytes = 64U << 10U;

// Connections may have used up all descriptors, but excess connections are closed soon.
Descriptor open_with_retry(int folder, const char* name, int flags) {
    constexpr int tries_max = 10'000;
    for (int tries = 0;; ++tries) {
        const int file = ::openat(folder, name, flags | O_CLOEXEC, 0600);
        if (file >= 0 || (errno != EMFILE && errno != ENFILE) || tries == tries_max)
            return Descriptor(file);
        ::usleep(1'000);
    }
}

Descriptor open_row_folder(const std::filesystem::path& path) {
    Descriptor folder = open_with_retry(AT_FDCWD, path.c_str(), O_RDONLY | O_DIRECTORY);
    if (folder.get() < 0) throw DiskError{"open its directory", errno};
    return folder;
}

}  // namespace

RowFolder::RowFolder(const std::filesystem::path& path) : folder_(open_row_folder(path)) {}

Descriptor RowFolder::open(const std::string& name) const {
    Descriptor file = open_with_retry(folder_.get(), name.c_str(), O_RDONLY);
    if (file.get() < 0) throw DiskError{"open a row file", errno};
    return file;
}

Descriptor RowFolder::open_to_write(const std::string& name) const {
    Descriptor file = open_with_retry(folder_.get(), name.c_str(), O_WRONLY);
    if (file.get() < 0 && errno != ENOENT) throw DiskError{"open a row file", errno};
    return file;
}

bool RowFolder::lacks(const std::string& name) const {
    struct stat info {};
    return ::fstatat(folder_.get(), name.c_str(), &info, 0) != 0 && errno == ENOENT;
}

// XFS needs free blocks even for an empty file.
Descriptor RowFolder::create(const std::string& name) {
    for (;;) {
        Descriptor file = open_with_retry(folder_.get(), name.c_str(), O_RDWR | O_CREAT | O_TRUNC);
        if (file.get() < 0 && errno == ENOENT)
            file = Descriptor(::memfd_create("rows", MFD_CLOEXEC));
        if (file.get() >= 0) return file;
        reserve_.release_or_throw("create a row file", errno, directory_entry_bytes);
    }
}

void RowFolder::write(const Descriptor& file, std::string_view bytes, std::uint64_t at) {
    const std::uint64_t total = bytes.size();
    reserve_.before_write(total);
    while (!bytes.empty()) {
        const ssize_t written =
            ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
        if (written > 0) {
            bytes.remove_prefix(static_cast<std::size_t>(written));
            at += static_cast<std::uint64_t>(written);
        } else if (const int code = written == 0 ? ENOSPC : errno; code != EINTR) {
            reserve_.release_or_throw("write a row file", code, bytes.size());
        }
    }
    reserve_.after_write(total);
}

bool RowFolder::rename(const std::string& from, const std::string& to) {
    while (::renameat(folder_.get(), from.c_str(), folder_.get(), to.c_str()) != 0) {
        if (errno == ENOENT) return false;
        reserve_.release_or_throw("rename a row file", errno, directory_entry_bytes);
    }
    return true;
}

std::uint64_t RowFolder::remove(const std::string& name) const noexcept {
    struct stat info {};
    ::fstatat(folder_.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW);
    const bool is_deleted = ::unlinkat(folder_.get(), name.c_str(), 0) == 0;
    return is_deleted ? static_cast<std::uint64_t>(info.st_size) : 0;
}

bool RowFolder::punch_hole(const std::string& name, std::uint64_t bytes) {
    const Descriptor file = open_with_retry(folder_.get(), name.c_str(), O_WRONLY);
    constexpr int hole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (::fallocate(file.get(), hole, 0, static_cast<off_t>(bytes)) == 0) return true;
    if (errno == EOPNOTSUPP) supports_holes_ = false;
    return false;
}

void RowFolder::sync() const {
    if (::fsync(folder_.get()) != 0) throw DiskError{"sync its directory", errno};
}

void RowFolder::sync_free_space() const {
    try {
        sync();
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
    }
}

}  // namespace gavel::persistence
