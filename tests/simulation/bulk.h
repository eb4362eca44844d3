#pragma once

#include <cstddef>
#include <string>

#include "base/prng.h"
#include "statemachine/commands.h"

namespace gavel::simulation {

class World;

// Clients that send bursts of commands whose names and values are at their size limits, under a key
// prefix of their own. They do not check outcomes: the Observer checks what was executed, and the
// other clients show what the load costs them. Owned by the World.
class Bulk {
public:
    explicit Bulk(World& world);

    void send_burst();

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
