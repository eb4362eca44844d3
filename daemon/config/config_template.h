#pragma once

#include <string>

namespace gavel::daemon {

// The service's gaveld.toml as it is installed: every option explained, and none set.
std::string config_template();

inline constexpr const char* config_template_call = "__config";

}  // namespace gavel::daemon
