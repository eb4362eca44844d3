#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "base/prng.h"
#include "statemachine/machine.h"

namespace gavel::statemachine {

// So small that a few hundred commands reach every one of them.
inline constexpr Limits tight{.sessions = 5,
                              .locks_held = 5,
                              .locks_per_session = 4,
                              .holders_per_lock = 3,
                              .waiters = 7,
                              .grants_per_command = 3,
                              .free_locks = 2,
                              .keys = 6,
                              .key_bytes = 120,
                              .keys_per_session = 2,
                              .deleted_at_once = 3,
                              .got_at_once = 60,
                              .history_changes = 8,
                              .history_bytes = 1'500,
                              .versions_per_key = 4,
                              .version_bytes = 6'000,
                              .version_ms = 3'000,
                              .rolled_back_keys = 4,
                              .rolled_back_looked_at = 7,
                              .rolled_back_bytes = 600,
                              .request_window = 6,
                              .idempotency_keys = 5,
                              .idempotency_ms = 2'000,
                              .ended_per_command = 2,
                              .quotas = 3,
                              .schemas = 2,
                              .policies = 4,
                              .identities = 4,
                              .tokens = 5,
                              .invitations = 1,
                              .idempotency_bytes = 1'000,
                              .idempotency_reserve_bytes = 300,
                              .client_bytes = 600,
                              .retained_history_bytes = 3'000,
                              .retained_history_ms = 2'500,
                              .history_gaps = 4,
                              .operator_reserve = 1,
                              .issuers = 2,
                              .segment_bytes = 300,
                              .tree_keys = 3,
                              .tree_bytes = 30,
                              .tags = 2,
                              .tagged_bytes = 1'200,
                              .staged_bytes = 100,
                              .staged_ms = 400,
                              .jobs = 2,
                              .runs = 5,
                              .runs_per_job = 3,
                              .expired_per_command = 1};

// Random commands over a handful of names, sessions and tokens, many of them senseless, some of
// them repeats.
class Chance {
public:
    // The state rises to that level at some time.
    explicit Chance(std::uint64_t seed, FormatLevel level = first_level)
        : prng_(seed), level_(level) {}

    // The next one for a machine in this state.
    Entry entry(const Machine& machine);
    bool percent(std::uint64_t percent) { return prng_.chance(percent); }

private:
    std::string name(const char* prefix, std::uint64_t count);
    std::string key_name(const Machine& machine);
    RequestId request(const Machine& machine);
    SessionId session(const Machine& machine);
    Token token(const Machine& machine, const std::string& lock);
    Revision attempt(const Machine& machine, const std::string& lock, SessionId session);
    Precondition precondition(const Machine& machine, const std::string& key);
    Compare compare(const Machine& machine);
    Operation operation(const Machine& machine);
    std::optional<Guard> guard(const Machine& machine);
    Command transaction(const Machine& machine);
    Command command(const Machine& machine);
    Command member_change(const Machine& machine);
    Command acquire(const std::string& lock, SessionId who);
    Command acquire_several(SessionId who);
    std::uint64_t limit(LockMode mode);
    Command open_session();
    void add_level_2(const Machine& machine, Entry& entry);
    void add_level_3(const Machine& machine, Entry& entry);
    void add_level_4(const Machine& machine, Entry& entry);
    void add_level_5(Entry& entry);
    void add_level_6(const Machine& machine, Entry& entry);
    void add_level_8(const Machine& machine, Entry& entry);
    void add_level_9(Entry& entry);
    Command job_command(const Machine& machine);
    void add_ttls(const Machine& machine, Command& command);
    Command tree_command(const Machine& machine);
    std::string sequenced_key(const Machine& machine);
    ConsulOperation consul_operation(const Machine& machine);
    Caller caller(const Machine& machine, SessionId session);
    Policy policy();
    Identity identity();
    AddToken new_token(bool invites);
    Command access_change(const Machine& machine);
    bool is_lonely(const Machine& machine);
    Command quota();
    Command schema();
    Revision schema_of(const Machine& machine, const std::string& key);

    Prng prng_;
    FormatLevel level_;
    Reading reading_{1, 1};
    std::deque<Entry> sent_;
    std::map<MemberNumber, std::uint64_t> boot_, number_;
    std::map<std::string, std::uint64_t> sequences_;  // By client id.
};

}  // namespace gavel::statemachine
