#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>

#include "statemachine/state.h"

namespace gavel::api {

// Changes that are still to be told of, of each key, each member, each holder of a lock and each
// lock-delay the latest one only, in the order in which these came.
//
// So it takes room for what has changed, however often it has: the values in it are those that the
// state has, too. That ends when nothing is noted any more while the state goes on.
class LatestChanges {
public:
    void note(const statemachine::Event& event);
    // The one that came first. There is one.
    statemachine::Event take();

    std::size_t size() const { return events_.size(); }
    // What it takes, about, without the values; and these.
    std::size_t bytes() const { return bytes_; }
    std::size_t value_bytes() const { return value_bytes_; }

private:
    using Number = std::uint64_t;  // In the order of coming.

    void erase(std::map<Number, statemachine::Event>::iterator at);

    std::map<Number, statemachine::Event> events_{};
    std::unordered_map<std::string, Number> numbers_{};  // By what the event is about.
    Number last_{};
    std::size_t bytes_{};
    std::size_t value_bytes_{};
};

}  // namespace gavel::api
