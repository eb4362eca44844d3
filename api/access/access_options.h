#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::api {

// One line of the audit. The texts live only as long as the call, and `target` may hold anything
// that a client sent.
struct AuditRecord {
    std::string_view event{};     // refusal, operator, write or anonymous
    std::string_view identity{};  // Empty: its proof did not count.
    std::string_view proof{};
    std::string_view address{};
    std::string_view request_id{};
    std::string_view method{};
    std::string_view target{};
    std::string_view subject{};  // The keys and locks of a write, or what was made.
    unsigned status{};
    std::string_view reason{};  // Of a refusal.
};

// What a member decides about access by itself. The functions are called on HTTP threads, and must
// not block.
struct AccessOptions {
    bool peers_need_tls{};
    bool audits_writes{};
    std::vector<std::string> proxies{};  // Whose X-Forwarded-For is believed: addresses or ranges.

    std::function<void(const AuditRecord&)> audit{};
    // True: what would be audited is refused.
    std::function<bool()> audit_stops_service{};
    std::function<std::vector<Alarm>()> alarms{};
};

}  // namespace gavel::api
