#pragma once

#include <cstdint>

#include "persistence/volume.h"

namespace gavel::daemon {

// How a member divides what its options and its volume allow between the log and the state
// (docs/storage.md, "Disk space"). Arithmetic on one look at the disk.
struct Room {
    persistence::Space space{};
    std::uint64_t log_map_bytes{};
    std::uint64_t state_map_bytes{};
    std::uint64_t state_bytes{};  // In use on the disk.
    bool state_is_in_files{};     // Otherwise state_bytes counts LMDB's pages.

    // What the log's file may come to.
    std::uint64_t for_log() const;
    // What the volume has for the state's file, and what the state leaves of that.
    std::uint64_t for_state() const;
    std::uint64_t beside_state() const;
    // Bytes of pages that one commit of the state may write anew.
    std::uint64_t for_a_commit() const;
    // Bytes of values that a leader may have open.
    std::uint64_t for_open_values() const;

    std::uint64_t free_bytes() const;
    // The volume has no room for a larger state.
    bool is_short() const;
    // It is short, or may soon be.
    bool is_filling() const;

    // What the state may fill of its map.
    std::uint64_t map_share() const;
    bool fills_map() const { return state_bytes >= map_share(); }

    // The same disk with a state that is larger by `bytes`.
    Room with_growth(std::uint64_t bytes) const;
};

}  // namespace gavel::daemon
