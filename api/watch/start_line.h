#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

namespace gavel::api {

class Call;

// Lets the watches of one HTTP thread start a batch at a time. Thousands resume together after a
// break, and each costs the core and this thread a look at the history: a write must not find them
// all ahead of it. The next batch goes when an answer of the core has come back behind the last.
class StartLine {
public:
    static constexpr std::size_t batch = 128;

    // Runs `start` at once, or in its turn; never if the client has gone. It only asks the core.
    void enter(std::shared_ptr<Call> call, std::function<void()> start);

private:
    struct Waiting {
        std::shared_ptr<Call> call{};
        std::function<void()> start{};
    };

    void next_batch();
    void let_go();

    std::deque<Waiting> waiting_;
    std::size_t started_ = 0;  // Of the present batch.
    std::size_t entered_ = 0;  // Since it began.
    bool awaits_core_ = false;
};

}  // namespace gavel::api
