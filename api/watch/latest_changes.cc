#include "api/watch/latest_changes.h"

#include <utility>
#include <variant>

#include "base/invariant.h"
#include "core/watch/watch_filter.h"

namespace gavel::api {
namespace {

using statemachine::Event;

// Several sessions may hold one lock. A newline is a safe separator, because no name contains
// control characters.
std::string coalescing_key(const Event& event) {
    using Lock = statemachine::LockEvent;
    if (const auto* lock = std::get_if<Lock>(&event.body)) {
        // This event names a session too, but must not replace the event that reports its loss of
        // the lock.
        if (lock->change == Lock::Change::delay_ended) return lock->lock + "\n";
        return lock->lock + "\n" + std::to_string(lock->session);
    }
    if (const auto* member = std::get_if<statemachine::MemberEvent>(&event.body)) {
        return "\n" + std::to_string(member->member);
    }
    return std::string(core::subject_of(event.body).name);
}

// This includes the entries in both maps.
std::size_t entry_bytes(const std::string& key) { return 2 * key.size() + sizeof(Event) + 128; }

std::size_t value_bytes_of(const Event& event) {
    const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body);
    return put != nullptr ? put->value->value.size() : 0;
}

}  // namespace

void LatestChanges::record(const Event& event) {
    auto key = coalescing_key(event);
    const auto previous = sequences_.find(key);
    if (previous != sequences_.end()) erase(events_.find(previous->second));
    bytes_ += entry_bytes(key);
    value_bytes_ += value_bytes_of(event);
    events_.emplace(++last_, event);
    sequences_.emplace(std::move(key), last_);
}

Event LatestChanges::take() {
    invariant(!events_.empty(), "a change is taken where there is one");
    Event first = events_.begin()->second;
    erase(events_.begin());
    return first;
}

void LatestChanges::erase(std::map<Sequence, Event>::iterator at) {
    const auto key = coalescing_key(at->second);
    bytes_ -= entry_bytes(key);
    value_bytes_ -= value_bytes_of(at->second);
    sequences_.erase(key);
    events_.erase(at);
}

}  // namespace gavel::api
