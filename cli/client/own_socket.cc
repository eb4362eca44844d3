#include "cli/client/own_socket.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

namespace gavel::cli {
namespace {

namespace fs = std::filesystem;

struct Folder {
    bool is_ours{};  // Root or the caller owns it.
    bool is_closed{};  // Only its owner can write to it.
    bool is_sticky{};  // No user can replace another user's entry.
};

// All three flags are false if the path is missing or is not a directory.
Folder look_at(const fs::path& path) {
    struct stat found {};
    if (::lstat(path.c_str(), &found) != 0 || !S_ISDIR(found.st_mode)) return {};
    return {.is_ours = found.st_uid == 0 || found.st_uid == ::geteuid(),
            .is_closed = (found.st_mode & (S_IWGRP | S_IWOTH)) == 0,
            .is_sticky = (found.st_mode & S_ISVTX) != 0};
}

// The service's user may own the directory, provided that only root or the caller can have created
// it.
bool is_made_by_us(const fs::path& folder) {
    const Folder last = look_at(folder);
    if (!last.is_closed || !(last.is_ours || look_at(folder.parent_path()).is_closed)) return false;
    for (fs::path above = folder; above != above.root_path();) {
        above = above.parent_path();
        const Folder each = look_at(above);
        if (!each.is_ours || !(each.is_closed || each.is_sticky)) return false;
    }
    return true;
}

}  // namespace

std::optional<std::string> find_own_socket(const std::string& runtime_folder) {
    std::error_code error;
    const fs::path folder = fs::canonical(runtime_folder, error) / "gavel";
    if (error || !is_made_by_us(folder)) return std::nullopt;
    const fs::path path = folder / "gaveld.sock";
    return fs::is_socket(fs::symlink_status(path, error)) ? std::optional(path) : std::nullopt;
}

}  // namespace gavel::cli
