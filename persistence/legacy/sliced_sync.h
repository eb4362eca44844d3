#pragma once

namespace gavel::persistence {

// A sync submits all dirty pages of a file at once, and log syncs queue behind them for 100 to 200
// ms after a large state commit. While this object exists, fdatasync(2) on its thread first writes
// the file in slices, so that log syncs can run in between.
//
// LMDB writes and syncs in one call and has no hook between the two. The program therefore defines
// fdatasync itself, and forwards each call to the C library. Only LMDB states need this. Without
// it, the p99 latency of their puts is five times as high.
class SlicedSync {
public:
    SlicedSync();
    ~SlicedSync();
    SlicedSync(const SlicedSync&) = delete;
    SlicedSync& operator=(const SlicedSync&) = delete;
};

}  // namespace gavel::persistence
