#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/descriptor.h"
#include "cli/client/client.h"
#include "cli/lock/handover.h"
#include "cli/lock/lease.h"

namespace gavel::cli {

// Keeps one session alive from a thread of its own, so that nothing else that blocks can make it
// late. `fd()` becomes readable when there is news: the session turns out to have ended or its
// lock to be broken, or a keep-alive was confirmed.
class SessionKeeper {
public:
    // `confirmed`: when the request that made the session was sent.
    SessionKeeper(std::vector<Endpoint> endpoints, std::string session,
                  std::chrono::milliseconds ttl, BootClock::time_point confirmed);
    // Stops; the session itself is left alone.
    ~SessionKeeper();
    SessionKeeper(const SessionKeeper&) = delete;
    SessionKeeper& operator=(const SessionKeeper&) = delete;

    // A session with further locks outlives an immediate break of this one. The looks
    // have a thread and a client of their own, so that they cannot hold up or misdirect a
    // keep-alive. The lookout is that thread's until this object is no more.
    void look_out_with(BreakDetector& lookout);

    Lease lease() const;
    // Why the last keep-alive failed; empty when it did not.
    std::string trouble() const;
    int fd() const { return news_.get(); }
    // From now on `fd()` tells of later news.
    void take_news() const;

private:
    void run();
    // One keep-alive; when to send the next.
    BootClock::time_point keep_alive();
    void look_out(BreakDetector& lookout);

    const std::string session_;
    const Descriptor stop_;
    const Descriptor news_;
    const std::vector<Endpoint> endpoints_;
    Client client_;
    mutable std::mutex mutex_;  // Guards lease_ and trouble_.
    Lease lease_;
    std::string trouble_{};
    std::thread thread_;
    std::thread looker_{};
};

}  // namespace gavel::cli
