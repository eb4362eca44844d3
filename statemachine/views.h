#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "statemachine/state.h"

// These are the results of Machine's queries for locks, quotas and usage. The rows in them are
// immutable, so they may be kept and passed to other threads.
namespace gavel::statemachine {

struct LockView {
    std::string name{};
    std::uint64_t limit{};               // This many sessions may share it; 0 means no limit.
    Ptr<Lock> lock{};                    // This is null if the lock has no stored row.
    std::vector<Ptr<Holder>> holders{};  // The earliest holder comes first.
    std::size_t holder_count{};          // This includes the holders that are not listed.
    Token latest_token{};                // This is the holders' highest token, or 0 without any.
    std::vector<Ptr<Waiter>> queue{};    // The next waiter comes first.
    std::size_t queue_length{};
};

// Limits how many holders and waiters a LockView lists.
struct LockShown {
    std::size_t holders = SIZE_MAX;
    std::size_t waiters = SIZE_MAX;
    std::size_t skipped = 0;  // The lists begin after so many holders and so many waiters.
};

struct QuotaView {
    Ptr<Quota> quota{};  // This is null for the whole cluster if no quota was set for it.
    std::uint64_t bytes{};
    std::uint64_t keys{};
};

// What one identity uses of the replicated resources that its Allowance limits.
struct IdentityUsage {
    std::uint64_t sessions{};  // This includes ended sessions that still hold something.
    std::uint64_t locks{};     // This counts held locks, and keys that are held as Consul locks.
    std::uint64_t waits{};
    // This counts the names and metadata of its sessions, holds, waits and lock-delays.
    std::uint64_t lock_bytes{};
    // This counts running lock-delays, and the holds and waits of sessions that have a lock-delay.
    std::uint64_t lock_delays{};
    std::uint64_t idempotency_keys{};  // From level 8 on, a large record counts as several keys.
    std::uint64_t clients{};           // This counts the client IDs of sequenced idempotency keys.
    std::uint64_t tokens{};
    bool operator==(const IdentityUsage&) const = default;
};

// Describes how full the deduplication tables are.
struct DeduplicationUsage {
    std::uint64_t plain_keys{};
    std::uint64_t clients{};  // This counts the client IDs of sequenced keys.
    // Ordinary writes with a new plain key are refused once `used` reaches `capacity`. Both count
    // bytes from level 8 on. Below that they count the keys that are too young to be dropped.
    std::uint64_t used{};
    std::uint64_t capacity{};
};

}  // namespace gavel::statemachine
