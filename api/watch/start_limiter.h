#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

namespace gavel::api {

class Call;

// Starts the watches of one HTTP thread in batches. Thousands resume together after an outage, and
// each reads the history, so a write must not queue behind all of them. The next batch starts once
// the core has responded to a read that was sent after the previous batch. The WatchHub owns it.
class WatchStartLimiter {
public:
    static constexpr std::size_t batch = 128;

    // Runs `start` now or in a later batch, unless the client has disconnected. `start` must only
    // send a query to the core.
    void schedule(std::shared_ptr<Call> call, std::function<void()> start);

private:
    struct Waiting {
        std::shared_ptr<Call> call{};
        std::function<void()> start{};
    };

    void next_batch();
    void start_waiting();

    std::deque<Waiting> waiting_;
    std::size_t started_ = 0;   // This counts the watches of the current batch.
    std::size_t arrivals_ = 0;  // This counts the arrivals since the current batch began.
    bool awaits_core_ = false;
};

}  // namespace gavel::api
