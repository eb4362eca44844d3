#pragma once

#include "paxos/records.h"

namespace gavel::paxos {

// Puts together what the two environments hold after a crash: the log's memory and the slot up to
// which the state is durable. Pure: the simulator recovers its members with the same function.
//
// The chosen prefix is the larger of both. Entries at or below `applied` may be missing; what is
// faulty there counts as cut. A hole above `applied` but below the log's prefix is faulty: it was
// there once.
Durable recover(Durable log, Slot applied);

// The last slot up to which the log has a chosen value for each slot above `executed`.
Slot chosen_without_a_gap(const Durable& log, Slot executed);

// Replays one record onto the memory, as writing it to the log and reading it back would.
void replay(const Record& record, Durable& onto);

}  // namespace gavel::paxos
