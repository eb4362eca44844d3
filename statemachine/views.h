#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "statemachine/state.h"

// These are the results of Machine's queries for locks and quotas. The rows in them are immutable,
// so they may be kept and passed to other threads.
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
};

struct QuotaView {
    Ptr<Quota> quota{};  // This is null for the whole cluster if no quota was set for it.
    std::uint64_t bytes{};
    std::uint64_t keys{};
};

}  // namespace gavel::statemachine
