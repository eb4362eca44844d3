#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>

#include "statemachine/state.h"

namespace gavel::api {

// Coalesces unsent changes. It keeps only the latest event of each key, member, lock holder and
// lock-delay, in order of arrival. Its size therefore depends on how many things changed, not on
// how often. It shares its values with the state as long as every change is recorded. A snapshot
// stream owns it and uses it only on its HTTP thread.
class LatestChanges {
public:
    void record(const statemachine::Event& event);
    // Removes and returns the oldest event, which must exist.
    statemachine::Event take();

    std::size_t size() const { return events_.size(); }
    // These return the approximate memory use without the values, and the size of the values.
    std::size_t bytes() const { return bytes_; }
    std::size_t value_bytes() const { return value_bytes_; }

private:
    using Sequence = std::uint64_t;  // Events are numbered in order of arrival.

    void erase(std::map<Sequence, statemachine::Event>::iterator at);

    std::map<Sequence, statemachine::Event> events_{};
    std::unordered_map<std::string, Sequence>
        sequences_{};  // The key is the event's coalescing key.
    Sequence last_{};
    std::size_t bytes_{};
    std::size_t value_bytes_{};
};

}  // namespace gavel::api
