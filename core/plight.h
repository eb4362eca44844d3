#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "proto/peer_message.h"

namespace gavel::core {

enum class VolumeState : std::uint8_t { roomy, short_of_room, unwritable };

// What keeps a member from following the others. Like a FoundingWord it travels as hashes of slots
// at which no states are compared: the release at 705a2b5 closes a connection for a new field.
struct Plight {
    VolumeState volume{};
    bool needs_snapshot{};  // It may then be minutes behind, however few slots it lacks.
    bool operator==(const Plight&) const = default;
};

inline constexpr std::uint64_t volume_state_slot = 3;
inline constexpr std::uint64_t needs_snapshot_slot = 4;

inline void add_to(proto::MemberReport& report, Plight plight) {
    std::vector<proto::StateHash> words;
    if (plight.needs_snapshot) words.push_back({needs_snapshot_slot, 1});
    // Older programs look for this one only at the end.
    if (plight.volume != VolumeState::roomy)
        words.push_back({volume_state_slot, static_cast<std::uint64_t>(plight.volume)});
    auto& hashes = report.hashes;
    hashes.resize(std::min(hashes.size(), proto::state_hashes_max - words.size()));
    hashes.insert(hashes.end(), words.begin(), words.end());
}

// Leaves the hashes of states in the report.
inline Plight take_plight(proto::MemberReport& report) {
    Plight plight;
    auto& hashes = report.hashes;
    if (!hashes.empty() && hashes.back().slot == volume_state_slot) {
        const bool is_unwritable =
            hashes.back().hash == static_cast<std::uint64_t>(VolumeState::unwritable);
        plight.volume = is_unwritable ? VolumeState::unwritable : VolumeState::short_of_room;
        hashes.pop_back();
    }
    plight.needs_snapshot = !hashes.empty() && hashes.back().slot == needs_snapshot_slot;
    if (plight.needs_snapshot) hashes.pop_back();
    return plight;
}

}  // namespace gavel::core
