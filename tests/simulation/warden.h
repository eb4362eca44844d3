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

// Switches access control on, and keeps changing the policies, identities and tokens of a corner
// of its own. Its guests work there meanwhile, through any member. Permits judges what they had
// executed; their reads and keep-alives are judged here. Anonymous keeps everything, for all other
// clients are anonymous.
class Warden {
public:
    static constexpr std::uint64_t longest_ttl_ms = 8'000;  // Of a token.

    explicit Warden(World& world);

    void start();

private:
    void act(Member& member);
    statemachine::ChangeAccess change();
    statemachine::Command work(statemachine::SessionId session);
    statemachine::Caller guest();
    std::string name(const char* prefix, std::uint64_t count);
    void submit(Member& member, statemachine::Command command, const statemachine::Caller& caller);
    void read(Member& member, const statemachine::Caller& caller);
    void keep_alive(Member& member, const statemachine::Caller& caller,
                    statemachine::SessionId session);

    World& world_;
    Prng prng_;
    std::deque<std::pair<statemachine::SessionId, statemachine::Caller>> sessions_;  // The latest.
};

}  // namespace gavel::simulation
