#pragma once

#include <cstdint>
#include <filesystem>

namespace gavel::persistence {

// What a data directory has of its volume, and what is left there.
struct Space {
    // Stands for the sizes of a file system that tells none.
    static constexpr std::uint64_t boundless = 1ULL << 52;

    struct OfFile {
        std::uint64_t file_bytes{};  // With what is reserved behind its end.
        std::uint64_t free_bytes = boundless;
        std::uint64_t volume_bytes = boundless;
    };
    struct OfState {
        OfFile space{};  // Of all its files.
        std::uint64_t device{};
        bool lost_a_file{};
    };
    OfFile log{};
    OfFile state{};
    bool is_one_volume = true;  // An operator may have mounted another one for either.
    bool lost_a_file{};         // It has no name any more: no later start finds what it is given.
};

// Facts of an open file or folder.
std::uint64_t allocated_bytes(int file);
std::uint64_t device_of(int file);
bool has_no_name(int file);
Space::OfFile space_beside(int file, std::uint64_t file_bytes);

// A file that grows at its end, as its volume sees it.
class VolumeFile {
public:
    explicit VolumeFile(const std::filesystem::path& path);
    ~VolumeFile();
    VolumeFile(const VolumeFile&) = delete;
    VolumeFile& operator=(const VolumeFile&) = delete;

    Space::OfFile space() const;
    std::uint64_t size() const;
    std::uint64_t device() const { return device_of(file_); }
    bool is_removed() const { return has_no_name(file_); }
    bool has_lost_its_name(int folder, const char* name) const;
    // Takes blocks behind its end, but gets no larger than `bytes_max` by that. A file system that
    // cannot reserve is left as it is.
    void reserve(std::uint64_t ahead, std::uint64_t bytes_max);

private:
    int file_;
    std::uint64_t reserved_to_ = 0;
};

// The files of an open data directory, as their volume sees them. A call may take as long as the
// disk does. One thread at a time.
class Volume {
public:
    explicit Volume(const std::filesystem::path& folder);
    ~Volume();
    Volume(const Volume&) = delete;
    Volume& operator=(const Volume&) = delete;

    Space look(const Space::OfState& state) const;
    // Somebody has removed a file of it. This call is quick, and for any thread.
    bool has_lost_the_log() const { return journal_.is_removed() || log_.is_removed(); }
    // So the member can cut and vote when another program has filled the volume.
    void reserve_for_log(std::uint64_t bytes_max);

private:
    bool lacks_a_name() const;

    VolumeFile journal_;
    VolumeFile log_;
    int folder_;
    int state_folder_;
};

}  // namespace gavel::persistence
