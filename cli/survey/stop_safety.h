#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/survey/survey.h"

namespace gavel::cli {

// Returns a reason if the member's state file is corrupt. Only the running process then has its
// whole state, so not even a single-member cluster should stop.
std::optional<std::string> corruption_blocker(const Asked& own);

// Returns why the member `stopping` should not stop now, as seen by the queried member. Each reason
// is a clause such as "n2 is unreachable". The other voters' states must have been verified at the
// revision `since` or later. The function is pure.
std::vector<std::string> find_stop_blockers(const Asked& view, std::uint64_t stopping,
                                            std::uint64_t since);

// Works like find_stop_blockers(), and also requires a quorum without the member.
std::vector<std::string> find_outage_blockers(const Asked& own, std::uint64_t since);

// Returns whether the restart lock is held for a member that was removed, or that is healthy again
// after its deadline. No run is left to release the lock in those cases.
bool is_restart_lock_abandoned(const Asked& view, const RestartQueue& queue);

}  // namespace gavel::cli
