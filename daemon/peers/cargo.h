#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <tuple>

#include "proto/peer_message.h"

namespace gavel::daemon {

// Names the clients' data that a message carries. A message that is sent again has the same cargo,
// though its other fields may be newer.
struct Cargo {
    enum class Kind : std::uint8_t { accept, promise, learn_answer, forward, snapshot_chunk };
    Kind kind{};
    std::array<std::uint64_t, 3> numbers{};

    bool operator==(const Cargo&) const = default;
    bool operator<(const Cargo& other) const {
        return std::tie(kind, numbers) < std::tie(other.kind, other.numbers);
    }
};

// None: it carries no clients' data. `leading` is the ballot of the leader that the sender follows.
std::optional<Cargo> cargo_of(const proto::PeerMessage& message, paxos::Ballot leading);

}  // namespace gavel::daemon
