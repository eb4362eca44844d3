#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/budget.h"
#include "api/http.h"
#include "api/watch/event_text.h"
#include "core/gateway.h"
#include "core/watch/watch_filter.h"
#include "statemachine/state.h"

namespace gavel::api {

// The events that one batch of changes holds for one filter. Rendered at most once, however many
// watch it; valid only during the call that hands it over.
class Matched {
public:
    Matched(std::vector<const statemachine::Event*> events, core::HistoryId history)
        : events_(std::move(events)), history_(history) {}

    const std::vector<const statemachine::Event*>& events() const { return events_; }
    // As they go over an event stream; whole revisions.
    std::string text(Values values) const;
    // The same, one for all who ask. Null: it is large, and the budget is overdrawn.
    const std::shared_ptr<const std::string>& text(Values values, Budget& budget) const;
    // The answer to long polls, which `make` makes for the first of them: one and the same for all.
    template <class Make>
    const Response& answer(Make make) const {
        if (!answer_) answer_ = make();
        return *answer_;
    }

private:
    std::vector<const statemachine::Event*> events_;
    core::HistoryId history_;
    mutable std::shared_ptr<const std::string> text_{};
    mutable std::shared_ptr<const std::string> text_in_base64_{};
    mutable std::optional<Response> answer_{};
};

// Those events of `changes`, oldest first, that `filter` wants.
std::vector<const statemachine::Event*> select(
    const core::WatchFilter& filter,
    const std::vector<statemachine::Ptr<statemachine::Change>>& changes);

// What their text takes, about.
std::size_t bytes_of(const statemachine::Event& event);
std::size_t bytes_of(const std::vector<const statemachine::Event*>& events);

}  // namespace gavel::api
