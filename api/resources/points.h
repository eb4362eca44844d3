#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "api/request_input.h"
#include "base/point.h"
#include "base/result.h"
#include "statemachine/access/rights.h"

// A point names a state of the past (docs/history.md). Handlers parse points with their other
// input, and resolve them to revisions before they read or write.
namespace gavel::api {

using gavel::is_tag_name;
using gavel::Point;

Result<Point, Unfit> parse_point(std::string_view text);

// Reads a field of a JSON body, which may be a number or a string: {"to", point_field(to)}.
as::Custom point_field(std::optional<Point>& target);
// Returns nothing if the query parameter is absent.
Result<std::optional<Point>, Problem> point_parameter(const Call& call, std::string_view name);

// Has one element for each point, which is empty if that point was.
using ResolvedPoints = std::vector<std::optional<statemachine::Revision>>;

// Resolves the points for a key or a prefix, and calls `then` on the HTTP thread, or responds with
// an error. Revisions are passed through unchecked, and if there are only those, `then` is called
// at once. Any other point requires the right to read the scope. The call's `needs` are unchanged.
void resolve_points(
    const CallPtr& call, const statemachine::NameRange& scope,
    const std::vector<std::optional<Point>>& points,
    const std::function<void(const CallPtr& call, const ResolvedPoints& revisions)>& then);

// Does the same for the start of a log, which may be older than the history. If a time cannot be
// resolved for certain, `since` precedes all retained changes after that time.
void resolve_start(
    const CallPtr& call, const statemachine::NameRange& scope, const Point& point,
    std::function<void(const CallPtr& call, statemachine::Revision since, bool is_certain)> then);

}  // namespace gavel::api
