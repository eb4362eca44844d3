#pragma once

#include <atomic>
#include <chrono>
#include <functional>

namespace gavel::persistence {

// Lets the writers of a store outlast a full volume. To the protocol a writer that waits is a disk
// that stalls. Owned by its store; from any thread.
class RoomWait {
public:
    // Calls `write` until it does not fail for want of room. Each call must write all of its bytes
    // anew, for the system may have dropped what an earlier one left unsynced. Any other DiskError
    // is thrown, and so is that one while waiting is not allowed.
    void run(const std::function<void()>& write);
    // The same, but it gives up once it has waited so long. False: it did.
    bool run_within(std::chrono::steady_clock::duration patience,
                    const std::function<void()>& write);
    // One try of these. False: it failed for want of room.
    bool found_room(const std::function<void()>& write) const;
    // The same for a write that may be left out, so also while waiting is not allowed.
    static bool try_once(const std::function<void()>& write);

    // A large transaction that is tried in vain takes a fifth of a processor. But room that is back
    // must be found soon.
    static std::chrono::nanoseconds pause_after(std::chrono::nanoseconds try_in_vain);

    // Not allowed at first, and no longer when the member is to stop.
    void allow(bool allowed) { allowed_ = allowed; }
    bool is_waiting() const { return waiting_ > 0; }

private:
    std::atomic<bool> allowed_{false};
    std::atomic<int> waiting_{0};
};

}  // namespace gavel::persistence
