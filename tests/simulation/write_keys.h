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
        plain,      // A unique key for each write, as curl and proxies send.
        sequenced,  // One client id for all writes and a nonce for each, as a library sends.
        one_shot    // A new client id for each write, and no known revision, as the CLI.
    };

    WriteKeys(std::uint64_t client, Style style) : client_(client), style_(style) {}

    // `revision` is the highest that the client has received.
    statemachine::IdempotencyKey begin_write(Time now, statemachine::Revision revision);
    // The open write's key has expired, says a response with that revision. Returns the key to send
    // the write under, or nothing if the write may have been executed.
    std::optional<statemachine::IdempotencyKey> replace_expired(Time now,
                                                                statemachine::Revision revision,
                                                                statemachine::DurationMs retained);

private:
    statemachine::IdempotencyKey next_key(Time now, statemachine::Revision revision);

    std::uint64_t client_;
    Style style_;
    std::uint64_t writes_ = 0;
    std::uint64_t sequence_ = 0;
    Time first_attempt_ = 0;  // Under the current key.
};

}  // namespace gavel::simulation
