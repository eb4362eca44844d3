#pragma once

#include <cstddef>
#include <vector>

#include "core/watch/watch_filter.h"
#include "statemachine/machine.h"

namespace gavel::api {

// Changes of the past, as the core thread gives them out: some at a time, for many may ask for
// many.
struct HistoryPiece {
    std::vector<statemachine::Ptr<statemachine::Change>> changes{};  // Some may not match.
    statemachine::Revision through{};  // All above where it began, up to here.
    bool is_last{};                    // There was no more when it was read.
    bool compacted{};                  // Where it was to begin is not kept any more.

    // What a search of the largest revision from `first` on costs, as Mailbox::in_turn counts. 0:
    // so little that it needs no turn.
    std::size_t weight_from(std::size_t first, const core::WatchFilter& filter) const;

    // A stream keeps its piece alive for as long as its client takes to read it.
    static constexpr std::size_t bytes_for_a_stream = 512U << 10U;

    // It ends with the revision that reaches `bytes`, or the number of events that one look may
    // take.
    static HistoryPiece read(const statemachine::Machine& state, const core::WatchFilter& filter,
                             statemachine::Revision after, std::size_t bytes);
};

}  // namespace gavel::api
