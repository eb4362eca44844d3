#pragma once

#include <cstdint>
#include <deque>
#include <optional>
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
// all permissions, because all other clients are anonymous. From level 8 on it also uses limits,
// issuers, rotation, long key names and sessions without a TTL. Owned by the World.
class AccessWorkload {
public:
    static constexpr std::uint64_t longest_ttl_ms = 8'000;  // This limits the TTL of access tokens.

    explicit AccessWorkload(World& world);

    void start();

private:
    void act(Member& member);
    void act_on_people(Member& member);
    void act_on_credentials(Member& member);
    statemachine::ChangeAccess change();
    statemachine::AccessChange issuer_change();
    statemachine::SignIn sign_in();
    statemachine::Allowance allowance();
    statemachine::TokenId token_id();
    statemachine::Caller token_holder();
    std::optional<statemachine::IdempotencyKey> idempotency_key(const Member& member);
    void remove_owners_of_endless_sessions();
    statemachine::Command work(statemachine::SessionId session);
    statemachine::Caller random_caller();
    std::string name(const char* prefix, std::uint64_t count);
    void submit(Member& member, statemachine::Command command, const statemachine::Caller& caller);
    void read(Member& member, const statemachine::Caller& caller);
    void keep_alive(Member& member, const statemachine::Caller& caller,
                    statemachine::SessionId session);

    World& world_;
    Prng prng_;
    // These two describe the member that is asked.
    bool has_tenant_level_{};
    statemachine::Ptr<statemachine::AccessState> tables_;
    std::uint64_t keys_sent_{};
    // This holds the most recent sessions.
    std::deque<std::pair<statemachine::SessionId, statemachine::Caller>> sessions_;
};

}  // namespace gavel::simulation
