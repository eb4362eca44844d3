#include "cli/client/token_file.h"

#include <filesystem>

#include "cli/client/jwt_file.h"

namespace gavel::cli {

Result<TokenFile::Secret, Complaint> TokenFile::read() {
    const std::lock_guard lock(mutex_);
    if (is_pinned_) return last_;
    // A pipe can be read only once.
    std::error_code unknown;
    if (!last_.token.empty() && !std::filesystem::is_regular_file(path_, unknown)) return last_;
    const auto token = kind_ == Kind::jwt ? read_jwt_file(path_) : read_access_token_file(path_);
    if (token) last_.token = *token;
    if (last_.token.empty()) return Complaint{token.error().what};
    return last_;
}

void TokenFile::record_acceptance() {
    const std::lock_guard lock(mutex_);
    was_accepted_ = true;
    rejected_since_.reset();
}

bool TokenFile::record_rejection(std::chrono::steady_clock::time_point now) {
    const std::lock_guard lock(mutex_);
    if (path_.empty() || is_pinned_ || !was_accepted_) return false;
    if (!rejected_since_) rejected_since_ = now;
    return now - *rejected_since_ < renewal_grace;
}

}  // namespace gavel::cli
