#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>

#include "proto/peer_message.h"

namespace gavel::daemon {

// Names the clients' data that a message carries. A message that is sent again has the same cargo,
// though its other fields may be newer.
struct Cargo {
    enum class Kind : std::uint8_t { accept, promise, learn_answer, forward, snapshot_chunk };
    Kind kind{};
    std::array<std::uint64_t, 3> numbers{};
    auto operator<=>(const Cargo&) const = default;
};

// None: it carries no clients' data. `leading` is the ballot of the leader that the sender follows.
std::optional<Cargo> cargo_of(const proto::PeerMessage& message, paxos::Ballot leading);

}  // namespace gavel::daemon
