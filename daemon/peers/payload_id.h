#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "proto/peer_message.h"

namespace gavel::daemon {

// Identifies the client data in a peer message. A retransmission has the same ID, although its
// other fields may be newer.
struct PayloadId {
    enum class Kind : std::uint8_t { accept, promise, learn_answer, forward, snapshot_chunk };
    Kind kind{};
    std::array<std::uint64_t, 3> numbers{};

    bool operator==(const PayloadId&) const = default;
    // Boost's hash tables find this function, and mix its result further.
    friend std::size_t hash_value(const PayloadId& id) {
        return std::rotl(id.numbers[0], 32) ^ id.numbers[1] ^ (id.numbers[2] << 16U);
    }
};

// Returns nothing for a message without client data. `leading` is the ballot of the current leader.
std::optional<PayloadId> payload_id_of(const proto::PeerMessage& message, paxos::Ballot leading);

}  // namespace gavel::daemon
