#include "daemon/process/notify.h"

#include <systemd/sd-daemon.h>

#include <algorithm>

namespace gavel::daemon::notify {
namespace {

void tell_systemd(const std::string& state) { static_cast<void>(sd_notify(0, state.c_str())); }

}  // namespace

void ready() { tell_systemd("READY=1"); }

// A status is one line: what follows a line's end would be read as another assignment.
void status(std::string text) {
    const auto is_control = [](unsigned char c) { return c < 0x20; };
    std::ranges::replace_if(text, is_control, ' ');
    tell_systemd("STATUS=" + text);
}

void reloading() {
    const auto usec =
        std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
    tell_systemd("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(usec));
}

void stopping() { tell_systemd("STOPPING=1\nSTATUS=stopping"); }

void extend_timeout(std::chrono::microseconds by) {
    tell_systemd("EXTEND_TIMEOUT_USEC=" + std::to_string(by.count()));
}

std::optional<std::chrono::microseconds> watchdog_interval() {
    std::uint64_t usec = 0;
    if (sd_watchdog_enabled(0, &usec) <= 0 || usec < 2) return std::nullopt;
    return std::chrono::microseconds(usec / 2);
}

void watchdog() { tell_systemd("WATCHDOG=1"); }

}  // namespace gavel::daemon::notify
