#pragma once

#include <string>

#include "daemon/access/token_reader.h"

namespace gavel::daemon {

// The options for access control and auditing. A path is empty if its option was not given.
struct AccessConfig {
    bool is_required{};
    std::string first_token_file{};
    std::string join_token_file{};
    TokenReader first_token{"--first-token-file"};
    TokenReader join_token{"--join-token-file"};
    std::string audit_file{};
    bool audit_is_required{};
};

}  // namespace gavel::daemon
