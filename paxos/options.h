#pragma once

#include <cstdint>

#include "paxos/messages.h"

namespace gavel::paxos {

// What an operator may choose of the protocol, with the defaults. The struct travels whole from the
// command line to the Replica. Members of one cluster may differ in it.
struct Options {
    std::uint64_t heartbeat_ms = 100;
    std::uint64_t election_timeout_ms = 500;
    LearnerMode learner_mode{};
};

}  // namespace gavel::paxos
