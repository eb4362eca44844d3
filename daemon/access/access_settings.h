#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace gavel::daemon {

struct Setting;

// What the options say of access control and the audit. An empty path was not given.
struct AccessSettings {
    bool is_required{};
    std::string first_token_file{};
    std::string join_token_file{};
    using TokenRead = std::optional<Result<std::string, ConfigError>>;
    // Empty until that file is needed. It is read once, for it may be a pipe.
    std::shared_ptr<TokenRead> join_token = std::make_shared<TokenRead>();
    std::string audit_file{};
    bool audit_is_required{};
};

std::vector<Setting> access_settings();

}  // namespace gavel::daemon
