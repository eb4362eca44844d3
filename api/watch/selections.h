#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "api/watch/matched.h"

namespace gavel::api {

// What filters want of one batch of changes. Each name or prefix has a list of its events, and a
// filter gets the union of its lists. Filters that get the same events share them and their text.
class Selections {
public:
    using List = std::size_t;

    // The next event of the batch. It has to outlive this object.
    void add(const statemachine::Event& event);
    List open_list();
    // The event that was added last belongs on that list.
    void note_last(List list);

    // Null: it is another large selection, and those before it have used up what a batch may cost.
    const Matched* unite(const std::vector<List>& lists, core::HistoryId history);

private:
    struct Noted {
        std::vector<std::size_t> events{};  // Places in the batch, ascending.
        std::size_t bytes{};
    };

    std::vector<const statemachine::Event*> events_{};
    std::size_t last_bytes_ = 0;
    std::size_t batch_bytes_ = 0;
    std::size_t spent_bytes_ = 0;
    std::vector<Noted> lists_{};
    std::map<std::vector<List>, const Matched*> by_lists_{};
    std::map<std::vector<std::size_t>, Matched> by_events_{};
};

}  // namespace gavel::api
