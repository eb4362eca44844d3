#pragma once

#include <cstdint>

#include "proto/peer_message.h"

namespace gavel::core {

// What a member tells the others of its volume. Like a FoundingWord it travels as the hash of a
// slot at which no states are compared: the release at 705a2b5 closes a connection for a new field.
enum class VolumeState : std::uint8_t { roomy, short_of_room, unwritable };

inline constexpr std::uint64_t volume_state_slot = 3;

inline void add_to(proto::MemberReport& report, VolumeState state) {
    if (state == VolumeState::roomy) return;
    if (report.hashes.size() == proto::state_hashes_max) report.hashes.pop_back();
    report.hashes.push_back({volume_state_slot, static_cast<std::uint64_t>(state)});
}

// Leaves the hashes of states in the report.
inline VolumeState take_volume_state(proto::MemberReport& report) {
    if (report.hashes.empty() || report.hashes.back().slot != volume_state_slot) {
        return VolumeState::roomy;
    }
    const bool is_unwritable =
        report.hashes.back().hash == static_cast<std::uint64_t>(VolumeState::unwritable);
    report.hashes.pop_back();
    return is_unwritable ? VolumeState::unwritable : VolumeState::short_of_room;
}

}  // namespace gavel::core
