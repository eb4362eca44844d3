#pragma once

#include <memory>
#include <string>
#include <vector>

namespace gavel::daemon {

struct Setting;

// What the options say of access control and the audit. An empty path was not given.
struct AccessSettings {
    bool is_required{};
    std::string first_token_file{};
    std::string join_token_file{};
    // Empty until that file is needed. It is read once, for it may be a pipe.
    std::shared_ptr<std::string> join_token = std::make_shared<std::string>();
    std::string audit_file{};
    bool audit_is_required{};
};

std::vector<Setting> access_settings();

}  // namespace gavel::daemon
