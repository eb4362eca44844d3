#pragma once

#include <cstdint>
#include <memory>
#include <variant>

#include "statemachine/outcomes.h"

namespace gavel::statemachine {

// Stores an Outcome in about half the memory. The frequent outcomes are stored in place, and the
// others on the heap.
class PackedOutcome {
public:
    explicit PackedOutcome(const Outcome& outcome);

    Outcome unpack() const;

    // Estimates the memory on the heap. Limits count it, so it is the same on every platform, and
    // a change of the estimate needs a new format level.
    std::uint64_t heap_bytes() const;

private:
    using Boxed = std::unique_ptr<const Outcome>;
    using Packed = std::variant<Done, SessionOpened, SessionEnded, SessionNotFound, LockGranted,
                                LockQueued, LockReleased, LeftQueue, NotHolder, KeyPut, KeyDeleted,
                                KeyNotFound, PreconditionFailed, StaleToken, PrefixDeleted, Boxed>;

    Packed packed_;
};

}  // namespace gavel::statemachine
