#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "core/gateway.h"

namespace gavel::api {

class Mailbox;

// Confirms that the linearizable streams of one HTTP thread are current, with one linearizable
// read for all of them. The WatchHub owns it. It is idle while there is no such stream.
class StreamConfirmer {
public:
    // The libraries leave a stream after 3.5 s of silence, and promise 4.5 s for a cache.
    static constexpr std::chrono::milliseconds interval{1'500};

    class Listener {
    public:
        virtual ~Listener() = default;
        virtual bool gone() const = 0;
        // Every write that was completed before `as_of` is at or below `applied`, and has passed
        // the hub.
        virtual void confirm(std::chrono::steady_clock::time_point as_of,
                             statemachine::Revision applied) = 0;
    };

    // The stream takes part in every round that starts from now on.
    void add(std::weak_ptr<Listener> stream, core::Gateway& gateway, Mailbox& mailbox);

private:
    void start_round(core::Gateway& gateway, Mailbox& mailbox);

    std::vector<std::weak_ptr<Listener>> streams_;
    std::shared_ptr<void> next_round_;  // This timer is null while the confirmer is idle.
};

}  // namespace gavel::api
