#pragma once

#include <span>

#include "api/router.h"

// Consul's HTTP API over Gavel's state (docs/consul.md). It shares the server, the gate and the way
// of a command with Gavel's own API.
namespace gavel::api::consul {

// Call::route counts them on behind Gavel's own.
std::span<const Route> routes();

void dispatch(const CallPtr& call);

}  // namespace gavel::api::consul
