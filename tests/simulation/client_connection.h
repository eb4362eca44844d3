#pragma once

#include <cstdint>
#include <functional>

#include "base/prng.h"
#include "tests/simulation/member.h"

namespace gavel::simulation {

class World;

// Carries one client's requests to a member and the responses back. Until the cluster is healed it
// loses some of each. Owned by the client.
class ClientConnection {
public:
    using Action = std::function<void()>;
    // Runs at the member when it responds. The action that it returns runs at the client when the
    // response arrives.
    using Respond = std::function<Action(const core::Core&, const core::Turn::Answer&)>;

    // Both arguments must outlive the connection.
    ClientConnection(World& world, Prng& prng) : world_(world), prng_(prng) {}

    // `unknown` runs if the member stops, or if no response arrives within `limit`.
    void send(Member::Ask ask, Respond respond, const Action& unknown, Time limit);
    void switch_member() { member_ = prng_.next(); }

private:
    World& world_;
    Prng& prng_;
    std::uint64_t member_ = 0;
};

}  // namespace gavel::simulation
