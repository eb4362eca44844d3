#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "core/gateway.h"
#include "core/policy/lifecycle.h"
#include "daemon/node/clients.h"
#include "daemon/node/disk_monitor.h"
#include "daemon/node/local_member.h"
#include "daemon/node/startup_queue.h"

namespace gavel::daemon {

// Passes each client request to the Core, queues it while the member starts, or rejects it. The
// requests are those of core::Gateway. Owned by the node and used only on the core thread.
class RequestDispatcher {
public:
    RequestDispatcher(LocalMember& member, const core::Lifecycle& lifecycle,
                      const DiskMonitor& monitor, Clients& clients)
        : member_(member), lifecycle_(lifecycle), monitor_(monitor), clients_(clients) {}

    void submit(core::Submission&& submission, std::function<void(core::SubmitResult)> done);
    void read(const core::ReadOptions& options, core::Query query);
    void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                    std::chrono::milliseconds timeout,
                    std::function<void(core::KeepAliveResult)> done);
    void leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds timeout,
                std::function<void(core::Leases)> done);
    void hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                   std::function<void(core::HandOverResult)> done);
    void begin_upgrade();

    // Dispatches the queued requests if the wait is over, and rejects those that have timed out.
    void release_queued() { queue_.release(startup_wait() == core::Lifecycle::Wait::none); }

    core::Lifecycle::Wait startup_wait() const;
    core::Failure rejection() const;

private:
    bool must_queue(std::chrono::milliseconds timeout) const;

    LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    const DiskMonitor& monitor_;
    Clients& clients_;
    StartupQueue queue_;
};

}  // namespace gavel::daemon
