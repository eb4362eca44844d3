#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "persistence/state/row_file.h"

namespace gavel::persistence {

inline constexpr std::string_view progress_suffix = ".note";

// The durable progress of an in-place merge (docs/storage.md, "In-place compaction").
struct MergeProgress {
    struct Source {
        Commits commits{};
        std::uint64_t start_offset{};  // The blocks before this offset may be freed.
    };

    std::shared_ptr<const RowFile> part;
    // The part file has the rows up to this name, and the sources have the rest.
    std::string last_name{};
    std::vector<Source> sources{};

    static std::string file_name(Commits commits);
    static MergeProgress read(const RowFolder& folder, const Seal& seal, Commits commits);
    // Atomically replaces the previous progress file. The change is durable only after the folder
    // is synced. Returns false if the folder was deleted externally.
    bool write(RowFolder& folder, const Seal& seal) const;
};

}  // namespace gavel::persistence
