#pragma once

#include <vector>

#include "statemachine/consul/key_delays.h"
#include "statemachine/keys/keys.h"
#include "statemachine/sessions.h"

namespace gavel::statemachine {

// Describes what a Consul transaction would do. A dry run does not change the state.
struct ConsulDryRun {
    Outcome outcome{};
    // Both lists are empty unless all operations succeed.
    std::vector<KeyChange> changes{};
    std::vector<Ptr<KeyValue>> results{};
};

struct ConsulTables {
    const Keys& keys;
    const Sessions& sessions;
    const KeyDelays& delays;
};

ConsulDryRun dry_run(const Step& step, const ConsulTransact& command, const ConsulTables& tables);

}  // namespace gavel::statemachine
