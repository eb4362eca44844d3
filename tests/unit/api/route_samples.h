#pragma once

#include <string>

#include "api/router.h"

namespace gavel::api::testing {

struct RouteSample {
    std::string target{};
    std::string body{};
};

// A well-formed request of the route. It names the session s1, and s1 as a key, lock or policy.
RouteSample sample_of(const Route& route);

}  // namespace gavel::api::testing
