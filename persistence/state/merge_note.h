#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "persistence/state/row_file.h"

namespace gavel::persistence {

inline constexpr std::string_view note_ending = ".note";

// How far a merge in place has come (docs/storage.md, "In-place compaction").
struct MergeNote {
    struct Source {
        Commits commits{};
        std::uint64_t rest_at{};  // Its blocks before this offset may be freed.
    };

    std::shared_ptr<const RowFile> part;
    std::string last_name{};  // Up to this one the part counts, and behind it the sources.
    std::vector<Source> sources{};

    static std::string file_name(Commits commits);
    static MergeNote read(const RowFolder& folder, const Seal& seal, Commits commits);
    // It has taken the place of the last one when it returns, but durably only after a sync of the
    // folder. False: somebody has removed the folder.
    bool write(RowFolder& folder, const Seal& seal) const;
};

}  // namespace gavel::persistence
