#include "alarms/catalogue.h"

#include <algorithm>
#include <array>
#include <utility>

namespace gavel {
namespace {

constexpr std::array<std::string_view, 3> severity_names{"info", "warning", "critical"};

constexpr auto definitions = [] {
    using enum AlarmCode;
    using enum AlarmScope;
    using enum AlarmSeverity;
    return std::to_array<AlarmDefinition>({
        {member_unreachable, "member-unreachable", peer, warning,
         "member {member} ({name}) has been unreachable for 10 s or longer",
         "Start that member, or fix the network to it. If it is permanently lost, remove it with "
         "gavel member rm once the cluster has a quorum."},
        {member_never_connected, "member-never-connected", peer, warning,
         "member {member} ({name}) has not connected since this member started",
         "Start that member. If it is running, check its peer address, and look for a rejected "
         "connection in the logs of both members."},
        {member_disk_unwritable, "member-disk-unwritable", peer, critical,
         "member {member} cannot write to its disk",
         "Check the alarms and the disk of that member. It cannot vote until it can write again."},
        {member_storage_full, "member-storage-full", peer, critical,
         "member {member} has reached its storage limit, so writes that add data are rejected",
         "Check that member's alarms for the disk or memory limit that it has reached. Deletes and "
         "lock releases still succeed."},
        {state_diverged, "state-diverged", peer, critical,
         "the state differs from that of member {member} at slot {slot}",
         "Keep the data directories and report this. The cause is a bug or faulty hardware."},
        {quota_usage, "quota-usage", cluster, warning,
         "prefix '{prefix}' uses {used} of its quota of {limit} {resource}",
         "Delete keys, or raise the quota with gavel quota set."},
        {cluster_quota_usage, "cluster-quota-usage", cluster, warning,
         "the cluster uses {used} of its limit of {limit} {resource}",
         "Delete keys or end sessions. If gavel quota ls shows a quota for the whole cluster, you "
         "can raise it."},
        {idempotency_table_usage, "idempotency-table-usage", cluster, warning,
         "the table of idempotency keys uses {used} of its capacity of {limit}",
         "Upgrade old clients, or send sequenced idempotency keys."},
        {state_size_usage, "state-size-usage", self, warning,
         "the state uses {used} of the {limit} bytes that --state-map-size allows",
         "Delete keys, or restart the member with a larger --state-map-size."},
        {state_memory_usage, "state-memory-usage", self, warning,
         "the state uses {used} of the {limit} bytes of memory that it may use",
         "Delete keys, or raise the member's memory limit."},
        {memory_low, "memory-low", self, warning,
         "this member is low on memory, as limited by {source}",
         "Raise that limit, or stop other processes that share it."},
        {memory_exhausted, "memory-exhausted", self, critical,
         "this member is almost out of memory, as limited by {source}",
         "Raise that limit, or stop other processes that share it."},
        {disk_space_low, "disk-space-low", self, warning,
         "the data directory's volume is running out of disk space",
         "Remove other files, enlarge the volume, or delete keys (gavel rm -r PREFIX)."},
        {disk_space_insufficient, "disk-space-insufficient", self, critical,
         "the data directory's volume has too little free space for more data",
         "Remove other files, enlarge the volume, or delete keys (gavel rm -r PREFIX)."},
        {disk_full_for_state, "disk-full-for-state", self, critical,
         "the data directory's volume lacks blocks or inodes for the state; this member serves "
         "requests until its log is full",
         "Remove other files or enlarge the volume. df and df -i show whether blocks or inodes are "
         "exhausted. Only 0.3.0 and earlier raise this alarm; later versions raise disk-full."},
        {disk_full, "disk-full", self, critical,
         "the data directory's volume is full; this member cannot write until disk space is freed",
         "Remove other files or enlarge the volume; df and df -i show whether blocks or inodes are "
         "exhausted. Then delete keys (gavel rm -r PREFIX)."},
        {disk_stalled, "disk-stalled", self, critical,
         "the disk has not completed a write for 10 s or longer",
         "Check the disk. This member cannot vote until the write completes."},
        {data_file_removed, "data-file-removed", self, critical,
         "a file was removed from the data directory; this member accepts no more writes",
         "Do not stop the member yet, because it may have the last copy of the data. If the file "
         "was only moved, move it back. Otherwise replace the member; if no other member is "
         "intact, first run gavel backup --stale against its endpoint."},
        {state_file_corrupt, "state-file-corrupt", self, critical,
         "the state file {file} is corrupt; it is rebuilt from memory when there is enough disk "
         "space",
         "Do not stop the member while this alarm is active. Free enough disk space for a second "
         "copy of the state, and check the disk."},
        {log_entry_corrupt, "log-entry-corrupt", self, critical,
         "the log entry of slot {slot} is corrupt",
         "A log entry is corrupt; check the disk. The alarm ends when another member supplies the "
         "entry. If there is no leader although all members are running and connected, use gaveld "
         "recover."},
        {snapshot_fetching, "snapshot-fetching", self, info,
         "fetching a snapshot from member {source}", "Wait until the member has caught up."},
        {snapshot_waiting_for_disk, "snapshot-waiting-for-disk", self, warning,
         "a fetched snapshot is waiting for this member's disk",
         "Wait for the current write. If the alarm stays, follow the other alarms or check the "
         "disk."},
        {snapshot_installing, "snapshot-installing", self, info, "installing a snapshot",
         "Wait until the member has caught up. If the alarm stays, check its disk."},
        {snapshot_rejected, "snapshot-rejected", self, warning,
         "rejected a corrupt snapshot from member {source}",
         "Check the disks and the memory of both members."},
        {upgrade_available, "upgrade-available", cluster, info,
         "all members support format level {level}; run gavel upgrade",
         "Run gavel upgrade once you no longer need to roll back."},
        {upgrade_incomplete, "upgrade-incomplete", cluster, warning,
         "the upgrade to format level {level} has started but is not complete",
         "Run gavel upgrade, which reports what the upgrade is waiting for."},
        {locks_paused, "locks-paused", cluster, warning,
         "this cluster was restored, and grants no locks for another {seconds} s",
         "Wait, because holders from before the restore may still be working. If you know that all "
         "of them have stopped, run gavel locks resume."},
        {certificate_expiring, "certificate-expiring", self, warning,
         "the certificate {subject} in {file} expires on {time}",
         "Renew the certificate, or remove a CA that is no longer used from the file."},
        {certificate_expired, "certificate-expired", self, critical,
         "the certificate {subject} in {file} expired on {time}",
         "Renew the certificate, or remove a CA that is no longer used from the file."},
        {certificate_not_yet_valid, "certificate-not-yet-valid", self, critical,
         "the certificate {subject} in {file} is not valid before {time}",
         "Check this member's clock and the clock of the CA."},
        {peer_certificate_invalid, "peer-certificate-invalid", self, critical,
         "this member's peer certificate is invalid: {reason}",
         "Give the member a new peer certificate, and a new key if the old certificate was "
         "revoked."},
        {crl_overdue, "crl-overdue", self, warning,
         "a revocation list in {file} is overdue and remains in effect",
         "Get a new revocation list from its CA."},
        {crl_untrusted, "crl-untrusted", self, warning,
         "a revocation list in {file} is not signed by a trusted CA",
         "Remove the list of an old CA, replace a corrupt list, or add the intermediate CA that "
         "signed it."},
        {tls_reload_failed, "tls-reload-failed", self, warning,
         "a changed TLS file was not loaded: {reason}",
         "Fix the file before the member restarts. The previous version remains in effect until "
         "then."},
        {tls_restart_required, "tls-restart-required", self, warning,
         "changing --tls, --tls-client or --peer-tls, or adding or removing --tls-client-ca, "
         "requires a restart",
         "Restart the member, or undo the change in its configuration file."},
        {plaintext_allowed, "plaintext-allowed", self, info,
         "{option} is prefer, so plaintext connections are accepted; none is in use",
         "Complete the migration to TLS. gavel doctor shows the next step."},
        {plaintext_in_use, "plaintext-in-use", self, warning,
         "{option} is prefer, and plaintext connections come from {sources}",
         "Complete the migration to TLS. gavel doctor shows the next step."},
        {listener_open, "listener-open", self, warning,
         "other hosts can reach {option} at {address}, and {reason}",
         "Enable TLS and require client certificates or access tokens (see security.md). Then "
         "remove --insecure-listen."},
        {anonymous_unrestricted, "anonymous-unrestricted", cluster, warning,
         "access control is enabled, but anonymous clients still have full access",
         "Find the anonymous clients with gavel access status, and give each a token or a "
         "certificate. Then run gavel identity set anonymous --no-policies."},
        {peer_port_unprotected, "peer-port-unprotected", self, critical,
         "the peer port accepts plaintext connections, which bypass access control",
         "Set --peer-tls require on every member."},
        {access_control_required, "access-control-required", self, critical,
         "--require-access blocks all clients, because anonymous clients would have full access",
         "Run gavel access enable over this member's Unix socket, after gavel upgrade if "
         "necessary. Then restrict the identity anonymous."},
        {issuer_keys_stale, "issuer-keys-stale", self, warning,
         "cannot refresh the keys of issuer {issuer}: {reason}",
         "Let this member reach that address, or correct it with gavel issuer set --keys-url. The "
         "stored keys stay in use, but JWTs with newer keys cannot sign in."},
        {audit_unwritable, "audit-unwritable", self, critical,
         "cannot write audit records to {destination}: {reason}",
         "Free disk space for the audit log, or check the program that reads it."},
        {audit_records_lost, "audit-records-lost", self, warning,
         "{count} audit records were lost since this member started",
         "Free disk space for the audit log, or find the client that causes a flood of denied "
         "requests."},
        {more_alarms, "more-alarms", self, warning,
         "this member has more alarms than it reports to other members",
         "Run gavel doctor, or read this member's /v1/status."},
        {unknown, "unknown", self, warning, "{text}",
         "A member of another version raised this alarm. Check that member's log."},
    });
}();

constexpr bool defines_each_code_in_order() {
    for (std::size_t index = 0; index < definitions.size(); ++index) {
        if (static_cast<std::size_t>(definitions.at(index).code) != index) return false;
    }
    return definitions.back().code == AlarmCode::unknown;
}
static_assert(defines_each_code_in_order());

std::string text_of_value(std::string_view name, const Alarm& alarm) {
    if (name == "member") return std::to_string(alarm.member);
    const auto found = alarm.values.find(name);
    if (found == alarm.values.end()) return "?";
    const auto* number = std::get_if<std::uint64_t>(&found->second);
    return number != nullptr ? std::to_string(*number) : std::get<std::string>(found->second);
}

}  // namespace

Alarm make_alarm(AlarmCode code, AlarmValues values) {
    return make_alarm_about(0, code, std::move(values));
}

Alarm make_alarm_about(std::uint16_t member, AlarmCode code, AlarmValues values) {
    return {code, definition_of(code).severity, member, std::move(values)};
}

std::span<const AlarmDefinition> alarm_catalogue() { return definitions; }

const AlarmDefinition& definition_of(AlarmCode code) {
    return definitions.at(static_cast<std::size_t>(code));
}

std::optional<AlarmCode> alarm_code_named(std::string_view name) {
    const auto* const found = std::ranges::find(definitions, name, &AlarmDefinition::name);
    if (found == definitions.end()) return std::nullopt;
    return found->code;
}

std::string_view severity_name(AlarmSeverity severity) {
    return severity_names.at(static_cast<std::size_t>(severity));
}

std::optional<AlarmSeverity> severity_named(std::string_view name) {
    const auto* const found = std::ranges::find(severity_names, name);
    if (found == severity_names.end()) return std::nullopt;
    return static_cast<AlarmSeverity>(found - severity_names.begin());
}

std::string alarm_message(const Alarm& alarm) {
    std::string_view pattern = definition_of(alarm.code).message;
    std::string text;
    for (auto open = pattern.find('{'); open != std::string_view::npos; open = pattern.find('{')) {
        const std::size_t close = pattern.find('}', open);
        text += pattern.substr(0, open);
        text += text_of_value(pattern.substr(open + 1, close - open - 1), alarm);
        pattern.remove_prefix(close + 1);
    }
    return text.append(pattern);
}

}  // namespace gavel
