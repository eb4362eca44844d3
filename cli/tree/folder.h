#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/tree/tree.h"

// Reads a folder as a tree: one file is one key, byte for byte.
namespace gavel::cli {

class Command;

// Decides which files of a folder are keys.
struct FolderRules {
    bool takes_all = false;      // Backups and the files of other tools are keys, too.
    bool follows_links = false;  // A symbolic link may lead out of the folder.
    // A glob that begins with a slash matches from the top, and any other at every depth.
    std::vector<std::string> excluded{};
    std::vector<std::string> as_text{};  // These files are text, whatever their extension.

    // Returns whether a file with this relative name would be skipped, or one of its folders.
    bool skips(std::string_view name) const;
};

void add_folder_options(Command& command, FolderRules& rules);

struct Folder {
    Tree tree{};
    std::vector<std::string> skipped{};  // These are sorted. The name of a folder ends in a slash.
};

// Reads the files that would become the keys of `prefix`. Whatever is neither skipped nor readable
// ends the command, because a missing file would pass for a deleted key. A folder beyond the limits
// of one apply is refused before any file is opened.
Folder read_folder(const std::string& path, const std::string& prefix, const FolderRules& rules);

// Prints "`what`: NAME, NAME" on stderr, unless there are no names. A long list is shortened.
void report_names(const Context& context, const std::string& what,
                  const std::vector<std::string>& names);

}  // namespace gavel::cli
