#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/context.h"

// A point names a state of the past: a revision, a time, an age such as 12h, or a tag.
namespace gavel::cli {

// Returns the revision of a point, for the key or the prefix that `scope` names. A number sends no
// request. A time without an offset is local. For a time or an age, the revision is also printed on
// stderr, because the same text may mean another revision later. A failure ends the command.
std::uint64_t resolve_point(const Context& context, const std::string& point,
                            const std::string& scope, bool is_prefix);
// The same for an option that may be absent.
std::optional<std::uint64_t> resolve_point_if_given(const Context& context,
                                                    const std::optional<std::string>& point,
                                                    const std::string& scope, bool is_prefix);

// Returns the point as the HTTP API takes it, which differs only for a time that is not written as
// RFC 3339 prescribes. An invalid point is a usage error.
std::string point_for_api(const std::string& point);

}  // namespace gavel::cli
