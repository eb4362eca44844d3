#include "cli/client/default_socket.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

namespace gavel::cli {
namespace {

namespace fs = std::filesystem;

struct DirectoryTrust {
    bool has_trusted_owner{};  // Root or the caller owns it.
    bool is_owner_only{};      // Only its owner can write to it.
    bool is_sticky{};          // No user can replace another user's entry.
};

// All three flags are false if the path is missing or is not a directory.
DirectoryTrust inspect_directory(const fs::path& path) {
    struct stat found {};
    if (::lstat(path.c_str(), &found) != 0 || !S_ISDIR(found.st_mode)) return {};
    return {.has_trusted_owner = found.st_uid == 0 || found.st_uid == ::geteuid(),
            .is_owner_only = (found.st_mode & (S_IWGRP | S_IWOTH)) == 0,
            .is_sticky = (found.st_mode & S_ISVTX) != 0};
}

// The service's user may own the directory, provided that only root or the caller can have created
// it.
bool is_trusted_directory(const fs::path& folder) {
    const DirectoryTrust last = inspect_directory(folder);
    if (!last.is_owner_only ||
        !(last.has_trusted_owner || inspect_directory(folder.parent_path()).is_owner_only))
        return false;
    for (fs::path above = folder; above != above.root_path();) {
        above = above.parent_path();
        const DirectoryTrust each = inspect_directory(above);
        if (!each.has_trusted_owner || !(each.is_owner_only || each.is_sticky)) return false;
    }
    return true;
}

}  // namespace

std::optional<std::string> find_default_socket(const std::string& runtime_folder) {
    std::error_code error;
    const fs::path folder = fs::canonical(runtime_folder, error) / "gavel";
    if (error || !is_trusted_directory(folder)) return std::nullopt;
    const fs::path path = folder / "gaveld.sock";
    return fs::is_socket(fs::symlink_status(path, error)) ? std::optional(path) : std::nullopt;
}

}  // namespace gavel::cli
