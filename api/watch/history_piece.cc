#include "api/watch/history_piece.h"

#include <algorithm>
#include <utility>

namespace gavel::api {

namespace {

constexpr std::size_t piece_events = 1'024;

}  // namespace

HistoryPiece HistoryPiece::read(const statemachine::Machine& state, const core::WatchFilter& filter,
                                statemachine::Revision after, std::size_t bytes) {
    HistoryPiece piece{.through = state.revision(), .is_last = true};
    piece.compacted = after < state.globals().history_floor && after < filter.history_floor(state);
    if (piece.compacted) return piece;
    auto page = state.changes_after(after, filter.selectors(), {piece_events, bytes});
    piece.changes = std::move(page.changes);
    if (page.continues_after != 0 && page.continues_after < piece.through) {
        piece.through = page.continues_after;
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
