#pragma once

#include <map>
#include <vector>

#include "paxos/types.h"
#include "statemachine/machine.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

// Checks the rules of format levels, and of the clocks of level 2, on every chosen command. Owned
// by the Observer.
class Levels {
public:
    Levels(const Settings& settings, const Schedule& schedule, Reached& reached)
        : settings_(settings), schedule_(schedule), reached_(reached) {}

    void on_marked(paxos::MemberId member, statemachine::FormatLevel level);
    // Call these before and after the execution of each command.
    void before(const statemachine::Entry& entry, const statemachine::Globals& globals);
    void after(const statemachine::Applied& applied, const statemachine::Globals& globals);

private:
    bool is_automatic(statemachine::FormatLevel level) const;
    void check_clocks(const statemachine::Globals& globals);

    const Settings& settings_;
    const Schedule& schedule_;
    Reached& reached_;
    std::map<statemachine::MemberNumber, statemachine::FormatLevel> marked_{};
    // This holds the members of each epoch, by its number.
    std::map<std::uint64_t, std::vector<statemachine::Member>> epochs_{};
    statemachine::FormatLevel level_ = statemachine::first_level;
    bool is_raise_ = false;
    Time raised_at_ = 0;
    statemachine::TimeMs elapsed_at_raise_ = 0;
    statemachine::TimeMs elapsed_ = 0;
};

}  // namespace gavel::simulation
