#pragma once

namespace gavel::persistence {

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
