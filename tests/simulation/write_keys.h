#pragma once

#include <cstdint>
#include <optional>

#include "statemachine/commands.h"
#include "tests/simulation/trace.h"

namespace gavel::simulation {

// Makes the idempotency keys of one client, by the rule that the client libraries follow. The
// client has one write open at a time.
//
// A key's fingerprint identifies its logical write: it is unique in the run, and stays the same
// when the write is sent again under the next sequence number. WriteLedger relies on that.
class WriteKeys {
public:
    enum class Style : std::uint8_t {
        plain,      // Each write has a unique key, as from curl and proxies.
        sequenced,  // All writes share one client id and each has a nonce, as from a library.
        one_shot    // Each write has a new client id and no known revision, as from the CLI.
    };

    WriteKeys(std::uint64_t client, Style style) : client_(client), style_(style) {}

    // `revision` is the highest that the client has received.
    statemachine::IdempotencyKey begin_write(Time now, statemachine::Revision revision);
    // Call this when a response with this revision reports that the open write's key has expired.
    // Returns the key under which to send the write again, or nothing if the write may have been
    // executed.
    std::optional<statemachine::IdempotencyKey> replace_expired(Time now,
                                                                statemachine::Revision revision,
                                                                statemachine::DurationMs retained);

private:
    statemachine::IdempotencyKey next_key(Time now, statemachine::Revision revision);

    std::uint64_t client_;
    Style style_;
    std::uint64_t writes_ = 0;
    std::uint64_t sequence_ = 0;
    Time first_attempt_ = 0;  // This is when the current key was first sent.
};

}  // namespace gavel::simulation
