#pragma once

#include <map>
#include <string>
#include <string_view>

#include "statemachine/machine.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

// A model of the keys that Consul's clients write: values, holders and lock-delays. It predicts the
// verdict of each operation, and compares the state with the model after each command. It expects
// each value to be unique, and the operations of one transaction to name different keys.
// Owned by the Observer. Each check throws Failure.
class ConsulModel {
public:
    // No other client writes keys with this prefix.
    static constexpr std::string_view prefix = "consul/";

    // All arguments must outlive the model.
    ConsulModel(const statemachine::Machine& machine, const Settings& settings,
                const Schedule& schedule, Reached& reached)
        : machine_(machine), settings_(settings), schedule_(schedule), reached_(reached) {}

    // Call this right after the machine has applied the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);

    // These return the revision that stored the value or last deleted the key, or 0 if none did.
    statemachine::Revision stored_at(std::string_view value) const;
    statemachine::Revision deleted_at(const std::string& key) const;

private:
    using Operation = statemachine::ConsulOperation;
    using Verdict = statemachine::ConsulTransacted::Verdict;

    struct Delay {
        statemachine::EndKeyDelays end{};  // This command ends the delay.
        Time began{};
    };
    struct Key {
        statemachine::Revision modified{};  // This is 0 if the key does not exist.
        std::string value{};
        statemachine::KeyMarks marks{};
    };

    void check_transaction(const statemachine::ConsulTransact& command,
                           const statemachine::Applied& applied);
    Verdict predict(const Operation& operation);
    void apply(const Operation& operation, statemachine::Revision revision);
    void remove(const std::string& key, statemachine::Revision revision);
    void count(const Operation& operation, Verdict verdict) const;
    void free_keys_of_ended_sessions(const statemachine::Applied& applied);
    void end_delays(const statemachine::EndKeyDelays& command);
    void compare_with_state() const;

    const statemachine::Machine& machine_;
    const Settings& settings_;
    const Schedule& schedule_;
    Reached& reached_;
    std::map<std::string, Key> keys_;
    std::map<std::string, Delay> delays_;  // The map is indexed by key.
    std::map<statemachine::SessionId, statemachine::OpenSession> sessions_;
    std::map<std::string, statemachine::Revision> stored_;   // The map is indexed by value.
    std::map<std::string, statemachine::Revision> deleted_;  // The map is indexed by key.
};

}  // namespace gavel::simulation
