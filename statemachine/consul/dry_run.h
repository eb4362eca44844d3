#pragma once

#include <vector>

#include "statemachine/consul/key_delays.h"
#include "statemachine/keys/keys.h"
#include "statemachine/sessions.h"

namespace gavel::statemachine {

// What a transaction of Consul's API would do. Nothing of it is made yet.
struct ConsulTrial {
    Outcome outcome{};
    // Both are empty unless all operations succeed.
    std::vector<KeyChange> changes{};
    std::vector<Ptr<KeyValue>> told{};
};

struct ConsulTables {
    const Keys& keys;
    const Sessions& sessions;
    const KeyDelays& delays;
};

ConsulTrial try_out(const Step& step, const ConsulTransact& command, const ConsulTables& tables);

}  // namespace gavel::statemachine
