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
    OfFile log{};
    OfFile state{};
    bool is_one_volume = true;  // An operator may have mounted another one for either.
    bool lost_a_file{};         // It has no name any more: no later start finds what it is given.
};

// The files of an open data directory, as their volume sees them. A call may take as long as the
// disk does. One thread at a time.
class Volume {
public:
    explicit Volume(const std::filesystem::path& folder);

    Space look() const;
    // Takes some blocks behind the ends of the log's and the state's file, so that the member can
    // cut, delete and vote when another program has filled the volume. No file gets more than its
    // bound by that. A file system that cannot reserve is left as it is. `unwritten_bytes`: what
    // the state's next commit adds.
    void reserve(std::uint64_t log_bytes_max, std::uint64_t state_bytes_max,
                 std::uint64_t unwritten_bytes);

private:
    class OpenFile {
    public:
        explicit OpenFile(const std::filesystem::path& path);
        ~OpenFile();
        OpenFile(const OpenFile&) = delete;
        OpenFile& operator=(const OpenFile&) = delete;

        Space::OfFile space() const;
        std::uint64_t size() const;
        std::uint64_t device() const;
        bool is_removed() const;
        void reserve(std::uint64_t ahead, std::uint64_t bytes_max);

    private:
        int file_;
        std::uint64_t reserved_to_ = 0;
    };

    OpenFile journal_;
    OpenFile log_;
    OpenFile state_;
};

}  // namespace gavel::persistence
