#include "base/tree_folder.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <ranges>
#include <set>
#include <system_error>

namespace gavel {

namespace {

// Up to this many files and folders are synced one by one. One sync of the file system is quicker
// for more, but it also waits for the writes of other programs.
constexpr std::size_t separate_syncs_max = 64;

constexpr int folder_flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

FolderError folder_error(std::string_view verb, const std::filesystem::path& path,
                         int error = errno) {
    return {"cannot " + std::string(verb) + ' ' + path.string() + ": " +
            std::generic_category().message(error)};
}

// Returns why the name is not a relative path, or null.
const char* file_name_fault(std::string_view name) {
    if (name.empty()) return "it has no name below the prefix";
    if (name.contains('\0')) return "it contains NUL";
    for (const auto part : std::views::split(name, '/')) {
        const std::string_view segment(part);
        if (segment.empty()) return "it has an empty segment";
        if (segment == "." || segment == "..") return "it has the segment '.' or '..'";
        if (segment.size() > NAME_MAX) return "a segment is longer than 255 bytes";
    }
    return nullptr;
}

// An inherited set-group-ID bit stays, because it decides which group can read the files.
bool set_folder_mode(int folder, mode_t file_mode) {
    struct stat status{};
    if (::fstat(folder, &status) != 0) return false;
    const mode_t mode = folder_mode_for(file_mode) | (status.st_mode & S_ISGID);
    return (status.st_mode & 07777U) == mode || ::fchmod(folder, mode) == 0;
}

std::optional<FolderError> sync_folder_at(const std::filesystem::path& path) {
    const Descriptor folder(::open(path.c_str(), folder_flags));
    if (folder.get() < 0 || ::fsync(folder.get()) != 0) return folder_error("sync", path);
    return std::nullopt;
}

}  // namespace

std::optional<FolderError> validate_file_names(const FolderFiles& files, std::string_view prefix) {
    const auto refusal = [prefix](const std::string& name, const std::string& why) {
        return FolderError{"'" + std::string(prefix) + name + "' cannot be a file: " + why +
                           "; rename or delete the key"};
    };
    for (const std::string& name : std::views::keys(files)) {
        if (const char* fault = file_name_fault(name)) return refusal(name, fault);
        const std::string folder = name + '/';
        const auto below = files.lower_bound(folder);
        if (below != files.end() && below->first.starts_with(folder))
            return refusal(name,
                           "it is also the folder of '" + std::string(prefix) + below->first + "'");
    }
    return std::nullopt;
}

Result<TreeFolder, FolderError> TreeFolder::open(const std::filesystem::path& path,
                                                 mode_t file_mode) {
    Descriptor root(::open(path.c_str(), folder_flags));
    if (root.get() < 0) return folder_error("open", path);
    return TreeFolder(path, std::move(root), file_mode);
}

std::optional<FolderError> TreeFolder::apply_mode() {
    if (!set_folder_mode(root_.get(), file_mode_)) return folder_error("set the mode of", path_);
    return std::nullopt;
}

TreeFolder::Place TreeFolder::find(std::string_view name, Missing missing) {
    if (file_name_fault(name) != nullptr) {
        errno = EINVAL;
        return {-1, {}};
    }
    const std::size_t slash = name.rfind('/');
    if (slash == std::string_view::npos) return {root_.get(), std::string(name)};
    return {enter(name.substr(0, slash), missing), std::string(name.substr(slash + 1))};
}

int TreeFolder::enter(std::string_view folder, Missing missing) {
    if (folder == entered_name_) return entered_.get();
    entered_name_.clear();
    int parent = root_.get();
    for (const auto part : std::views::split(folder, '/')) {
        const std::string segment(part.begin(), part.end());
        const bool is_new = missing == Missing::is_created &&
                            ::mkdirat(parent, segment.c_str(), folder_mode_for(file_mode_)) == 0;
        if (missing == Missing::is_created && !is_new && errno != EEXIST) return -1;
        Descriptor next(::openat(parent, segment.c_str(), folder_flags | O_NOFOLLOW));
        if (next.get() < 0 || (is_new && !set_folder_mode(next.get(), file_mode_))) return -1;
        if (is_new) sync_later(next.get());
        entered_ = std::move(next);
        parent = entered_.get();
    }
    entered_name_ = folder;
    return parent;
}

std::optional<FolderError> TreeFolder::write(std::string_view name, std::string_view bytes) {
    const Place place = find(name, Missing::is_created);
    if (place.folder < 0) return folder_error("write", path_ / name);
    const Descriptor file(::openat(place.folder, place.name.c_str(),
                                   O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file_mode_));
    if (file.get() < 0 || !write_all(file.get(), bytes) || ::fchmod(file.get(), file_mode_) != 0)
        return folder_error("write", path_ / name);
    sync_later(file.get());
    return std::nullopt;
}

std::optional<FolderError> TreeFolder::make_folder(std::string_view name) {
    if (file_name_fault(name) != nullptr) return folder_error("create", path_ / name, EINVAL);
    if (enter(name, Missing::is_created) < 0) return folder_error("create", path_ / name);
    return std::nullopt;
}

bool TreeFolder::link_from(TreeFolder& source, std::string_view name) {
    const Place from = source.find(name, Missing::fails);
    const Place to = find(name, Missing::is_created);
    return from.folder >= 0 && to.folder >= 0 &&
           ::linkat(from.folder, from.name.c_str(), to.folder, to.name.c_str(), 0) == 0;
}

bool TreeFolder::holds(std::string_view name, std::string_view bytes) {
    const Place place = find(name, Missing::fails);
    if (place.folder < 0) return false;
    const Descriptor file(
        ::openat(place.folder, place.name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat status{};
    if (file.get() < 0 || ::fstat(file.get(), &status) != 0 ||
        status.st_mode != (S_IFREG | file_mode_) ||
        std::cmp_not_equal(status.st_size, bytes.size()))
        return false;
    std::string content(bytes.size(), '\0');
    return ::read(file.get(), content.data(), content.size()) == status.st_size && content == bytes;
}

void TreeFolder::remove(const std::vector<std::string>& names) {
    std::set<std::string_view> folders;
    for (const std::string_view name : names) {
        const Place place = find(name, Missing::fails);
        if (place.folder >= 0) ::unlinkat(place.folder, place.name.c_str(), 0);
        std::string_view folder = name;
        while (folder.contains('/')) {
            folder = folder.substr(0, folder.rfind('/'));
            if (!folders.insert(folder).second) break;
        }
    }
    // In this order, a folder comes after all that it contains.
    for (const std::string_view folder : std::views::reverse(folders)) {
        const Place place = find(folder, Missing::fails);
        if (place.folder >= 0) ::unlinkat(place.folder, place.name.c_str(), AT_REMOVEDIR);
    }
    entered_name_.clear();
}

void TreeFolder::sync_later(int descriptor) {
    if (syncs_file_system_) return;
    unsynced_.emplace_back(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
    syncs_file_system_ = unsynced_.back().get() < 0 || unsynced_.size() > separate_syncs_max;
    if (syncs_file_system_) unsynced_.clear();
}

std::optional<FolderError> TreeFolder::sync() {
    const auto files = std::exchange(unsynced_, {});
    // Starting all writes first lets them share one commit of the journal.
    for (const Descriptor& file : files) ::sync_file_range(file.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
    for (const Descriptor& file : files) {
        if (::fsync(file.get()) != 0) return folder_error("sync", path_);
    }
    const bool syncs_all = std::exchange(syncs_file_system_, false);
    if ((syncs_all ? ::syncfs(root_.get()) : ::fsync(root_.get())) != 0)
        return folder_error("sync", path_);
    return std::nullopt;
}

NewFolder::NewFolder(const std::filesystem::path& path, mode_t file_mode)
    : path_(path.has_filename() ? path : path.parent_path()), file_mode_(file_mode) {}

NewFolder::~NewFolder() {
    std::error_code ignored;
    if (!staging_.empty()) std::filesystem::remove_all(staging_, ignored);
}

std::optional<FolderError> NewFolder::validate_path() const {
    std::error_code error;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path_, error)))
        return std::nullopt;
    const std::filesystem::directory_iterator entries(path_, error);
    if (error) return folder_error("write to", path_, error.value());
    if (entries == std::filesystem::directory_iterator()) return std::nullopt;
    return FolderError{path_.string() + " is not empty; choose a new or empty folder"};
}

std::optional<FolderError> NewFolder::write(const FolderFiles& files, std::string_view prefix) {
    if (auto error = validate_file_names(files, prefix)) return error;
    if (auto error = validate_path()) return error;
    std::error_code error;
    const auto parent = std::filesystem::exists(path_, error) ? path_ : path_.parent_path();
    if (!parent.empty()) std::filesystem::create_directories(parent, error);
    if (error) return folder_error("create", path_, error.value());
    std::string staging = (parent / ".gavel-XXXXXX").string();
    if (::mkdtemp(staging.data()) == nullptr) return folder_error("create", path_);
    staging_ = staging;

    auto folder = TreeFolder::open(staging_, file_mode_);
    if (!folder) return folder.error();
    if (auto failure = folder->apply_mode()) return failure;
    for (const auto& [name, bytes] : files) {
        if (auto failure = folder->write(name, bytes)) return failure;
    }
    return folder->sync();
}

std::optional<FolderError> NewFolder::publish() {
    if (staging_.parent_path() != path_) {
        // This cannot replace a file, or a folder that has entries.
        if (::rename(staging_.c_str(), path_.c_str()) != 0) return folder_error("create", path_);
        staging_.clear();
        return sync_folder_at(path_ / "..");
    }
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(staging_, error)) {
        const auto target = path_ / entry.path().filename();
        // Some network file systems lack RENAME_NOREPLACE, so the test is a separate step.
        std::error_code ignored;
        if (std::filesystem::exists(std::filesystem::symlink_status(target, ignored)))
            return folder_error("create", target, EEXIST);
        if (::rename(entry.path().c_str(), target.c_str()) != 0)
            return folder_error("create", target);
    }
    if (error) return folder_error("create", path_, error.value());
    if (::rmdir(staging_.c_str()) != 0) return folder_error("remove", staging_);
    staging_.clear();
    return sync_folder_at(path_);
}

std::optional<FolderError> write_new_folder(const std::filesystem::path& path,
                                            const FolderFiles& files, std::string_view prefix,
                                            mode_t file_mode) {
    NewFolder folder(path, file_mode);
    if (auto error = folder.write(files, prefix)) return error;
    return folder.publish();
}

}  // namespace gavel
