#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "statemachine/outcomes.h"
#include "statemachine/state.h"
#include "statemachine/views.h"

namespace gavel::statemachine {

// What one row counts against one identity.
struct Charge {
    IdentityId identity{};
    IdentityUsage amount{};
};

// Returns the amount of a Session, or of the OpenSession that creates it.
IdentityUsage session_amount(const auto& session) {
    return {.sessions = 1, .lock_bytes = session.name.size() + session.metadata.size()};
}
// Returns the amount of a hold or a wait. If its session has a lock-delay, it already counts as the
// delay that it may leave, because the end of a session cannot be refused.
IdentityUsage hold_amount(std::uint64_t bytes, DurationMs lock_delay);
IdentityUsage wait_amount(std::uint64_t bytes, DurationMs lock_delay);

Charge charge_of(const Session& session);
Charge charge_of(const Session& session, const Holder& holder);
Charge charge_of(const Session& session, const Waiter& waiter);
Charge charge_of(const Session& session, const KeyValue& held_key);
Charge charge_of(const Lock& lock);  // This is empty unless the lock is delayed.
Charge charge_of(const KeyDelay& delay);

IdentityUsage& operator+=(IdentityUsage& sum, const IdentityUsage& more);

// Returns the limit that `more` would exceed. It ignores the limits of which `more` needs nothing,
// so an identity that is over one limit can still use the other resources.
std::optional<LimitReached> exceeded_limit(const Allowance& allowance, const IdentityUsage& used,
                                           const IdentityUsage& more);

// Sums the charges of all sessions, holds, waits and lock-delays for each identity. It is derived
// from the rows and is not stored. Machine owns it, and the tables update it through the Step.
class UsageLedger {
public:
    void add(const Charge& charge);
    void remove(const Charge& charge);

    IdentityUsage of(IdentityId identity) const;
    // Returns the use that the caller's limits apply to when it acquires with a session of `owner`.
    // Holds count against the session's owner, so a caller that uses a session of "anonymous" must
    // also stay within its limits with the locks of "anonymous".
    IdentityUsage of(IdentityId caller, IdentityId owner) const;

    bool operator==(const UsageLedger&) const = default;

private:
    IdentityUsage anonymous_;  // A cluster without access control needs no lookup.
    std::map<IdentityId, IdentityUsage> identities_;  // No entry is all zero.
};

}  // namespace gavel::statemachine
