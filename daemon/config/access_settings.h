#pragma once

#include <string>
#include <vector>

#include "daemon/access/token_reader.h"

namespace gavel::daemon {

struct Setting;

// What the options say of access control and the audit. An empty path was not given.
struct AccessSettings {
    bool is_required{};
    std::string first_token_file{};
    std::string join_token_file{};
    TokenReader first_token{"--first-token-file"};
    TokenReader join_token{"--join-token-file"};
    std::string audit_file{};
    bool audit_is_required{};
};

std::vector<Setting> access_settings();

}  // namespace gavel::daemon
