#pragma once

#include <cstdint>

namespace gavel::api {

// The shared resources that a request on a route may take. The state machine limits the replicated
// ones, and api/access/request_slots.h limits those of one member by this declaration.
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

}  // namespace gavel::api
