#pragma once

#include <optional>

#include "api/call.h"
#include "api/problem.h"

// These functions keep a client with its cluster, and with a member that can serve it
// (docs/http-api.md, "Choose a member").
namespace gavel::api {

// Returns the problem of a request whose If-Cluster header does not name this cluster.
std::optional<Problem> check_cluster(const Call& call);

// Returns the members' addresses if the request has a Known-Endpoints header that is outdated.
statemachine::Ptr<core::Endpoints> unknown_endpoints(const Call& call);

// Returns the problem with which a member that is cut off ends a wait for changes.
Problem cut_off();

}  // namespace gavel::api
