#pragma once

#include <string>
#include <string_view>

namespace gavel::api::consul {

// Returns the body of the 404 for a path without a route. Programs copy it to their logs, where an
// empty one would suggest a wrong address.
std::string describe_unsupported_path(std::string_view path);

}  // namespace gavel::api::consul
