#pragma once

#include <cstddef>
#include <span>

#include "api/call.h"
#include "api/route.h"

namespace gavel::api {

// The whole table. HEAD is answered like GET, without the body, and OPTIONS from the table.
std::span<const Route> routes();

// Of either API, by Call::route. Null: the request found none.
const Route* route_at(std::size_t number);
std::size_t count_of_all_routes();

// Finds the route, checks what every route demands, and lets its resource answer.
void dispatch(const CallPtr& call);

}  // namespace gavel::api
