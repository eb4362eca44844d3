#include "api/watch/matched.h"

#include <variant>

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

const std::shared_ptr<const std::string>& Matched::text(Values values, Budget& budget) const {
    auto& shared = values == Values::in_base64 ? text_in_base64_ : text_;
    if (shared == nullptr && (!budget.is_overdrawn() || bytes_of(events_) <= Budget::small_bytes)) {
        shared = budget.hold(text(values));
    }
    return shared;
}

std::string Matched::text(Values values) const {
    std::string text;
    for (std::size_t i = 0; i < events_.size(); ++i) {
        const bool last =
            i + 1 == events_.size() || events_[i + 1]->revision != events_[i]->revision;
        text += stream_event(*events_[i], history_, last, values);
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
