#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "statemachine/types.h"

namespace gavel::statemachine {

// An Idempotency-Key of the form gavel-seq.CLIENT.SEQUENCE.REVISION[.NONCE] (docs/http-api.md).
//
// It travels as an ordinary key. So proxies pass it on, a cluster below level 8 deduplicates it as
// a plain key, and every member proposes the same entry for it, whichever level it has reached.
struct SequencedKey {
    std::string_view client{};  // Refers to the parsed text.
    std::uint64_t sequence{};   // From 1. Acknowledges all lower numbers of this client.
    Revision revision{};        // One that the client had seen before its first attempt.
    // Tells apart the writes of clones of a process, which share their client ids. May be empty.
    std::string_view nonce{};
};

// Returns nothing for any other key, which is then a plain key.
std::optional<SequencedKey> parse_sequenced_key(std::string_view key);

}  // namespace gavel::statemachine
