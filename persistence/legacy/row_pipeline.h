#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <variant>
#include <vector>

#include "statemachine/keys/key_view.h"
#include "statemachine/state.h"

namespace gavel::persistence {

// Passes LMDB rows from a thread that reads and verifies them to the thread that builds the state.
// Each thread does about half of the work of a start.
class RowPipeline {
public:
    using Item = std::variant<statemachine::KeyView, statemachine::Row>;

    // Calls `read` on a new thread, and `take` on this thread for each added item, in order. An
    // exception from either is rethrown here after both have finished.
    static void run(const std::function<void(RowPipeline&)>& read,
                    const std::function<void(Item&)>& take);

    // The data behind a view must stay valid until run() returns.
    void add(Item item);

private:
    using Batch = std::vector<Item>;

    RowPipeline() = default;
    void flush();
    void end(bool& side);
    bool receive(Batch& batch);

    Batch filling_;  // Only the reader thread uses this.
    std::mutex mutex_;
    std::condition_variable changed_;
    Batch ready_;
    bool reader_is_done_ = false;
    bool consumer_is_done_ = false;
};

}  // namespace gavel::persistence
