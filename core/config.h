#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "core/leader/lease_book.h"
#include "core/membership/member_plan.h"
#include "core/requests/admission_queue.h"
#include "paxos/limits.h"
#include "paxos/options.h"

namespace gavel::core {

// The bounds of the core's queues. A request that does not fit is rejected at once.
struct CoreLimits {
    // Commands of this member's clients that are not executed yet. The core keeps this below the
    // state's request window.
    std::size_t submissions = 4'000;
    std::size_t waits = 20'000;         // Clients of this member that wait for a lock.
    std::size_t operator_reserve = 64;  // Operators may exceed the two limits above by this.
    std::size_t reads = 20'000;
    std::size_t keep_alives = 20'000;
    std::size_t lease_questions = 1'000;   // This bounds those sent, and those a leader confirms.
    std::size_t hand_overs = 64;           // Leadership transfers that clients have requested.
    std::size_t queued_commands = 16'384;  // Commands that wait at the leader for the window.
    std::size_t queued_bytes = 64 << 20;
    std::size_t batch = statemachine::commands_per_slot_max;  // Commands in one slot.
    // A member without any state executes at most so many slots. Beyond that it fetches a snapshot,
    // which is much faster because the state is smaller than the log that led to it.
    std::uint64_t replayed = 10'000;
    // A member that lags by more commands becomes the leader only by a forced transfer.
    std::uint64_t successor_lag = caught_up_lag_max;
    LeaseBook::Pace pace{};  // This spreads timers that are due together over several ticks.
    AdmissionQueue::Limits admission{};
    LockAdmissionQueue::Limits lock_admission{};
    // A turn executes commands up to this cost (statemachine/rules/rules.h). It goes on while more
    // than `unexecuted` commands or `unexecuted_bytes` would be left for the next turn.
    std::uint64_t turn_cost = 1 << 20;
    std::size_t unexecuted = 1'024;
    std::size_t unexecuted_bytes = 16 << 20;
};

struct CoreConfig {
    paxos::MemberId self{};
    std::uint64_t boot{};
    std::uint64_t incarnation{};  // This identifies the data directory.
    std::uint64_t seed{};
    paxos::Options protocol{};
    bool elections = true;  // Only tests clear this. The member then campaigns only on request.
    std::string client_address{};
    std::string version{};
    // Only tests lower this, to make the core behave like an older program.
    statemachine::FormatLevel newest_level = statemachine::newest_level;
    // The data directory's mark. That of a new cluster is the newest level.
    statemachine::FormatLevel marked = newest_level;
    CoreLimits limits{};
    paxos::Limits paxos_limits{};
    // These slots are executed as no-ops if their commands cannot be decoded. All members must name
    // the same slots.
    std::set<paxos::Slot> skipped{};
};

}  // namespace gavel::core
