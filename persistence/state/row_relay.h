#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <variant>
#include <vector>

#include "statemachine/keys/key_view.h"
#include "statemachine/state.h"

namespace gavel::persistence {

// Hands the rows of LMDB from a thread that reads and verifies them to the one that builds the
// state. Each has about half of the work of a start.
class RowRelay {
public:
    using Item = std::variant<statemachine::KeyView, statemachine::Row>;

    // Calls `read` on a thread of its own, and `take` on this one with what that adds, in order.
    // What either of them throws is thrown here, once both have ended.
    static void run(const std::function<void(RowRelay&)>& read,
                    const std::function<void(Item&)>& take);

    // What a view points to must last until run() returns.
    void add(Item item);

private:
    using Batch = std::vector<Item>;

    RowRelay() = default;
    void hand_over();
    void end(bool& side);
    bool receive(Batch& batch);

    Batch filling_;  // The reader's own.
    std::mutex mutex_;
    std::condition_variable changed_;
    Batch ready_;
    bool reader_has_ended_ = false;
    bool taker_has_ended_ = false;
};

}  // namespace gavel::persistence
