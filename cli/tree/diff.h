#pragma once

#include <optional>
#include <string>

#include "cli/context.h"
#include "cli/tree/folder.h"

namespace gavel::cli {

struct DiffOptions {
    std::string name{};                 // This is a key, or a prefix that ends in a slash.
    std::string other{};                // This is a folder, another prefix, or empty.
    std::optional<std::string> from{};  // This is a point of `name`.
    std::optional<std::string> to{};    // This is a point of `other`, or else of `name`.
    bool exits_on_difference = false;
    FolderRules rules{};
};

// Returns the lines that show how two values differ. Null stands for an absent key.
std::string describe_difference(const TreeValue* from, const TreeValue* to);

// These print the differences, and return whether there are any.
bool diff_key(const Context& context, const DiffOptions& options);
bool diff_trees(const Context& context, const DiffOptions& options);

}  // namespace gavel::cli
