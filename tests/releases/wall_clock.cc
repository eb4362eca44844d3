// Sets the wall clock of a process back by GAVEL_SECONDS_AGO, by LD_PRELOAD. With libfaketime a
// gaveld never gets ready.

#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
    const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
    if (result != 0 || clock != CLOCK_REALTIME) return result;
    if (const char* ago = std::getenv("GAVEL_SECONDS_AGO")) {
        time->tv_sec -= std::strtol(ago, nullptr, 10);
    }
    return 0;
}
