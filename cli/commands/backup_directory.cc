#include "cli/commands/backup_directory.h"

#include <algorithm>
#include <ctime>
#include <functional>
#include <string>

#include "base/text_format.h"

namespace gavel::cli {
namespace {

using std::chrono::sys_seconds;

constexpr const char* name_format = "gavel-%Y%m%dT%H%M%SZ.backup";

std::string backup_name(sys_seconds time) { return format_utc(time, name_format); }

std::optional<sys_seconds> time_in(const std::string& name) {
    std::tm parts{};
    if (::strptime(name.c_str(), name_format, &parts) == nullptr) return std::nullopt;
    const sys_seconds time{std::chrono::seconds(::timegm(&parts))};
    return backup_name(time) == name ? std::optional(time) : std::nullopt;
}

}  // namespace

std::filesystem::path BackupDirectory::file_for(sys_seconds time) const {
    return folder_ / backup_name(time);
}

Result<std::vector<sys_seconds>, Complaint> BackupDirectory::times() const {
    std::vector<sys_seconds> found;
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder_, error); !error && at != end(at);
         at.increment(error)) {
        std::error_code gone;
        const auto time = time_in(at->path().filename());
        if (time && is_regular_file(at->symlink_status(gone))) found.push_back(*time);
    }
    if (error)
        return Complaint{"--keep requires a directory: " + folder_.string() + ": " +
                         error.message()};
    std::ranges::sort(found, std::greater());
    return found;
}

std::optional<Complaint> BackupDirectory::prune(std::uint64_t keep, sys_seconds fresh) const {
    const auto all = times();
    if (!all) return all.error();
    std::uint64_t kept = 1;
    for (const sys_seconds time : *all) {
        if (time >= fresh || ++kept <= keep) continue;
        std::error_code error;
        std::filesystem::remove(file_for(time), error);
        if (error)
            return Complaint{"cannot remove " + file_for(time).string() + ": " + error.message()};
    }
    return std::nullopt;
}

}  // namespace gavel::cli
