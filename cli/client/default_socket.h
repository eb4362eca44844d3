#pragma once

#include <optional>
#include <string>

namespace gavel::cli {

// Returns the path gavel/gaveld.sock under `runtime_folder`, even if no process listens there,
// because a member that is down is no reason to use another cluster. Returns nothing if another
// user could have created the socket, because that user would receive the caller's values and grant
// its locks.
std::optional<std::string> find_default_socket(const std::string& runtime_folder);

}  // namespace gavel::cli
