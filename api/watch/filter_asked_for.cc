#include "api/watch/filter_asked_for.h"

#include <utility>

#include "api/names.h"

namespace gavel::api {
namespace {

std::optional<Problem> read_names(const Call& call, std::string_view parameter,
                                  std::vector<std::string>& into) {
    into = call.parameters.all(parameter);
    for (const auto& name : into) {
        const auto unfit =
            parameter == "key" || parameter == "lock" ? check_name(name) : check_prefix(name);
        if (unfit) return bad_parameter(parameter, unfit->why);
    }
    return std::nullopt;
}

}  // namespace

Result<WatchFilter, Problem> filter_asked_for(const Call& call) {
    WatchFilter filter;
    if (auto problem = read_names(call, "prefix", filter.prefixes)) return *std::move(problem);
    if (auto problem = read_names(call, "key", filter.keys)) return *std::move(problem);
    if (auto problem = read_names(call, "locks", filter.locks)) return *std::move(problem);
    if (auto problem = read_names(call, "lock", filter.lock_names)) return *std::move(problem);
    const auto members = call.parameters.flag("members");
    if (!members) return members.error();
    filter.members = *members;
    filter.tidy();
    return filter;
}

}  // namespace gavel::api
