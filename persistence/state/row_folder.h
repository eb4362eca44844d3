#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "persistence/volume.h"

namespace gavel::persistence {

class Descriptor {
public:
    explicit Descriptor(int number = -1) : number_(number) {}
    Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~Descriptor();

    int get() const { return number_; }

private:
    int number_;
};

std::uint64_t size_of(const Descriptor& file);
// Of a file without a name. A volume that discards would hold up other syncs for the whole file.
void free_in_steps(const Descriptor& file);

// The folder of the state's files, and the blocks that it keeps for them in the file `reserve`. A
// call that fails throws a DiskError. One thread writes; another one may look and keep the reserve.
class RowFolder {
public:
    explicit RowFolder(const std::filesystem::path& place);

    Descriptor open(const std::string& name) const;
    Descriptor open_to_write(const std::string& name) const;  // None: somebody has removed it.
    bool lacks(const std::string& name) const;
    // Where somebody has removed the folder, the file is in memory: a backup can still be taken.
    Descriptor create(const std::string& name);
    // False: somebody has removed the file.
    bool rename(const std::string& from, const std::string& to);
    // Gives the file's bytes. One that stays only takes room, and the next start tries again.
    std::uint64_t remove(const std::string& name) const noexcept;
    // Frees the blocks before that offset. False: it failed.
    bool free_front(const std::string& name, std::uint64_t bytes);
    bool makes_holes() const { return makes_holes_; }  // As far as that has shown.
    void sync() const;
    // Some volumes show the blocks of a removed file as free only after a sync. Until then they
    // would seem smaller.
    void show_what_is_free() const;

    // Takes blocks from the reserve where the volume has few.
    void write(const Descriptor& file, std::string_view bytes, std::uint64_t at);
    // Of the writes that went well, until their draft forgets them.
    std::uint64_t draft_bytes() const { return draft_bytes_; }
    void forget_draft(std::uint64_t bytes) { draft_bytes_ -= bytes; }
    std::uint64_t reserved_bytes() const { return reserved_bytes_; }
    std::uint64_t room() const;  // Free, or in the reserve.
    // With draft_bytes(). It waits for no change of the reserve, but gives the last figure then.
    std::uint64_t room_with_drafts() const;

    // The reserve is to have so much, but grows only to `bytes_max`, and to half of what is free.
    void keep_reserve(std::uint64_t bytes, std::uint64_t bytes_max);
    // Shrinks a reserve that has long had half as much again as it is to have.
    void shed_surplus(std::chrono::steady_clock::time_point now);
    static constexpr std::chrono::minutes surplus_lasts{2};  // Longer than between two commits.
    // So much was freed: the reserve takes what it lacks, before another program does. Gives the
    // rest.
    std::uint64_t refill_reserve(std::uint64_t freed_bytes);

    // Its last gifts have helped no write. They may go to root's share of ext4, or inodes are
    // lacking.
    bool gives_in_vain() const { return given_in_vain_ >= given_in_vain_max; }

    // Of the reserve and the volume.
    Space::OfFile space() const;
    std::uint64_t device() const;
    bool is_removed() const { return has_no_name(folder_.get()); }

private:
    static constexpr std::uint64_t given_in_vain_max = 4U << 20U;

    std::uint64_t free_bytes() const;
    Space::OfFile measure() const;
    void give_or_throw(const char* what, int code, std::uint64_t bytes);
    bool give(std::uint64_t bytes);
    bool cut_reserve(std::uint64_t bytes);
    void grow_reserve(std::uint64_t bytes);
    bool open_reserve();

    Descriptor folder_;
    bool makes_holes_ = true;
    mutable std::mutex mutex_;  // Guards changes of the reserve.
    Descriptor reserve_;
    std::atomic<std::uint64_t> reserved_bytes_ = 0;
    std::uint64_t wanted_bytes_ = 0;
    std::optional<std::chrono::steady_clock::time_point> needed_at_;  // Most of the reserve.
    // When it first gave some since the last refill. The log may need some of it again.
    std::uint64_t free_before_giving_ = 0;
    bool has_given_ = false;                            // Since the last refill.
    std::atomic<std::uint64_t> given_in_vain_ = 0;      // After failures, since the last write.
    std::chrono::steady_clock::time_point given_at_{};  // The latest of those gifts.
    std::atomic<std::uint64_t> draft_bytes_ = 0;
    mutable std::atomic<std::uint64_t> room_with_drafts_ = 0;
};

}  // namespace gavel::persistence
