#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/call.h"
#include "api/http.h"
#include "api/watch/watch_hub.h"
#include "api/watch/watch_snapshot.h"

namespace gavel::api {

// Changes of the past, as the core thread gives them out: some at a time, for many may ask for
// many.
struct HistoryPiece {
    std::vector<statemachine::Ptr<statemachine::Change>> changes{};
    statemachine::Revision through{};  // All above where it began, up to here.
    bool is_last{};                    // There was no more when it was read.
    bool compacted{};                  // Where it was to begin is not kept any more.

    // What a search of the largest revision from `first` on costs, as Mailbox::in_turn counts. 0:
    // so little that it needs no turn.
    std::size_t weight_from(std::size_t first, const WatchFilter& filter) const;

    // A stream keeps its piece alive for as long as its client takes to read it.
    static constexpr std::size_t bytes_for_a_stream = 512U << 10U;

    // It ends with the revision that reaches `bytes`, or the number of events that one look may
    // take.
    static HistoryPiece read(const statemachine::Machine& state, statemachine::Revision after,
                             std::size_t bytes);
};

// An event stream in the making: what its call, its filter and its places are.
struct NewStream {
    CallPtr call{};
    WatchFilter filter{};
    std::shared_ptr<void> place{};  // Among the bounded number of streams.
    WatchHub::Attention attention{};
    statemachine::Revision revision{};  // All that comes is above it, or is what is there.
    std::string first{};                // Is sent before all else.
    bool is_far_behind{};               // Its position may soon be forgotten.
};

Response stream_head();

// First the history that begins with `piece`, read on as the client takes it, then what comes
// above. One that takes it more slowly than the history is forgotten is cut.
void begin_stream(NewStream stream, HistoryPiece piece);
// First what is there, in pieces likewise, of which `piece` is the first. A bookmark closes it: at
// its revision all that was sent is what is there, and it goes on with what comes above that.
void begin_stream(NewStream stream, std::shared_ptr<const Snapshot> snapshot,
                  const Snapshot::Piece& piece);

// The data of an event that says nothing but where the stream stands.
std::string position_data(statemachine::Revision revision);

}  // namespace gavel::api
