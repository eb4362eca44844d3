#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <variant>

namespace gavel {

// alarms/catalogue.cc defines the public name, severity and text of each code, in this order. The
// numbers are never stored or sent, so a new code can go anywhere before `unknown`.
enum class AlarmCode : std::uint8_t {
    member_unreachable,
    member_never_connected,
    member_disk_unwritable,
    member_storage_full,
    state_diverged,
    quota_usage,
    cluster_quota_usage,
    idempotency_table_usage,
    state_size_usage,
    state_memory_usage,
    memory_low,
    memory_exhausted,
    disk_space_low,
    disk_space_insufficient,
    disk_full_for_state,
    disk_full,
    disk_stalled,
    data_file_removed,
    state_file_corrupt,
    log_entry_corrupt,
    snapshot_fetching,
    snapshot_waiting_for_disk,
    snapshot_installing,
    snapshot_rejected,
    upgrade_available,
    upgrade_incomplete,
    locks_paused,
    certificate_expiring,
    certificate_expired,
    certificate_not_yet_valid,
    peer_certificate_invalid,
    crl_overdue,
    crl_untrusted,
    tls_reload_failed,
    tls_restart_required,
    plaintext_allowed,
    plaintext_in_use,
    listener_open,
    anonymous_unrestricted,
    peer_port_unprotected,
    access_control_required,
    issuer_keys_stale,
    audit_unwritable,
    audit_records_lost,
    more_alarms,
    unknown,
};

enum class AlarmSeverity : std::uint8_t { info, warning, critical };

using AlarmValue = std::variant<std::uint64_t, std::string>;
using AlarmValues = std::map<std::string, AlarmValue, std::less<>>;

// Describes a lasting condition that needs an operator's attention. Code acts only on these fields.
// Text is rendered where an alarm leaves the program.
struct Alarm {
    AlarmCode code = AlarmCode::unknown;
    AlarmSeverity severity = AlarmSeverity::warning;
    std::uint16_t member = 0;  // This is the other member that the alarm is about, or 0.
    AlarmValues values{};

    bool operator==(const Alarm&) const = default;
};

// These use the severity that the catalogue gives the code.
Alarm make_alarm(AlarmCode code, AlarmValues values = {});
Alarm make_alarm_about(std::uint16_t member, AlarmCode code, AlarmValues values = {});

}  // namespace gavel
