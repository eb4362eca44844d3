#pragma once

#include <cstddef>
#include <string_view>

namespace gavel::statemachine {

// Returns how many times the deletion of this key counts against Limits::deleted_at_once: once for
// every name_bytes_max bytes of its name, rounded up. All names of one command go into one row of
// the watch history, which must fit into a snapshot.
std::size_t deletion_weight(std::string_view key);

}  // namespace gavel::statemachine
