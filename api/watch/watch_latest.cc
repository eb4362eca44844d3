#include "api/watch/watch_latest.h"

#include <utility>
#include <variant>

#include "api/watch/watch_filter.h"
#include "base/invariant.h"

namespace gavel::api {
namespace {

using statemachine::Event;

// Several sessions may hold one lock. No name has a control character.
std::string identity_of(const Event& event) {
    using Lock = statemachine::LockEvent;
    if (const auto* lock = std::get_if<Lock>(&event.body)) {
        // Names a session, too, and says nothing of its hold: that it lost the lock is still to be
        // told.
        if (lock->change == Lock::Change::delay_ended) return lock->lock + "\n";
        return lock->lock + "\n" + std::to_string(lock->session);
    }
    if (const auto* member = std::get_if<statemachine::MemberEvent>(&event.body)) {
        return "\n" + std::to_string(member->member);
    }
    return std::string(subject_of(event.body).name);
}

// With its places in both maps.
std::size_t room_of(const std::string& identity) {
    return 2 * identity.size() + sizeof(Event) + 128;
}

std::size_t value_bytes_of(const Event& event) {
    const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body);
    return put != nullptr ? put->value->value.size() : 0;
}

}  // namespace

void LatestChanges::note(const Event& event) {
    auto identity = identity_of(event);
    const auto before = numbers_.find(identity);
    if (before != numbers_.end()) erase(events_.find(before->second));
    bytes_ += room_of(identity);
    value_bytes_ += value_bytes_of(event);
    events_.emplace(++last_, event);
    numbers_.emplace(std::move(identity), last_);
}

Event LatestChanges::take() {
    invariant(!events_.empty(), "a change is taken where there is one");
    Event first = events_.begin()->second;
    erase(events_.begin());
    return first;
}

void LatestChanges::erase(std::map<Number, Event>::iterator at) {
    const auto identity = identity_of(at->second);
    bytes_ -= room_of(identity);
    value_bytes_ -= value_bytes_of(at->second);
    numbers_.erase(identity);
    events_.erase(at);
}

}  // namespace gavel::api
