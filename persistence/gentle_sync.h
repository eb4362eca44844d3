#pragma once

#include <cstdint>

namespace gavel::persistence {

// A log sync waits for two slices: one before its write, and one before its flush.
inline constexpr std::uint64_t slice_bytes = 256U << 10U;

// Writes that range of the file to disk and waits for it. Returns false and sets errno if a write
// failed. The kernel reports such a failure only once, so a following sync would succeed.
bool write_slice(int file, std::uint64_t at, std::uint64_t bytes);

// A sync submits all dirty pages of a file at once, and log syncs queue behind them for 100 to 200
// ms after a large state commit. While this object exists, fdatasync(2) on its thread first writes
// the file in slices, so that log syncs can run in between.
//
// LMDB writes and syncs in one call and has no hook between the two. The program therefore defines
// fdatasync itself, and forwards each call to the C library.
class GentleSync {
public:
    GentleSync();
    ~GentleSync();
    GentleSync(const GentleSync&) = delete;
    GentleSync& operator=(const GentleSync&) = delete;
};

}  // namespace gavel::persistence
