#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/tree_folder.h"

namespace gavel::cli {

// A folder whose files change all at once. Each state is a generation, and one symbolic link
// selects the current one:
//
//     DIR/current -> .gavel/REVISION.ID/files
//     DIR/.gavel/REVISION.ID/names              Lists the files that were written.
//     DIR/.gavel/REVISION.ID/prefix             Names the tree that they come from.
//
// A generation gets its list just before it becomes current. Without a list, nobody else has seen
// it, so all of it may be removed. With one, only the listed files are. Nothing else in DIR is
// touched. The object locks DIR against other processes, is used by one thread, and throws
// CommandFailure.
class SwitchedFolder {
public:
    // A reader that has resolved the link has this long to finish, unless as many generations
    // follow. The one before the current generation always stays.
    static constexpr std::chrono::seconds retired_lifetime{30};
    static constexpr std::size_t retired_max = 32;

    using Check = std::function<void(const std::filesystem::path&)>;

    SwitchedFolder(const std::filesystem::path& path, std::string prefix, mode_t file_mode);

    std::filesystem::path link() const { return path_ / "current"; }
    // Returns nothing if there are no current files, or if they are those of another prefix.
    std::optional<std::uint64_t> revision() const;

    // Makes these the current files, durably, unless `check` throws. Unchanged files become hard
    // links. Returns how many were written, or nothing if the current generation was the same.
    std::optional<std::size_t> switch_to(const FolderFiles& files, std::uint64_t revision,
                                         const Check& check);

    // Removes the generations whose time is over. Returns those that had to stay because they
    // contain files from another program; each is returned only once.
    std::vector<std::filesystem::path> remove_retired();

private:
    void open();
    // Returns an empty string if there is none.
    std::string current_generation() const;
    bool is_of_prefix(const std::string& generation) const;
    std::vector<std::string> names_in(const std::string& generation) const;
    void publish(const std::string& generation, const std::string& previous);

    std::filesystem::path path_;
    std::filesystem::path store_path_;
    std::string prefix_;
    mode_t file_mode_;
    std::optional<TreeFolder> store_{};
};

// Ends the command with the error, if there is one.
void fail_if(const std::optional<FolderError>& error);

}  // namespace gavel::cli
