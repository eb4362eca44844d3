#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include "persistence/descriptor.h"
#include "persistence/state/space_reserve.h"
#include "persistence/volume.h"

namespace gavel::persistence {

// File operations in the state's folder. They draw on the reserve when the volume is full, and
// throw DiskError on failure. Owned by RowFileBackend; only its writer thread changes files.
class RowFolder {
public:
    explicit RowFolder(const std::filesystem::path& path);

    Descriptor open(const std::string& name) const;
    // Returns an invalid descriptor if the file was deleted externally.
    Descriptor open_to_write(const std::string& name) const;
    bool lacks(const std::string& name) const;
    // If the folder was deleted, the file is created in memory, so that a backup is still possible.
    Descriptor create(const std::string& name);
    void write(const Descriptor& file, std::string_view bytes, std::uint64_t at);
    // Returns false if the file was deleted externally.
    bool rename(const std::string& from, const std::string& to);
    // Returns the bytes freed. A failure only wastes space, and the next start tries again.
    std::uint64_t remove(const std::string& name) const noexcept;
    // Frees the first `bytes` of the file. Returns false on failure.
    bool punch_hole(const std::string& name, std::uint64_t bytes);
    // This is true until punch_hole() finds otherwise.
    bool supports_holes() const { return supports_holes_; }
    void sync() const;
    // Some file systems report a deleted file's blocks as free only after a sync. Until then the
    // volume would appear smaller.
    void sync_free_space() const;

    SpaceReserve& reserve() { return reserve_; }
    const SpaceReserve& reserve() const { return reserve_; }
    std::uint64_t device() const { return device_of(folder_.get()); }
    bool is_removed() const { return is_unlinked(folder_.get()); }

private:
    Descriptor folder_;
    SpaceReserve reserve_{folder_.get()};
    bool supports_holes_ = true;
};

}  // namespace gavel::persistence
