#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "api/watch/matched.h"

namespace gavel::api {

// Selects the events of one batch for each filter. Each name or prefix has a list of its events,
// and a filter gets the union of its lists. Filters with the same result share the events and their
// text. The WatchHub owns it and uses it only on its HTTP thread.
class Selections {
public:
    using List = std::size_t;

    // Adds the next event of the batch. The event must outlive this object.
    void add(const statemachine::Event& event);
    List new_list();
    // Appends the most recently added event to the list.
    void append_last_event(List list);

    // Returns null if the selection is new and large, and earlier ones have used up the batch's
    // budget.
    const Matched* unite(const std::vector<List>& lists, core::HistoryId history);

private:
    struct EventList {
        std::vector<std::size_t> events{};  // These are ascending positions in the batch.
        std::size_t bytes{};
    };

    std::vector<const statemachine::Event*> events_{};
    std::size_t last_bytes_ = 0;
    std::size_t batch_bytes_ = 0;
    std::size_t spent_bytes_ = 0;
    std::vector<EventList> lists_{};
    std::map<std::vector<List>, const Matched*> by_lists_{};
    std::map<std::vector<std::size_t>, Matched> by_events_{};
};

}  // namespace gavel::api
