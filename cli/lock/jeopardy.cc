#include "cli/lock/jeopardy.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "cli/common/duration.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

// For people: whole milliseconds are noise, and more time than there is must not be promised.
std::string in_tenths(BootClock::duration duration) {
    const auto whole = std::chrono::floor<milliseconds>(duration).count();
    const auto tenths = std::max<std::int64_t>(whole, 0) / 100;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + "s";
}

std::string consequence(const Lease& lease, OnLost on_lost) {
    switch (on_lost) {
        case OnLost::term:
            return "sent SIGTERM, then SIGKILL " + in_tenths(lease.kill_due() - lease.term_due()) +
                   " later";
        case OnLost::kill:
            return "killed";
        case OnLost::none:
            break;
    }
    return "left running without the lock";
}

}  // namespace

Jeopardy::Jeopardy(std::string lock, std::string session, OnLost on_lost)
    : lock_(std::move(lock)), session_(std::move(session)), on_lost_(on_lost) {}

std::optional<std::string> Jeopardy::look(const Lease& lease, const std::string& trouble,
                                          BootClock::time_point now) {
    const bool late = now >= lease.jeopardy_due();
    if (late == in_jeopardy_) return std::nullopt;
    in_jeopardy_ = late;
    if (late) return begun(lease, trouble, now);
    return lock_ + " is no longer at risk: a keep-alive for session " + session_ + " was confirmed";
}

BootClock::time_point Jeopardy::next_look(const Lease& lease) const {
    return in_jeopardy_ ? BootClock::time_point::max() : lease.jeopardy_due();
}

std::string Jeopardy::begun(const Lease& lease, const std::string& trouble,
                            BootClock::time_point now) const {
    return lock_ + " is at risk: no keep-alive for session " + session_ +
           " has been confirmed for " + in_tenths(now - lease.confirmed) + "; in " +
           in_tenths(lease.loss_due(on_lost_) - now) +
           " the lock will be considered lost and the command will be " +
           consequence(lease, on_lost_) + (trouble.empty() ? "" : "; last error: " + trouble);
}

}  // namespace gavel::cli
