#include "api/process_use.h"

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

// Alerts on restarts compare it, so it must not move with the clock.
const std::time_t process_started_at = std::time(nullptr);

std::uint64_t count_open_files() {
    constexpr const char* folder = "/proc/self/fd";
    // Since Linux 6.2 the size is the count. A listing takes long with many clients.
    struct stat told {};
    if (::stat(folder, &told) == 0 && told.st_size > 0)
        return static_cast<std::uint64_t>(told.st_size);
    std::error_code error;
    std::uint64_t count = 0;
    for (std::filesystem::directory_iterator at(folder, error); !error && at != end(at);
         at.increment(error))
        ++count;
    return count > 0 ? count - 1 : 0;  // The listing has one itself.
}

// Numbered as in proc(5). The second field is a name, which may hold anything.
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

std::optional<ProcessUse> use_of_this_process() {
    const auto fields = read_stat();
    rlimit files{};
    if (!fields || ::getrlimit(RLIMIT_NOFILE, &files) != 0) return std::nullopt;
    const auto number = [&](std::size_t field) { return std::stoull(fields->at(field)); };
    return ProcessUse{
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
