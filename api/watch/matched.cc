#include "api/watch/matched.h"

#include <variant>

#include "api/watch/event_text.h"

namespace gavel::api {

using statemachine::Event;

std::size_t bytes_of(const Event& event) {
    const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body);
    return 128 + core::subject_of(event.body).name.size() +
           (put != nullptr ? put->value->value.size() : 0);
}

std::size_t bytes_of(const std::vector<const Event*>& events) {
    std::size_t bytes = 0;
    for (const Event* event : events) bytes += bytes_of(*event);
    return bytes;
}

const std::shared_ptr<const std::string>& Matched::text(Budget& budget) const {
    if (text_ == nullptr && (!budget.is_overdrawn() || bytes_of(events_) <= Budget::small_bytes)) {
        text_ = budget.hold(text());
    }
    return text_;
}

std::string Matched::text() const {
    std::string text;
    for (std::size_t i = 0; i < events_.size(); ++i) {
        const bool last =
            i + 1 == events_.size() || events_[i + 1]->revision != events_[i]->revision;
        text += stream_event(*events_[i], history_, last);
    }
    return text;
}

std::vector<const Event*> select(
    const core::WatchFilter& filter,
    const std::vector<statemachine::Ptr<statemachine::Change>>& changes) {
    std::vector<const Event*> events;
    for (const auto& change : changes) {
        for (const auto& event : change->events) {
            if (filter.matches(event.body)) events.push_back(&event);
        }
    }
    return events;
}

}  // namespace gavel::api
