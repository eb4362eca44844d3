#pragma once

#include <cstdint>

#include "base/descriptor.h"

namespace gavel::persistence {

std::uint64_t size_of(const Descriptor& file);

// A sync submits all dirty pages of a file at once, and log syncs queue behind them for 100 to 200
// ms after a large commit. Large files are therefore written in slices. A log sync then waits for
// only two of them: one before its write, and one before its flush. Without slices, the p99 latency
// of puts doubles.
inline constexpr std::uint64_t slice_bytes = 256U << 10U;

// Writes that range of the file to disk and waits for it. Returns false and sets errno if a write
// failed. The kernel reports such a failure only once, so a following sync would succeed.
bool write_slice(int file, std::uint64_t at, std::uint64_t bytes);

// Shrinks a deleted file gradually. On a volume that discards blocks, freeing it at once would
// delay other syncs until all of it is discarded.
void free_in_steps(const Descriptor& file);

}  // namespace gavel::persistence
