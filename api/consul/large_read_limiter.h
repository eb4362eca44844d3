#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "api/call.h"

namespace gavel::api::consul {

// Limits how many blocking queries copy a large tree at once, because one change wakes all of them.
// The others wait here without a copy. Each HTTP thread owns one.
class LargeReadLimiter {
public:
    using Permit = std::shared_ptr<void>;  // Destroying a permit starts the next read.

    // Reads that found the response budget exhausted move to a separate lane, so that they do not
    // delay the others.
    enum class Lane : std::uint8_t { normal, deferred };

    void acquire(Mailbox& mailbox, Lane lane, std::function<void(Permit)> start);

private:
    static constexpr std::size_t concurrency = 4;
    struct Queue {
        std::deque<std::function<void(Permit)>> waiting{};
        std::size_t running{};
    };

    static void start_next(Mailbox& mailbox, const std::shared_ptr<Queue>& queue);

    std::shared_ptr<Queue> normal_ = std::make_shared<Queue>();
    std::shared_ptr<Queue> deferred_ = std::make_shared<Queue>();
};

}  // namespace gavel::api::consul
