#pragma once

#include <string>
#include <vector>

#include "api/route.h"

namespace gavel::api::testing {

// One way of asking on a route. It refers to what tenant_isolation_test.cc sets up under "t/".
//
// In the target and the body, "@n" stands for a number that differs with each repetition, "@own"
// for the ID of the owner's session, "@consul" for that of its Consul session, "@deleted" for the
// last revision at which t/deleted existed, and "@jwt" for a valid sign-in.
struct TenantRequest {
    const Route* route{};
    bool speaks_consul{};
    std::string target{};
    std::string body{};
    unsigned status{};  // If this is set, the request is meant to fail with this status.
    std::vector<Header> headers{};
};

// Returns requests for the routes of both APIs. A route without one fails the current test.
std::vector<TenantRequest> tenant_requests();

}  // namespace gavel::api::testing
