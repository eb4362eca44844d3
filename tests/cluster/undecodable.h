#pragma once

#include <cstdint>

#include "tests/cluster/cluster.h"

namespace gavel::test {

// Kills all members, and appends to their logs a chosen command that no version can decode. It
// follows every slot that any of them knows. Returns its slot.
std::uint64_t choose_undecodable(Cluster& cluster);

}  // namespace gavel::test
