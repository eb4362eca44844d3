#pragma once

#include "base/prng.h"
#include "statemachine/commands.h"

namespace gavel::simulation {

class World;

// Puts keys with TTLs of a few seconds, singly and many at once, and renews, deletes or keeps some
// of them. It ignores the responses, because TtlModel checks what was executed. Owned by the World.
class TtlWorkload {
public:
    explicit TtlWorkload(World& world);

    void start();

private:
    statemachine::Command random_command();

    World& world_;
    Prng prng_;
};

}  // namespace gavel::simulation
