#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "statemachine/types.h"

namespace gavel::statemachine {

// Holds an Idempotency-Key of the form gavel-seq.CLIENT.SEQUENCE.REVISION[.NONCE]
// (docs/http-api.md).
//
// It travels as an ordinary key. So proxies pass it on, a cluster below level 8 deduplicates it as
// a plain key, and every member proposes the same entry for it, whichever level it has reached.
struct SequencedKey {
    std::string_view client{};  // This points into the parsed text.
    std::uint64_t sequence{};   // This starts at 1, and acknowledges all lower numbers.
    Revision revision{};        // The client had seen this revision before its first attempt.
    // Distinguishes the writes of clones of a process, which share their client IDs. It may be
    // empty.
    std::string_view nonce{};
};

// Returns nothing for any other key, which is then a plain key.
std::optional<SequencedKey> parse_sequenced_key(std::string_view key);

}  // namespace gavel::statemachine
