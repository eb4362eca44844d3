#pragma once

#include <optional>
#include <string>
#include <vector>

namespace gavel::cli {

// The first FOLDER/gavel/gaveld.sock at which somebody listens. A socket that another user could
// have put there is passed over: that user would get the caller's values, and grant its locks.
std::optional<std::string> find_own_socket(const std::vector<std::string>& runtime_folders);

}  // namespace gavel::cli
