#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "core/gateway.h"

namespace gavel::api {

class Mailbox;
class Stream;
class WatchHub;

// Confirms that the linearizable streams of one HTTP thread are current, with one linearizable
// read for all of them. The WatchHub owns it. It is idle while there is no such stream.
class StreamConfirmer {
public:
    // The libraries leave a stream after 3.5 s of silence, and promise 4.5 s for a cache.
    static constexpr std::chrono::milliseconds interval{1'500};

    explicit StreamConfirmer(WatchHub& hub) : hub_(hub) {}

    // The stream takes part in every round that starts from now on.
    void add(std::weak_ptr<Stream> stream, core::Gateway& gateway, Mailbox& mailbox);

private:
    void start_round(core::Gateway& gateway, Mailbox& mailbox);

    WatchHub& hub_;
    std::vector<std::weak_ptr<Stream>> streams_;
    std::shared_ptr<void> next_round_;  // This timer is null while the confirmer is idle.
};

}  // namespace gavel::api
