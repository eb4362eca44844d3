#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/state/dirty_rows.h"
#include "paxos/types.h"
#include "proto/peer_message.h"
#include "statemachine/machine.h"

namespace gavel::core {

// What a machine has executed beyond the state on the disk, before a core gets it.
struct Replayed {
    std::uint64_t slots{};
    std::uint64_t cost{};
    bool disk_lacks_founding{};
    std::vector<proto::StateHash> hashes{};
    std::unique_ptr<DirtyRows> dirty = std::make_unique<DirtyRows>();
};

// A start executes the chosen part of its log again, slice by slice. So it needs no memory for all
// of that log, and the three steps can run on three threads. A core executes what is left. Pure.
class Replay {
public:
    using Entries = std::vector<std::optional<statemachine::Entry>>;  // None: a no-op.
    using Rows = std::vector<statemachine::Row>;

    // Ends before a command that a program of that level cannot decode.
    static Entries decode(std::span<const paxos::Value> values, statemachine::FormatLevel level);
    // In the machine's next slots. What `changed` gets is for note(), in that order.
    void execute(const Entries& entries, statemachine::Machine& machine,
                 const std::function<void(Rows)>& changed);
    // May run beside execute().
    void note(Rows rows) const;

    Replayed finish() && { return std::move(replayed_); }

private:
    Replayed replayed_;
};

}  // namespace gavel::core
