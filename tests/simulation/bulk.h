#pragma once

#include <cstddef>
#include <string>

#include "base/prng.h"
#include "statemachine/commands.h"

namespace gavel::simulation {

class World;

// Clients that send bursts of commands whose names and values are at their limits, in a corner of
// the keys of their own. Nobody looks at their answers: what counts is what was executed
// (Observer), and what they cost the others.
class Bulk {
public:
    explicit Bulk(World& world);

    void come();

private:
    statemachine::Command command();
    statemachine::PutKey put();
    statemachine::Transact transaction();
    std::string name(std::uint64_t number);
    std::string text(std::size_t most);

    World& world_;
    Prng prng_;
};

}  // namespace gavel::simulation
