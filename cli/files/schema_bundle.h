#pragma once

#include <string>
#include <vector>

namespace gavel::cli {

struct BundledSchema {
    std::string text{};
    std::vector<std::string> embedded_files{};
};

// Reads a JSON Schema, and embeds the local files that it refers to, as section 9.3 of JSON Schema
// 2020-12 describes: each becomes a definition whose $id is the address that refers to it, so no
// $ref changes. Nothing is fetched, and a file that is missing ends the command.
// A schema without such references is returned as it was saved. `file` is as for read_input().
BundledSchema read_bundled_schema(const std::string& file);

}  // namespace gavel::cli
