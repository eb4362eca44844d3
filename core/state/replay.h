#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "core/state/unwritten_state.h"
#include "paxos/types.h"
#include "proto/codec.h"
#include "proto/peer_message.h"
#include "statemachine/machine.h"

namespace gavel::core {

// What a machine has executed beyond the state on the disk, before it is passed to a Core.
struct Replayed {
    std::uint64_t slots{};
    std::uint64_t commands{};
    std::uint64_t cost{};
    bool disk_lacks_bootstrap{};
    std::vector<proto::StateHash> hashes{};
    std::unique_ptr<DirtyRows> dirty = std::make_unique<DirtyRows>();
};

// Executes the chosen part of the log again when a member starts. It works in slices, so the log
// need not fit into memory, and the three steps can run on three threads. The Core executes the
// rest.
class Replay {
public:
    using Entries = std::vector<proto::SlotCommands>;  // One for each slot.
    using Rows = std::vector<statemachine::Row>;

    // Stops before the first slot that a program of that level cannot decode.
    static Entries decode(std::span<const paxos::Value> values, statemachine::FormatLevel level);
    // Executes the entries in the machine's next slots. The rows that `changed` receives must be
    // passed to mark_dirty() in the same order.
    void execute(const Entries& entries, statemachine::Machine& machine,
                 const std::function<void(Rows)>& changed);
    // This may run concurrently with execute().
    void mark_dirty(Rows rows) const;

    Replayed finish() && { return std::move(replayed_); }

private:
    Replayed replayed_;
};

}  // namespace gavel::core
