#pragma once

#include <mutex>
#include <string>
#include <utility>

#include "base/result.h"
#include "cli/arguments/complaint.h"

namespace gavel::cli {

// A token that is read again for each request, so a command that runs for days survives a rotation.
// The last good one stands in while the file is being replaced. From any thread.
class TokenFile {
public:
    explicit TokenFile(std::string path) : path_(std::move(path)) {}

    bool is_given() const { return !path_.empty() || is_pinned_; }
    // This one, whatever the file holds. Before any other thread knows of it.
    void pin(std::string token) {
        last_.token = std::move(token);
        is_pinned_ = true;
    }
    // Its text is in a struct, so that no message takes it for one of its own.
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
