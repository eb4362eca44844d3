#pragma once

#include <map>
#include <vector>

#include "paxos/types.h"
#include "statemachine/machine.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

// What must hold of format levels, and of the clocks of level 2, in everything that is chosen.
class Levels {
public:
    Levels(const Settings& settings, const Schedule& schedule, Reached& reached)
        : settings_(settings), schedule_(schedule), reached_(reached) {}

    void on_marked(paxos::MemberId member, statemachine::FormatLevel level);
    // Around the execution of each command.
    void before(const statemachine::Entry& entry, const statemachine::Globals& globals);
    void after(const statemachine::Applied& applied, const statemachine::Globals& globals);

private:
    void check_clocks(const statemachine::Globals& globals);

    const Settings& settings_;
    const Schedule& schedule_;
    Reached& reached_;
    std::map<statemachine::MemberNumber, statemachine::FormatLevel> marked_{};
    std::map<std::uint64_t, std::vector<statemachine::Member>> epochs_{};  // By number.
    statemachine::FormatLevel level_ = statemachine::first_level;
    bool is_rise_ = false;
    Time rose_at_ = 0;
    statemachine::TimeMs elapsed_at_rise_ = 0;
    statemachine::TimeMs elapsed_ = 0;
};

}  // namespace gavel::simulation
