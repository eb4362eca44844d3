#pragma once

#include <cstdint>

#include "statemachine/access/rights.h"

namespace gavel::api {

// What a route demands before its resource runs. The resource may demand more once it has read the
// request. A route that names nothing is the operators'.
struct RouteRight {
    enum class Way : std::uint8_t {
        needs,      // The other fields say what, on the name in the path.
        confirmed,  // Likewise, by the newest state: no command judges what this route does.
        lets_go,    // The owner of a session needs no right, and no limit holds it up.
        caller,     // A token must not be wrong. The resource or the command names the needs.
        open        // Anybody.
    };
    Way way{};
    statemachine::Need::Kind kind{};
    statemachine::Realm realm{};
    statemachine::Verbs verbs{};
};

namespace route_rights {

using Way = RouteRight::Way;
using Extent = statemachine::Need::Kind;
using statemachine::Realm;
namespace verb = statemachine::verb;

inline constexpr RouteRight anybody{Way::open, Extent::some};
inline constexpr RouteRight any_caller{Way::caller, Extent::some};
inline constexpr RouteRight lets_go{Way::lets_go, Extent::some};
inline constexpr RouteRight uses_sessions{Way::needs, Extent::sessions};
inline constexpr RouteRight reads_key{Way::needs, Extent::name, Realm::config, verb::read};
inline constexpr RouteRight writes_key{Way::needs, Extent::name, Realm::config, verb::write};
inline constexpr RouteRight reads_schemas{Way::needs, Extent::some, Realm::config,
                                          verb::read | verb::schema};
inline constexpr RouteRight sets_schema{Way::needs, Extent::prefix, Realm::config, verb::schema};
inline constexpr RouteRight reads_quotas{Way::needs, Extent::some, Realm::config,
                                         verb::read | verb::quota};
inline constexpr RouteRight sets_quota{Way::needs, Extent::prefix, Realm::config, verb::quota};
inline constexpr RouteRight backs_up{Way::needs, Extent::prefix, Realm::config, verb::backup};
inline constexpr RouteRight acquires{Way::needs, Extent::name, Realm::locks, verb::acquire};
inline constexpr RouteRight reads_members{Way::needs, Extent::name, Realm::members, verb::read};
inline constexpr RouteRight writes_members{Way::needs, Extent::name, Realm::members, verb::write};
inline constexpr RouteRight steers{Way::confirmed, Extent::name, Realm::members, verb::write};
inline constexpr RouteRight joins{Way::needs, Extent::joining, Realm::members, verb::write};

}  // namespace route_rights

}  // namespace gavel::api
