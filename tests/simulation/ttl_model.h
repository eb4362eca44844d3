#pragma once

#include <map>
#include <string>
#include <string_view>

#include "statemachine/machine.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

// A model of the TTLs of keys. It measures them by the simulation's true time, as well as by the
// state's age clock. Owned by the Observer. Each check throws Failure.
class TtlModel {
public:
    // Only keys with this prefix get a TTL. Their value is the true time when the put was sent.
    static constexpr std::string_view prefix = "ttl/";

    // All arguments must outlive the model.
    TtlModel(const statemachine::Machine& machine, const Settings& settings,
             const Schedule& schedule, Reached& reached)
        : machine_(machine), settings_(settings), schedule_(schedule), reached_(reached) {}

    // Call this right after the machine has applied the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);

private:
    struct Key {
        statemachine::DurationMs ttl{};
        statemachine::TimeMs due{};  // This is a time of the age clock.
        Time sent{};
        statemachine::Revision leader_start{};
    };

    void on_put(const statemachine::KeyValue& value, const statemachine::Command& command);
    void on_expired(const std::string& name);
    void check_step(const statemachine::Applied& applied) const;

    const statemachine::Machine& machine_;
    const Settings& settings_;
    const Schedule& schedule_;
    Reached& reached_;
    std::map<std::string, Key> keys_;  // This holds the keys that have a TTL.
};

}  // namespace gavel::simulation
