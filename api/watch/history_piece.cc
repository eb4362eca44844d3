#include "api/watch/history_piece.h"

#include <algorithm>

#include "statemachine/history.h"

namespace gavel::api {

namespace {

constexpr std::size_t piece_changes = 1'024;  // Of history, read at a time.
constexpr std::size_t piece_events = 2'048;

}  // namespace

HistoryPiece HistoryPiece::read(const statemachine::Machine& state, const core::WatchFilter& filter,
                                statemachine::Revision after, std::size_t bytes) {
    HistoryPiece piece{.through = state.applied(), .is_last = true};
    piece.compacted = after < state.globals().history_floor && after < filter.history_floor(state);
    if (piece.compacted) return piece;
    auto& changes = piece.changes;
    changes = state.history(after, piece_changes);
    std::size_t count = 0;
    for (std::size_t events = 0, taken = 0;
         count < changes.size() && events < piece_events && taken < bytes; ++count) {
        events += changes[count]->events.size();
        if (events < piece_events) taken += statemachine::footprint(*changes[count]);
    }
    if (count < changes.size() || count == piece_changes) {
        changes.resize(count);
        piece.through = changes.back()->revision;
        piece.is_last = false;
    }
    return piece;
}

std::size_t HistoryPiece::weight_from(std::size_t first, const core::WatchFilter& filter) const {
    constexpr std::size_t few_events = 256;
    std::size_t events = 0;
    for (std::size_t at = first; at < changes.size(); ++at)
        events = std::max(events, changes[at]->events.size());
    // Large revisions are mostly of keys, and who watches none compares no names there.
    const std::size_t each = filter.keys.empty() && filter.prefixes.empty() ? 1 : 16;
    return events <= few_events ? 0 : events * each;
}

}  // namespace gavel::api
