#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "statemachine/access/rights.h"
#include "statemachine/commands.h"
#include "statemachine/deduplication/admission.h"
#include "statemachine/outcomes.h"

// These functions say what any command does, needs and costs. Each one consults the command's
// Rules (statemachine/rules/definition.h).
namespace gavel::statemachine {

struct Step;
struct Tables;

// Executes a command that is authorised and is not a repeat.
Outcome apply_command(Tables& tables, Step& step, const Command& command);
// Returns whether the command changes nothing in a step that is a preview.
bool has_preview(const Command& command);

// Returns the permissions that the command requires in any state. Authoriser also checks who owns
// the sessions that the command names.
Permissions required_permissions(const Command& command);
// Equals rights.denial(required_permissions(command)), but copies no name.
std::optional<Denied> denial_of(const Command& command, const Rights& rights);
// Returns the sessions for which the command acquires locks or to which it attaches keys. An
// element is 0 where the command names no session.
std::vector<SessionId> sessions_used_by(const Command& command);

admission::Terms admission_terms_of(const Command& command, bool is_operator);

// What the commands that acquire locks have in common.
struct Acquire {
    SessionId session{};  // This is 0 if the command opens its own session.
    // These are granted together, so the first one identifies the wait.
    std::vector<AcquireLocks::Wanted> locks{};
    DurationMs wait{};
    bool is_bulky{};  // It stores so much metadata that it is expensive even without contention.
    std::optional<RunTerms> run{};
};
std::optional<Acquire> acquire_of(const Command& command);

// A lock with this many holders and waiters is contended: waits for it may arrive in bursts.
inline constexpr std::size_t contention_min = 64;

struct CostBasis {
    const Tables& tables;
    std::size_t caller_bytes{};
    bool assumes_contention{};  // The locks may be contended by the time the command is executed.
};
// Estimates what a command will cost each member in that state. The unit is the cost of one byte of
// a put. The estimate affects only when a command runs, never what it does.
std::uint64_t estimate_cost(const CostBasis& basis, const Command& command);

}  // namespace gavel::statemachine
