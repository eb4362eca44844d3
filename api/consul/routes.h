#pragma once

#include <span>

#include "api/route.h"

// This folder implements Consul's HTTP API on Gavel's state (docs/consul.md). It shares the server,
// authorisation and the write path with Gavel's own API.
namespace gavel::api::consul {

std::span<const Route> routes();

// Call::route numbers these routes from `first_route`.
void dispatch(const CallPtr& call, std::size_t first_route);

}  // namespace gavel::api::consul
