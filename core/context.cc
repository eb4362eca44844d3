#include "core/context.h"

#include <algorithm>
#include <utility>

#include "core/membership/roster.h"

namespace gavel::core {
namespace {

paxos::Replica::Restored restored_for(const statemachine::Machine& machine,
                                      const paxos::Durable& durable) {
    paxos::Replica::Restored restored{
        .durable = durable, .alpha = machine.globals().alpha, .executed = machine.slot()};
    for (const auto& epoch : machine.globals().epochs) {
        restored.epochs[{epoch.first_slot}] = to_paxos(epoch);
    }
    return restored;
}

paxos::Replica::Config replica_config(const CoreConfig& config) {
    return {.self = config.self,
            .boot = config.boot,
            .seed = config.seed,
            .protocol = config.protocol,
            .elections = config.elections,
            .limits = config.paxos_limits};
}

}  // namespace

Context::Context(CoreConfig settings, statemachine::Machine state, const paxos::Durable& log,
                 paxos::Tick start, statemachine::TimeMs start_wall)
    : config(std::move(settings)),
      machine(std::move(state)),
      replica(replica_config(config), restored_for(machine, log), start),
      started_at(start),
      now(start),
      wall(start_wall),
      durable_slot(machine.slot()) {
    // Outstanding numbers must be less than a request window apart, or repeats go unrecognised.
    config.limits.submissions =
        std::min(config.limits.submissions, machine.limits().request_window - 1);
}

bool Context::has_left() const { return is_gone(globals(), config.self.number); }

}  // namespace gavel::core
