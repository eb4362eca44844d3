#pragma once

#include <filesystem>
#include <optional>

#include "base/descriptor.h"
#include "base/result.h"
#include "persistence/storage_error.h"

// The data directory as a place in the file system.
namespace gavel::persistence {

// An exclusive lock on a data directory, held by open files: it ends with the process, however
// that ends.
class FolderLock {
public:
    static Result<FolderLock, StorageError> take(const std::filesystem::path& folder);
    // Keeps members out of a directory that is only read, and changes nothing in it.
    static Result<FolderLock, StorageError> share(const std::filesystem::path& folder);

private:
    explicit FolderLock(int file) : file_(file) {}
    std::optional<StorageError> hold(const std::filesystem::path& folder, int how);

    Descriptor file_;
    Descriptor folder_;
};

// The same folder without detours or a slash at its end.
std::filesystem::path plain(const std::filesystem::path& folder);

// Whether an environment of that name was made in the data directory.
bool has_environment(const std::filesystem::path& folder, const char* name);
// For certain: not where the system would not let us look.
bool lacks_environment(const std::filesystem::path& folder, const char* name);
// Whether files of rows stand in the folder of a state.
bool has_rows(const std::filesystem::path& place);

// Nothing is wrong with making a new member's directory here: it is missing, or as good as empty.
// With a state, and no log beside it, only where the caller has made that for the new member.
std::optional<StorageError> unfit_for_new_member(const std::filesystem::path& folder,
                                                 bool has_state = false);

// Deletes log and state. The caller keeps members out of the directory meanwhile.
std::optional<StorageError> discard_member(const std::filesystem::path& folder);
// Completes a discard_member() that was cut short.
std::optional<StorageError> finish_discarding(const std::filesystem::path& folder);

// Makes a folder that only its owner may enter, unless it is there; its name is on the disk.
std::optional<StorageError> make_folder(const std::filesystem::path& folder);
// Makes the names of the files in it durable: LMDB syncs their bytes only.
std::optional<StorageError> sync_folder(const std::filesystem::path& folder);

}  // namespace gavel::persistence
