// This LD_PRELOAD library sets the wall clock back by GAVEL_SECONDS_AGO, or by the number in the
// file GAVEL_CLOCK_FILE, which may be replaced at any time. libfaketime is not used because gaveld
// never becomes ready under it.

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <ctime>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
    const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
    if (result != 0 || clock != CLOCK_REALTIME) return result;
    if (const char* ago = std::getenv("GAVEL_SECONDS_AGO")) {
        time->tv_sec -= std::strtol(ago, nullptr, 10);
    }
    if (const char* path = std::getenv("GAVEL_CLOCK_FILE")) {
        std::array<char, 32> ago{};
        const int file = ::open(path, O_RDONLY | O_CLOEXEC);
        if (::read(file, ago.data(), ago.size() - 1) > 0)
            time->tv_sec -= std::strtol(ago.data(), nullptr, 10);
        ::close(file);
    }
    return 0;
}
