#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::api {

namespace signin {
class KeyRefresher;
}

// One record of the audit log. The views are valid only during the callback, and `target` may
// contain anything that a client sent.
struct AuditRecord {
    // This is "refusal", "operator", "write", "sign-in" or "anonymous".
    std::string_view event{};
    std::string_view identity{};  // This is empty if the credentials were invalid.
    std::string_view proof{};
    std::string_view address{};
    std::string_view request_id{};
    std::string_view method{};
    std::string_view target{};
    // This names the keys and locks of a write, what it created, or the subject of a JWT.
    std::string_view subject{};
    unsigned status{};
    std::string_view reason{};  // This says why the request was denied.
    std::string_view issuer{};  // Only a sign-in and a refresh of keys have this.
};

// The access settings that are local to one member. The callbacks run on HTTP threads and must not
// block.
struct AccessOptions {
    bool peers_need_tls{};
    bool audits_writes{};
    std::optional<gid_t> socket_group{};  // Its users are operators on the Unix socket.
    // X-Forwarded-For is trusted only from these addresses or ranges.
    std::vector<std::string> proxies{};

    std::function<void(const AuditRecord&)> audit{};
    // While this returns true, the member rejects the requests that it would audit.
    std::function<bool()> audit_stops_service{};
    std::function<std::vector<Alarm>()> alarms{};
    // Without it, the member fetches no issuer's keys.
    std::shared_ptr<signin::KeyRefresher> key_refresher{};
};

}  // namespace gavel::api
