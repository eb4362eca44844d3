#include "tests/fuzz/samples.h"

#include "tests/unit/api/fake_gateway.h"
#include "tests/unit/statemachine/chance.h"

namespace gavel::fuzz {

statemachine::Machine fresh_machine() {
    return {statemachine::tight, 2, {api::testing::a_member(1), api::testing::a_member(2)}};
}

std::vector<Sample> samples() {
    std::vector<Sample> made(12);
    for (std::size_t seed = 0; seed < made.size(); ++seed) {
        statemachine::Chance chance(seed, 1 + seed % statemachine::newest_level);
        statemachine::Machine machine = fresh_machine();
        for (statemachine::Revision slot = 1; slot <= 30; ++slot) {
            machine.apply(Slot{slot}, made[seed].entries.emplace_back(chance.entry(machine)));
        }
        made[seed].rows = machine.rows();
        made[seed].globals = machine.globals();
    }
    return made;
}

}  // namespace gavel::fuzz
