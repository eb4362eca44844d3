#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/state.h"
#include "statemachine/subject.h"

// These types describe reads of the history.
namespace gavel::statemachine {

// Matches the events of one subject, or of all names that start with the subject's.
struct Selector {
    Subject subject{};
    bool is_prefix{};

    bool matches(const Subject& other) const {
        return other.kind == subject.kind &&
               (is_prefix ? other.name.starts_with(subject.name) : other.name == subject.name);
    }
};
using Selectors = std::span<const Selector>;

inline constexpr std::array all_subjects{Selector{{Subject::Kind::member}, true},
                                         Selector{{Subject::Kind::key}, true},
                                         Selector{{Subject::Kind::lock}, true}};

// A page ends with the change that reaches one of these.
struct PageSize {
    std::size_t events = SIZE_MAX;
    std::uint64_t bytes = UINT64_MAX;  // See footprint().
};

struct ChangePage {
    std::vector<Ptr<Change>> changes{};  // Oldest first.
    // The next page begins after this revision, even if this one is empty. 0: this is the last.
    Revision continues_after{};

    // Returns false if the page is full with this change.
    bool add(Ptr<Change> change, PageSize& left);
};

using EventVisitor = std::function<bool(const Event&)>;
using DeletedKeys = std::map<std::string_view, Revision>;

// Locks are acquired and released all the time.
inline bool is_routine(LockEvent::Change change) {
    return change == LockEvent::Change::acquired || change == LockEvent::Change::released;
}

// Returns the approximate size of a change. It is the same on every member.
std::uint64_t footprint(const Change& change);

// Returns the change that consists of these events, which belong to one revision.
Ptr<Change> change_of(std::vector<Event> events);

}  // namespace gavel::statemachine
