#pragma once

#include "base/exhaustive.h"
#include "proto/wire.h"
#include "statemachine/limits.h"
#include "statemachine/types.h"

namespace gavel::proto {

// Only the codecs in proto/ use these. `M` is the schema's AcquireLock, AcquireLocks, Holder or
// Waiter.
template <class M>
void put_details(const statemachine::LockDetails& from, M& to) {
    static_assert(fields_of<statemachine::LockDetails> == 1);
    to.set_metadata(from.metadata);
}

template <class M>
statemachine::LockDetails take_details(M& from, Check& check) {
    static_assert(fields_of<statemachine::LockDetails> == 1);
    return {.metadata = check.text(from.mutable_metadata(), statemachine::metadata_bytes_max)};
}

}  // namespace gavel::proto
