#pragma once

#include <cstdint>

#include "statemachine/access/rights.h"

namespace gavel::api {

// The right that a route requires before its handler runs. The handler may require more once it has
// parsed the request.
struct RouteRight {
    enum class Mode : std::uint8_t {
        needs,  // The other fields give the right that is required on the name in the path.
        // This is like `needs`, but checks the latest state, because no command authorises the
        // route later.
        confirmed,
        releases,  // The owner of a session needs no right, and no limit delays it.
        // A token must be valid. The handler or the command determines the required rights.
        caller,
        open  // Every client is allowed.
    };
    constexpr RouteRight(Mode how, statemachine::Permission::Kind extent,
                         statemachine::Realm where = {}, statemachine::Verbs any_of = {})
        : mode(how), kind(extent), realm(where), verbs(any_of) {}

    Mode mode;
    statemachine::Permission::Kind kind;
    statemachine::Realm realm;
    statemachine::Verbs verbs;
};

namespace route_rights {

using Mode = RouteRight::Mode;
using Extent = statemachine::Permission::Kind;
using statemachine::Realm;
namespace verb = statemachine::verb;

inline constexpr RouteRight public_access{Mode::open, Extent::some};
inline constexpr RouteRight operators_only{Mode::needs, Extent::operators};
inline constexpr RouteRight any_caller{Mode::caller, Extent::some};
inline constexpr RouteRight releases{Mode::releases, Extent::some};
inline constexpr RouteRight uses_sessions{Mode::needs, Extent::sessions};
inline constexpr RouteRight reads_key{Mode::needs, Extent::name, Realm::config, verb::read};
inline constexpr RouteRight writes_key{Mode::needs, Extent::name, Realm::config, verb::write};
inline constexpr RouteRight reads_schemas{Mode::needs, Extent::some, Realm::config,
                                          verb::read | verb::schema};
inline constexpr RouteRight sets_schema{Mode::needs, Extent::prefix, Realm::config, verb::schema};
inline constexpr RouteRight reads_quotas{Mode::needs, Extent::some, Realm::config,
                                         verb::read | verb::quota};
inline constexpr RouteRight sets_quota{Mode::needs, Extent::prefix, Realm::config, verb::quota};
inline constexpr RouteRight backs_up{Mode::needs, Extent::prefix, Realm::config, verb::backup};
inline constexpr RouteRight acquires{Mode::needs, Extent::name, Realm::locks, verb::acquire};
inline constexpr RouteRight reads_members{Mode::needs, Extent::name, Realm::members, verb::read};
inline constexpr RouteRight writes_members{Mode::needs, Extent::name, Realm::members, verb::write};
inline constexpr RouteRight controls_cluster{Mode::confirmed, Extent::name, Realm::members,
                                             verb::write};
inline constexpr RouteRight joins{Mode::needs, Extent::joining, Realm::members, verb::write};

}  // namespace route_rights

}  // namespace gavel::api
