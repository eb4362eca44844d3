#pragma once

#include <string>

namespace gavel::daemon {

// Returns the gaveld.toml that is installed for the service. It explains every option and sets
// none.
std::string config_template();

inline constexpr const char* config_template_call = "__config";

}  // namespace gavel::daemon
