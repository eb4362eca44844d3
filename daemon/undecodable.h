#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "paxos/records.h"
#include "paxos/types.h"

// Handles slots whose chosen command this version cannot decode: it parses those that an operator
// wants to skip, and explains the others (docs/recovery.md).
namespace gavel::daemon {

using Slots = std::set<paxos::Slot>;

inline constexpr std::size_t skipped_slots_max = 1'000;

// A member exits with this code (EX_DATAERR of sysexits.h) at such a slot. A restart would fail in
// the same way.
inline constexpr int undecodable_exit_code = 65;

// Parses comma-separated numbers. Returns nothing if the text is invalid or has too many.
std::optional<Slots> parse_slots(std::string_view text);
std::string to_string(const Slots& slots);

// Returns a text such as "the command in slot 46" or "the commands in slots 46,52".
std::string commands_in(const Slots& slots);

// Returns the slots whose chosen or accepted command cannot be decoded.
Slots undecodable_in(const paxos::Durable& durable);

// Explains the problem with `slots`, and gives the option that skips them and those already
// `named`.
std::string explain_undecodable(const Slots& slots, Slots named);

}  // namespace gavel::daemon
