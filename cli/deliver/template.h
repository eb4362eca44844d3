#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/tree_folder.h"

namespace gavel::cli {

// An editor ends a file with a line end, which is not meant as part of a host name or a password.
std::string_view without_final_line_end(std::string_view value);

// A Mustache template whose names are the keys of a tree (docs/delivery.md). Nothing is escaped,
// and whatever Mustache would silently leave out is a CommandFailure.
class Template {
public:
    static constexpr std::size_t text_bytes_max = 1U << 20U;
    static constexpr std::size_t inserted_bytes_max = 64U << 20U;

    // Reads and validates the file.
    explicit Template(std::string file);

    // This is the file's own name without ".mustache".
    std::string output_name() const;
    // `prefix` is only for messages.
    std::string render(const FolderFiles& keys, const std::string& prefix) const;

private:
    std::string file_;
    std::string text_;
    std::map<std::string, std::size_t> positions_;  // Maps a name to its first tag.
};

}  // namespace gavel::cli
