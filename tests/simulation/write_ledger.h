#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "statemachine/machine.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// The oracle of exactly-once writes. It records which keyed writes were executed and, unlike the
// state machine, forgets none. A logical write is identified by its key's fingerprint (WriteKeys).
// Owned by the Observer. Each check throws Failure.
class WriteLedger {
public:
    // Both arguments must outlive the ledger.
    WriteLedger(const statemachine::Machine& machine, Reached& reached)
        : machine_(machine), reached_(reached) {}

    // Call this right after the machine has applied the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);
    // Call this when a client has received the write's outcome.
    void check_acknowledged(const statemachine::IdempotencyKey& key) const;
    // Call this when a client has concluded from the key's expiry that its write was not executed.
    void check_resent(const statemachine::IdempotencyKey& key) const;

private:
    struct Execution {
        statemachine::Revision revision{};
        statemachine::FormatLevel level{};
    };
    // The highest sequence numbers of one client id that have reached the state, counted from the
    // level that introduced sequenced keys.
    struct Sequences {
        std::uint64_t received{};
        std::uint64_t executed{};
    };

    void record_execution(const statemachine::IdempotencyKey& key,
                          const statemachine::Applied& applied);
    void check_repeat(const statemachine::IdempotencyKey& key,
                      const statemachine::Applied& applied) const;
    void check_sequence(const statemachine::Entry& entry, bool executed, bool expired);

    const statemachine::Machine& machine_;
    Reached& reached_;
    std::map<std::uint64_t, Execution> executions_;  // The map is indexed by fingerprint.
    std::map<std::string, Sequences, std::less<>> clients_;
    statemachine::Revision floor_ = 0;  // Each eviction raises it.
    bool has_identity_floor_{};         // An identity other than anonymous has lost a client.
};

}  // namespace gavel::simulation
