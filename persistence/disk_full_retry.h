#pragma once

#include <atomic>
#include <chrono>
#include <functional>

namespace gavel::persistence {

// Retries a store's writes while the disk is full. To the protocol, a waiting writer looks like a
// stalled disk. Each store owns one, and any thread may use it.
class DiskFullRetry {
public:
    // Calls `write` until it no longer fails for lack of space. Each call must write all of its
    // bytes again, because the kernel may have dropped the unsynced data of an earlier one. Any
    // other DiskError is rethrown, and so is a full disk while waiting is not allowed.
    void run(const std::function<void()>& write);
    // This is like run(), but returns false after waiting for `timeout`.
    bool run_within(std::chrono::steady_clock::duration timeout,
                    const std::function<void()>& write);
    // Makes a single attempt of run(). Returns false if the disk is full.
    bool try_write(const std::function<void()>& write) const;
    // Attempts an optional write. Returns false if the disk is full, even while waiting is not
    // allowed.
    static bool try_once(const std::function<void()>& write);

    // The pause limits retries of a large transaction to a fifth of a processor. It is capped, so
    // that freed space is noticed soon.
    static std::chrono::nanoseconds pause_after(std::chrono::nanoseconds failed_attempt);

    // Waiting is not allowed at first, nor during a shutdown.
    void allow(bool allowed) { allowed_ = allowed; }
    bool is_waiting() const { return waiting_ > 0; }

private:
    std::atomic<bool> allowed_{false};
    std::atomic<int> waiting_{0};
};

}  // namespace gavel::persistence
