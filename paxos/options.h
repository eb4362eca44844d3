#pragma once

#include <cstdint>

#include "paxos/messages.h"

namespace gavel::paxos {

// Holds the protocol settings that an operator can choose, with their defaults. The struct is
// passed unchanged from the command line to the Replica. Members of one cluster may use different
// values.
struct Options {
    std::uint64_t heartbeat_ms = 100;
    std::uint64_t election_timeout_ms = 500;
    LearnerMode learner_mode{};
};

}  // namespace gavel::paxos
