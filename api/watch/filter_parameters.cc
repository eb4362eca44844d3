#include "api/watch/filter_parameters.h"

#include <utility>

#include "api/names.h"

namespace gavel::api {
namespace {

std::optional<Problem> parse_filter_names(const Call& call, std::string_view parameter,
                                          NameCheck check, std::vector<std::string>& names) {
    names = call.parameters.all(parameter);
    for (const auto& name : names) {
        if (const auto invalid = check(name)) return bad_parameter(parameter, invalid->why);
    }
    return std::nullopt;
}

}  // namespace

Result<core::WatchFilter, Problem> parse_watch_filter(const Call& call) {
    core::WatchFilter filter;
    if (auto problem = parse_filter_names(call, "prefix", check_key_prefix, filter.prefixes))
        return *std::move(problem);
    if (auto problem = parse_filter_names(call, "key", check_key_name, filter.keys))
        return *std::move(problem);
    if (auto problem = parse_filter_names(call, "locks", check_lock_prefix, filter.locks))
        return *std::move(problem);
    if (auto problem = parse_filter_names(call, "lock", check_lock_name, filter.lock_names))
        return *std::move(problem);
    const auto members = call.parameters.flag("members");
    if (!members) return members.error();
    filter.members = *members;
    filter.tidy();
    return filter;
}

}  // namespace gavel::api
