#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "statemachine/access/rights.h"
#include "statemachine/limits.h"
#include "statemachine/outcomes.h"
#include "statemachine/rows/rows.h"
#include "statemachine/state.h"
#include "statemachine/usage_ledger.h"

namespace gavel::statemachine {

// A place in a queue that was given up or turned into a grant: how the acquire ended.
struct SettledWait {
    Ptr<Waiter> waiter{};
    Outcome outcome{};
};

// The execution of one command: where it stands, and what it has done so far.
struct Step {
    Revision revision{};
    FormatLevel level = first_level;
    TimeMs time{};       // Dates what it does.
    TimeMs age_clock{};  // Ages it.
    bool is_first_in_slot = true;
    bool spares_room{};  // What would add to the state is refused.
    Rows& rows;
    UsageLedger* usage{};  // This may be null only in a step that involves no session.
    // Who asked for it and why, as the command says.
    std::string_view author{};
    std::string_view reason{};
    std::string_view idempotency_key{};  // Empty unless the outcome is recorded under it.
    // Who has proved to ask for it. Null: anonymous without access control, or the cluster.
    const Caller* caller{};
    const Identity* identity{};
    const Rights* rights{};
    std::vector<EventBody> events{};
    std::vector<SettledWait> settled{};
    std::vector<Ptr<KeyValue>> got{};    // By the gets of a transaction.
    std::vector<SessionId> unclaimed{};  // Let go of the last lock they had or waited for.
    std::size_t granted{};               // Locks handed on to those who waited.
    std::size_t released_bytes{};        // Of the values of keys whose sessions have ended.
    MemberNumber member{};               // Whose client asks; 0: the leader itself does.
    bool changes_consul_session{};
    bool are_locks_paused{};
    bool is_preview{};           // Changes of keys are reported as events, but not made.
    DurationMs longest_lease{};  // The longest TTL plus lock-delay of the locks that it granted.
    std::string signer{};        // identity_name() of the command, for what follows from it.

    void record_lease_of(const Session& holder) {
        longest_lease = std::max(longest_lease, holder.ttl + holder.lock_delay);
    }
    IdentityId owner() const { return identity != nullptr ? identity->id : anonymous_id; }
    std::string identity_name() const {
        if (identity == nullptr && level >= signature_level) return signer;
        return owner() != anonymous_id ? identity->name : std::string();
    }
    Allowance allowance() const { return rights != nullptr ? rights->allowance() : Allowance{}; }
    // Returns the limit that forbids the caller to acquire `more` with a session of this owner.
    std::optional<LimitReached> exceeded_limit(IdentityId session_owner,
                                               const IdentityUsage& more) const {
        if (level < tenant_level || rights == nullptr) return std::nullopt;
        return statemachine::exceeded_limit(allowance(), usage->of(owner(), session_owner), more);
    }
    // Returns by how much the caller may exceed a limit of the whole cluster.
    std::size_t reserve(const Limits& limits) const {
        const bool has_reserve =
            level >= tenant_level && rights != nullptr && rights->is_operator();
        return has_reserve ? limits.operator_reserve : 0;
    }
};

}  // namespace gavel::statemachine
