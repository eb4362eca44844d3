#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

// Reads an access token or a JWT again for each request, so that a long-running command survives a
// rotation. The last valid token is used while the file is being replaced. Credentials owns it, and
// any thread may use it.
class TokenFile {
public:
    enum class Kind : std::uint8_t { access_token, jwt };

    explicit TokenFile(std::string path, Kind kind = Kind::access_token)
        : path_(std::move(path)), kind_(kind) {}

    const std::string& path() const { return path_; }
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

    // A half-written file can contain a well-formed part of a token. Once a token has been
    // accepted, rejections are therefore final only after they have lasted this long.
    static constexpr std::chrono::seconds renewal_grace{2};
    void record_acceptance();
    // Returns whether the file may be in the middle of a renewal, so that a retry may succeed.
    bool record_rejection(std::chrono::steady_clock::time_point now);

private:
    const std::string path_;
    const Kind kind_;
    std::mutex mutex_;
    Secret last_;
    bool is_pinned_{};
    bool was_accepted_{};
    std::optional<std::chrono::steady_clock::time_point> rejected_since_{};
};

}  // namespace gavel::cli
