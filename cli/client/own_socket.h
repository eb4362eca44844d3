#pragma once

#include <optional>
#include <string>

namespace gavel::cli {

// FOLDER/gavel/gaveld.sock, also when nobody listens there now: a member that is down is no reason
// to ask another cluster. None if another user could have put it there, since that user would get
// the caller's values, and grant its locks.
std::optional<std::string> find_own_socket(const std::string& runtime_folder);

}  // namespace gavel::cli
