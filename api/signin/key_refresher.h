#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "alarms/alarm.h"
#include "api/access/access_options.h"
#include "api/signin/key_set.h"
#include "base/descriptor.h"
#include "core/gateway.h"

namespace gavel::api::signin {

// Keeps the keys current of the issuers that have a `keys_url`. Every member fetches them on
// threads of its own, and stores a changed set on condition that the issuer is still at the
// revision that it fetched for. The service owns it, and any thread may call it.
class KeyRefresher {
public:
    static constexpr std::chrono::minutes refresh_interval{5};
    static constexpr std::chrono::seconds retry_interval{30};
    // Any client can cause a request, so they are at least this far apart for each issuer.
    static constexpr std::chrono::seconds request_interval{10};
    // Administrators may start as many downloads again.
    static constexpr std::size_t refreshes_max = 4;

    using Audit = std::function<void(const AuditRecord&)>;

    explicit KeyRefresher(Audit audit = {}) : audit_(std::move(audit)) {}
    ~KeyRefresher() { stop(); }
    void start(core::Gateway& gateway);
    // Interrupts the downloads. The refresher must outlive the gateway's callbacks.
    void stop();

    // Downloads the keys without storing them, and calls `done` on another thread. It returns false
    // and does nothing if too many downloads are in progress.
    bool fetch(statemachine::Issuer issuer, std::function<void(Result<KeySet, Unfit>)> done);
    // Asks for an early refresh. Returns whether one is pending.
    bool request(const std::string& name);
    std::vector<Alarm> alarms() const;

private:
    using Clock = std::chrono::steady_clock;
    struct Schedule {
        Clock::time_point due{};
        Clock::time_point next_request{};
        statemachine::Revision revision{};  // The last refresh was for this revision of the issuer.
        bool is_running{};
        bool is_requested{};
        std::string error{};  // This says why the last refresh failed.
    };

    void run();
    void start_due_refreshes();
    void refresh(statemachine::Issuer issuer, bool was_requested);
    void finish(const std::string& name, bool serves_request, Clock::duration pause,
                std::string error = {});

    const Audit audit_;
    core::Gateway* gateway_{};
    Descriptor interrupt_{};
    std::thread scheduler_{};
    std::condition_variable wake_{};

    mutable std::mutex mutex_;  // This guards the members below.
    bool is_started_{};
    std::map<std::string, Schedule> schedules_{};
    std::list<std::future<void>> downloads_{};
};

}  // namespace gavel::api::signin
