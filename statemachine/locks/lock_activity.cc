#include "statemachine/locks/lock_activity.h"

#include "statemachine/rows/rows.h"

namespace gavel::statemachine {

void collect_wait_events(const std::vector<Row>& changed, std::vector<WaitEvent>& events) {
    events.clear();
    for (const Row& row : changed) {
        if (row.key.table != Table::waiters) continue;
        if (const auto* waiter = std::get_if<Ptr<Waiter>>(&row.value)) {
            events.emplace_back(WaitQueued{*waiter});
        } else {
            events.emplace_back(WaitEnded{place_in(row.key)});
        }
    }
}

}  // namespace gavel::statemachine
