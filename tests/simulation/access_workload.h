#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "base/prng.h"
#include "core/core.h"

namespace gavel::simulation {

class Member;
class World;

// Enables access control, and keeps changing the policies, identities and tokens for a prefix of
// its own. Meanwhile its callers work under that prefix, through any member. AccessModel checks
// their commands, and this class checks their reads and keep-alives. The anonymous identity keeps
// all permissions, because all other clients are anonymous. Owned by the World.
class AccessWorkload {
public:
    static constexpr std::uint64_t longest_ttl_ms = 8'000;  // This limits the TTL of access tokens.

    explicit AccessWorkload(World& world);

    void start();

private:
    void act(Member& member);
    statemachine::ChangeAccess change();
    statemachine::Command work(statemachine::SessionId session);
    statemachine::Caller random_caller();
    std::string name(const char* prefix, std::uint64_t count);
    void submit(Member& member, statemachine::Command command, const statemachine::Caller& caller);
    void read(Member& member, const statemachine::Caller& caller);
    void keep_alive(Member& member, const statemachine::Caller& caller,
                    statemachine::SessionId session);

    World& world_;
    Prng prng_;
    // This holds the most recent sessions.
    std::deque<std::pair<statemachine::SessionId, statemachine::Caller>> sessions_;
};

}  // namespace gavel::simulation
