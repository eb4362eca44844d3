#pragma once

#include <cstdint>

namespace gavel::core {

// Divides the disk space that a member's options and its volume allow between the log and the state
// (docs/storage.md, "Disk space"). It is a value that describes one measurement of the disk.
struct DiskBudget {
    static constexpr std::uint64_t unlimited = 1ULL << 52;

    // The files of the log or of the state, and the volume that holds them.
    struct Files {
        std::uint64_t file_bytes{};  // Includes the space that is reserved for them.
        std::uint64_t free_bytes = unlimited;
        std::uint64_t volume_bytes = unlimited;
    };
    struct Space {
        Files log{};
        Files state{};
        bool is_one_volume = true;
        bool has_lost_file{};  // An open file was removed, so the next start will not find it.
    };

    Space space{};
    std::uint64_t log_map_bytes = unlimited;
    std::uint64_t state_map_bytes = unlimited;
    std::uint64_t state_bytes{};  // In use on the disk.
    bool state_is_in_files{};     // Otherwise state_bytes counts LMDB's pages.

    // Returns the size that the log's file may reach.
    std::uint64_t for_log() const;
    // Returns the space that the volume has for the state's files.
    std::uint64_t for_state() const;
    // Returns the part of for_state() that the state does not use.
    std::uint64_t beside_state() const;
    // Returns the bytes that one commit of the state may write.
    std::uint64_t for_a_commit() const;
    // Returns the bytes of the values that a leader may have proposed and not yet chosen.
    std::uint64_t for_open_values() const;

    std::uint64_t free_bytes() const;
    // The volume has no space for a larger state.
    bool is_short() const;
    // The volume is short of space, or soon may be.
    bool is_filling() const;

    // Returns the part of its size limit that the state may fill.
    std::uint64_t map_share() const;
    bool fills_map() const { return state_bytes >= map_share(); }

    // Returns the same disk with a state that is larger by `bytes`.
    DiskBudget with_growth(std::uint64_t bytes) const;
};

}  // namespace gavel::core
