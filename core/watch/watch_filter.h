#pragma once

#include <compare>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/machine.h"
#include "statemachine/subject.h"

namespace gavel::core {

// What a watcher wants to see: keys and locks by prefix, keys by name, the members.
struct WatchFilter {
    std::vector<std::string> prefixes{};
    std::vector<std::string> keys{};
    std::vector<std::string> locks{};  // Prefixes of lock names.
    bool members{};
    std::vector<std::string> lock_names{};  // What rights leave of a prefix.

    std::size_t names() const {
        return prefixes.size() + keys.size() + locks.size() + lock_names.size();
    }
    // Sorts the names, and leaves out those that a prefix covers.
    void tidy();
    // Of a filter that is tidy.
    bool matches(const statemachine::EventBody& body) const;
    bool matches_lock(std::string_view name) const;
    // The result points into this filter.
    std::vector<statemachine::Selector> selectors() const;
    // Returns the revision above which the history has every change that matches.
    statemachine::Revision history_floor(const statemachine::Machine& state) const;
    auto operator<=>(const WatchFilter&) const = default;
};

using statemachine::Subject;
using statemachine::subject_of;

}  // namespace gavel::core
