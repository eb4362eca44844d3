#pragma once

#include <mutex>
#include <string>
#include <utility>

#include "base/result.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

// Reads an access token again for each request, so that a long-running command survives a rotation.
// The last valid token is used while the file is being replaced. Credentials owns it, and any
// thread may use it.
class TokenFile {
public:
    explicit TokenFile(std::string path) : path_(std::move(path)) {}

    bool is_given() const { return !path_.empty() || is_pinned_; }
    // Uses this token instead of the file. It must be called before another thread uses the object.
    void pin(std::string token) {
        last_.token = std::move(token);
        is_pinned_ = true;
    }
    // The token has its own type, so that it cannot be mistaken for the text of a message.
    struct Secret {
        std::string token{};
    };
    Result<Secret, Complaint> read();

private:
    const std::string path_;
    std::mutex mutex_;
    Secret last_;
    bool is_pinned_{};
};

}  // namespace gavel::cli
