#pragma once

namespace gavel::persistence {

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
