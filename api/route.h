#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "api/call.h"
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
inline constexpr RouteRight confirms_backup{Mode::confirmed, Extent::prefix, Realm::config,
                                            verb::backup};
inline constexpr RouteRight acquires{Mode::needs, Extent::name, Realm::locks, verb::acquire};
inline constexpr RouteRight reads_members{Mode::needs, Extent::name, Realm::members, verb::read};
inline constexpr RouteRight writes_members{Mode::needs, Extent::name, Realm::members, verb::write};
inline constexpr RouteRight controls_cluster{Mode::confirmed, Extent::name, Realm::members,
                                             verb::write};
inline constexpr RouteRight joins{Mode::needs, Extent::joining, Realm::members, verb::write};

}  // namespace route_rights

// The shared resources that a request on a route may take. The state machine limits the replicated
// ones, and api/access/limits.h limits those of one member by this declaration.
// tests/unit/api/tenant_isolation_test.cc fails if a route takes more than it declares.
class Consumption {
public:
    constexpr explicit Consumption(std::uint16_t bits) : bits_(bits) {}
    constexpr Consumption operator|(Consumption other) const {
        return Consumption(static_cast<std::uint16_t>(bits_ | other.bits_));
    }
    constexpr bool includes(Consumption other) const {
        return (bits_ & other.bits_) == other.bits_;
    }
    bool operator==(const Consumption&) const = default;

private:
    std::uint16_t bits_;
};

namespace consumes {

// Every request counts against `rate`, so no route declares that.
inline constexpr Consumption nothing{0};

// A write takes a slot of the log, and a record for its idempotency key or client ID.
inline constexpr Consumption write{1U << 0U};
inline constexpr Consumption keys{1U << 1U};  // Quotas limit these.
inline constexpr Consumption sessions{1U << 2U};
// This covers holds, places in queues, their metadata, and the lock-delays that follow them.
inline constexpr Consumption locks{1U << 3U};
inline constexpr Consumption tokens{1U << 4U};

// The others belong to the member that receives the request.
inline constexpr Consumption stream{1U << 5U};
// A request that asks to wait for a change is a long poll or a Consul blocking query.
inline constexpr Consumption poll{1U << 6U};
inline constexpr Consumption lock_request{1U << 7U};  // The request stays open until the grant.
inline constexpr Consumption backup{1U << 8U};
inline constexpr Consumption registrations{1U << 9U};  // These are Consul services and checks.

}  // namespace consumes

// One method of one resource. The routers of both APIs keep constant tables of these. The only
// constructor requires the right that the route needs and the shared resources that it consumes.
struct Route {
    enum class Capture : std::uint8_t { none, segment, rest, prefix };
    using Handler = void (*)(const CallPtr& call);
    using Names = std::span<const std::string_view>;

    // In the pattern, "{id}" captures one segment and "{key*}" captures the rest of the path.
    // "{prefix*}" does the same for a prefix of key names.
    constexpr Route(Method verb, std::string_view pattern, Handler handler, RouteRight needs,
                    Consumption consumption)
        : method(verb),
          path(pattern.substr(0, pattern.find('{'))),
          handle(handler),
          right(needs),
          consumes(consumption) {
        if (path.size() == pattern.size()) return;
        const std::size_t end = pattern.find('}');
        called = pattern.substr(path.size() + 1, end - path.size() - 1);
        tail = pattern.substr(end + 1);
        capture = Capture::segment;
        if (!called.ends_with('*')) return;
        called.remove_suffix(1);
        capture = called == "prefix" ? Capture::prefix : Capture::rest;
    }

    constexpr Route with_parameters(Names accepted, Names may_repeat = {}) const {
        Route route = *this;
        route.parameters = accepted;
        route.repeatable = may_repeat;
        return route;
    }
    constexpr Route with_body() const {
        Route route = *this;
        route.takes_body = true;
        return route;
    }
    constexpr Route with_trees() const {
        Route route = *this;
        route.takes_tree = true;
        return route;
    }
    constexpr Route with_conditions(Names headers) const {
        Route route = *this;
        route.conditions = headers;
        return route;
    }
    // A repeat of this write is harmless by itself, so it ignores Idempotency-Key.
    constexpr Route idempotent() const {
        Route route = *this;
        route.takes_idempotency_key = false;
        return route;
    }

    // Returns the path as the OpenAPI document spells it, such as /v1/locks/{name}.
    std::string template_text() const {
        if (capture == Capture::none) return std::string(path);
        return std::string(path) + '{' + std::string(called) + '}' + std::string(tail);
    }

    Method method;
    std::string_view path;      // This ends where the captured part starts.
    Capture capture{};          // This part of the path is the resource's name.
    std::string_view tail{};    // This follows a captured segment.
    std::string_view called{};  // This names the captured part in docs/openapi.yaml.
    Handler handle;
    RouteRight right;
    Consumption consumes;
    Names parameters{};
    Names repeatable{};
    Names conditions{};  // The route accepts these precondition headers.
    bool takes_idempotency_key = consumes.includes(api::consumes::write);
    bool takes_body{};
    bool takes_tree{};  // The captured key may end with a slash.
};

}  // namespace gavel::api
