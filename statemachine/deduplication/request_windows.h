#pragma once

#include <cstdint>
#include <vector>

#include "statemachine/limits.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Executes each request of a member at most once, although the member resends it until it has been
// applied. Machine owns it, from level 9 on.
//
// No outcome is kept. A member applies every slot of its run in order, so it responds from the
// first execution, and a member that installs a snapshot starts a new run. Member 0 stands for the
// cluster itself, whose requests are always executed.
class RequestWindows {
public:
    RequestWindows(const Limits& limits, Globals& globals)
        : size_(limits.request_window), windows_(globals.request_windows) {}

    // Records the request. Returns false if it was executed before, or is too old to know that.
    bool admit(const RequestId& request);
    // Returns false also for a request that is too old.
    bool has_executed(const RequestId& request) const;

    // Drops the windows of the members that have left the cluster.
    void forget(const auto& is_gone) {
        std::erase_if(windows_, [&](const RequestWindow& one) { return is_gone(one.member); });
    }

    // Returns whether commands can have left these windows.
    bool is_valid() const;

private:
    std::size_t bitmap_bytes() const { return (size_ + 7) / 8; }
    bool covers(const RequestWindow& window, const RequestId& request) const;
    bool is_marked(const RequestWindow& window, std::uint64_t number) const;
    void mark(RequestWindow& window, std::uint64_t number, bool is_executed) const;
    void advance(RequestWindow& window, const RequestId& request) const;

    std::uint64_t size_;
    std::vector<RequestWindow>& windows_;
};

}  // namespace gavel::statemachine
