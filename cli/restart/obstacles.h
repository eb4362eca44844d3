#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/doctor/survey.h"

namespace gavel::cli {

// Only the running process has that member's whole state. So not even a lone member should stop.
std::optional<std::string> damage_at(const Asked& own);

// What speaks against stopping the member `stopping` now, as the member that was asked sees it.
// Each is a clause, such as "n2 is not heard from". The other voters must have been found to have
// its state at the slot `since` or later. Pure.
std::vector<std::string> obstacles_to_stop(const Asked& view, std::uint64_t stopping,
                                           std::uint64_t since);

// The same, and the others must be a majority without it.
std::vector<std::string> obstacles_to_stay_away(const Asked& own, std::uint64_t since);

// The lock is held for a member that was removed, or that is well again after its time has passed.
// Nobody is left to release it.
bool has_left_its_turn(const Asked& view, const Turns& turns);

std::string in_one_line(const std::vector<std::string>& clauses);

}  // namespace gavel::cli
