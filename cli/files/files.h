#pragma once

#include <filesystem>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "base/descriptor.h"
#include "base/result.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

// Reads JSON in UTF-8, and returns it without a byte-order mark. If it is invalid, the failure says
// where and why. It accepts the same `file` as read_input().
std::string read_saved_json(const std::string& file);

// Works like read_saved_json(), for bytes that were already read from `file`.
std::string decode_saved_json(const std::string& bytes, const std::string& file);
// Like decode_saved_json(), but returns the parsed text. A blank text gives nothing.
std::optional<nlohmann::json> parse_saved_json(std::string bytes, const std::string& file);

// Replaces the file atomically. Only its owner can read it, as with all that follows.
void write_private_file(const std::filesystem::path& path, const std::string& text);

// An existing folder is left as it is.
void make_private_folder(const std::filesystem::path& folder);

// A new folder, which is removed with its content when this object is destroyed.
class TemporaryFolder {
public:
    // The name must end in XXXXXX. If the folder cannot be created, errno says why.
    explicit TemporaryFolder(std::string name);
    ~TemporaryFolder();
    TemporaryFolder(const TemporaryFolder&) = delete;
    TemporaryFolder& operator=(const TemporaryFolder&) = delete;

    bool exists() const { return exists_; }
    std::filesystem::path path() const { return name_; }
    void keep() { is_kept_ = true; }

private:
    std::string name_;
    bool exists_;
    bool is_kept_ = false;
};

// Offers a text that may change to the commands that this process runs. The file is in memory, only
// this user can open it, and it disappears with the process even after SIGKILL. Any thread may use
// this object.
class SharedFile {
public:
    // `subject` names the content in error messages.
    explicit SharedFile(const char* subject) : subject_(subject) {}

    // Replaces the file's content atomically, and adds a newline.
    void set(const std::string& text);
    Result<std::filesystem::path, Complaint> path() const;

private:
    const char* subject_;
    mutable std::mutex mutex_;
    Descriptor file_;
    int error_ = 0;
};

}  // namespace gavel::cli
