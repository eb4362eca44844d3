#pragma once

#include <cstdint>
#include <filesystem>

#include "base/descriptor.h"

namespace gavel::persistence {

// The disk space that a data directory uses, and the free space on its volumes.
struct Space {
    // This is used for a file system that reports no sizes.
    static constexpr std::uint64_t unlimited = 1ULL << 52;

    struct FileUsage {
        std::uint64_t file_bytes{};  // This includes the blocks reserved after the end of the file.
        std::uint64_t free_bytes = unlimited;
        std::uint64_t volume_bytes = unlimited;
    };
    struct StateUsage {
        FileUsage space{};  // This covers all files of the state.
        std::uint64_t device{};
        bool has_lost_file{};
    };
    FileUsage log{};
    FileUsage state{};
    // An operator may have mounted separate volumes for the log and the state.
    bool is_one_volume = true;
    // A file was deleted or moved, so the next start will not find what is written to it.
    bool has_lost_file{};
};

// These functions take the descriptor of an open file or folder.
std::uint64_t allocated_bytes(int file);
std::uint64_t device_of(int file);
bool is_unlinked(int file);
Space::FileUsage measure_space(int file, std::uint64_t file_bytes);

// Measures the disk space of an open data directory. Calls may block on the disk, and only one
// thread at a time may make them.
class Volume {
public:
    explicit Volume(const std::filesystem::path& folder);

    Space look(const Space::StateUsage& state) const;
    // Returns whether a file of the log was deleted. This call is fast, and any thread may make it.
    bool has_lost_log() const { return is_unlinked(journal_.get()) || is_unlinked(log_.get()); }
    // Reserves space so that the member can still truncate its log and vote when another program
    // fills the volume. The file then has at most `bytes_max`. This has no effect if the file
    // system cannot reserve space.
    void reserve_for_log(std::uint64_t bytes_max);

private:
    bool has_missing_path() const;
    Space::FileUsage log_space() const;

    Descriptor journal_;
    Descriptor log_;
    Descriptor folder_;
    Descriptor state_folder_;
    std::uint64_t reserved_to_ = 0;
};

}  // namespace gavel::persistence
