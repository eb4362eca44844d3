#include "api/process_stats.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace gavel::api {
namespace {

// The time is taken once, because alerts on restarts compare it and it must not move with the
// clock.
const std::time_t process_started_at = std::time(nullptr);

std::uint64_t count_open_files() {
    constexpr const char* directory = "/proc/self/fd";
    // Since Linux 6.2 the directory's size is the number of open files. Listing it is slow with
    // many clients.
    struct stat info{};
    if (::stat(directory, &info) == 0 && info.st_size > 0)
        return static_cast<std::uint64_t>(info.st_size);
    std::error_code error;
    std::uint64_t count = 0;
    for (std::filesystem::directory_iterator at(directory, error); !error && at != end(at);
         at.increment(error))
        ++count;
    return count > 0 ? count - 1 : 0;  // The listing itself has one file open.
}

// The fields are numbered as in proc(5). The second is the process name, which may contain any
// character.
using StatFields = std::array<std::string, 25>;
std::optional<StatFields> read_stat() {
    std::string line;
    std::getline(std::ifstream("/proc/self/stat"), line);
    std::istringstream rest(line.substr(line.rfind(')') + 1));
    StatFields fields;
    for (std::size_t i = 3; i < fields.size(); ++i) rest >> fields.at(i);
    return rest ? std::optional(fields) : std::nullopt;
}

}  // namespace

std::optional<ProcessStats> read_process_stats() {
    const auto fields = read_stat();
    rlimit files{};
    if (!fields || ::getrlimit(RLIMIT_NOFILE, &files) != 0) return std::nullopt;
    const auto number = [&](std::size_t field) { return std::stoull(fields->at(field)); };
    return ProcessStats{
        .cpu_seconds = static_cast<double>(number(14) + number(15)) /
                       static_cast<double>(::sysconf(_SC_CLK_TCK)),
        .resident_bytes = number(24) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)),
        .virtual_bytes = number(23),
        .started_at = static_cast<std::uint64_t>(process_started_at),
        .open_files = count_open_files(),
        .open_files_max = files.rlim_cur,
        .threads = number(20)};
}

}  // namespace gavel::api
