#pragma once

#include <cstdint>

namespace gavel::persistence {

// A sync of the log waits behind two slices: one for its write, and one for its flush.
inline constexpr std::uint64_t slice_bytes = 256U << 10U;

// Gives the disk that part of the file, and waits. False: a write has failed, and errno says why.
// The system tells that only once, so the sync that follows would succeed.
bool write_slice(int file, std::uint64_t at, std::uint64_t bytes);

// A sync gives the disk all that a file has changed at once, and each sync of the log waits behind
// it: 100 to 200 ms after a large commit of the state. While this object lives, fdatasync(2) on its
// thread first writes the file a slice at a time, so the log gets its turns in between.
//
// LMDB writes and syncs in one call, and has no hook between the two. So the program defines
// fdatasync itself, and passes each call on to the system's.
class GentleSync {
public:
    GentleSync();
    ~GentleSync();
    GentleSync(const GentleSync&) = delete;
    GentleSync& operator=(const GentleSync&) = delete;
};

}  // namespace gavel::persistence
