#pragma once

#include <sys/types.h>

#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/descriptor.h"
#include "base/result.h"

// Writes the keys of a tree as files below a folder, and never outside it.
namespace gavel {

// A message that names the key or the file.
struct FolderError {
    std::string text;
};

// Maps relative names, such as "db/host", to their bytes, which the caller owns.
using FolderFiles = std::map<std::string, std::string_view, std::less<>>;

// Values may be secrets, so only the owner can read the files by default.
inline constexpr mode_t private_file_mode = 0600;

// Returns the mode of a folder for such files: whoever may read them may enter it.
constexpr mode_t folder_mode_for(mode_t file_mode) {
    return 0700U | (file_mode & 0044U) | (file_mode & 0044U) >> 2U;
}

// Refuses a name with an empty, ".", ".." or overlong segment, and a name that is also the folder
// of another one. The message shows the name after `prefix`.
std::optional<FolderError> validate_file_names(const FolderFiles& files, std::string_view prefix);

// An open folder. It follows no symbolic link below itself and overwrites nothing. Modes are exact,
// whatever the umask is. Used by one thread.
class TreeFolder {
public:
    // The folder must exist. `file_mode` is for the files that this object writes.
    static Result<TreeFolder, FolderError> open(const std::filesystem::path& path,
                                                mode_t file_mode = private_file_mode);

    const std::filesystem::path& path() const { return path_; }
    int descriptor() const { return root_.get(); }

    // Gives the folder itself the mode that the folders in it get.
    std::optional<FolderError> apply_mode();

    // These create missing folders, and fail if the file exists.
    std::optional<FolderError> write(std::string_view name, std::string_view bytes);
    std::optional<FolderError> make_folder(std::string_view name);
    // Makes a hard link to the file of the same name in `source`. Returns whether that worked.
    bool link_from(TreeFolder& source, std::string_view name);

    // Returns whether `name` is a regular file with these bytes and the mode of this folder.
    bool holds(std::string_view name, std::string_view bytes);

    // Removes these files, and those of their folders that become empty. Anything else stays.
    void remove(const std::vector<std::string>& names);

    // Makes everything durable that this object has created since the last call.
    std::optional<FolderError> sync();

private:
    enum class Missing : bool { fails, is_created };
    struct Place {
        int folder;  // This is -1 after a failure, and errno says why.
        std::string name;
    };

    TreeFolder(std::filesystem::path path, Descriptor root, mode_t file_mode)
        : path_(std::move(path)), root_(std::move(root)), file_mode_(file_mode) {}
    Place find(std::string_view name, Missing missing);
    int enter(std::string_view folder, Missing missing);
    void sync_later(int descriptor);

    std::filesystem::path path_;
    Descriptor root_;
    mode_t file_mode_;
    // Sorted names mostly share their folder with the previous one, so that folder stays open.
    std::string entered_name_;
    Descriptor entered_;
    std::vector<Descriptor> unsynced_;
    bool syncs_file_system_ = false;
};

// Writes a folder that does not exist yet, or is empty. The files are first written to a hidden
// folder, which is removed if this object is destroyed before publish(). Used by one thread.
class NewFolder {
public:
    NewFolder(const std::filesystem::path& path, mode_t file_mode = private_file_mode);
    ~NewFolder();
    NewFolder(const NewFolder&) = delete;
    NewFolder& operator=(const NewFolder&) = delete;

    // Refuses a path that is in use. write() does so, too.
    std::optional<FolderError> validate_path() const;
    // `prefix` is only for messages.
    std::optional<FolderError> write(const FolderFiles& files, std::string_view prefix);
    // The files are here between write() and publish().
    const std::filesystem::path& staging_path() const { return staging_; }
    // A new folder appears in one step. An existing one may be a mount point or a working
    // directory, so it is kept, and its entries appear one by one.
    std::optional<FolderError> publish();

private:
    std::filesystem::path path_;
    mode_t file_mode_;
    std::filesystem::path staging_;
};

// Writes and publishes a NewFolder.
std::optional<FolderError> write_new_folder(const std::filesystem::path& path,
                                            const FolderFiles& files, std::string_view prefix,
                                            mode_t file_mode = private_file_mode);

}  // namespace gavel
