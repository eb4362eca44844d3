#include "alarms/legacy/released_texts.h"

#include <array>
#include <charconv>
#include <limits>
#include <optional>
#include <utility>

#include "alarms/catalogue.h"

namespace gavel::legacy {
namespace {

struct ReleasedText {
    AlarmCode code;
    std::string_view pattern;                 // {name} stands for a text, and {#name} for a number.
    std::optional<AlarmSeverity> severity{};  // This is set if the wording depends on it.
};

// Never reword these. A new alarm needs no row.
constexpr auto released_texts = [] {
    using enum AlarmCode;
    return std::to_array<ReleasedText>({
        {member_unreachable, "member {#member} ({name}) was not heard from for 10 s or longer"},
        {member_never_connected, "member {#member} ({name}) was never heard from"},
        {member_disk_unwritable, "member {#member} cannot write to its disk"},
        {member_storage_full, "member {#member} has no room for a larger state"},
        {state_diverged, "the state differs from that of member {#member} at slot {#slot}"},
        {quota_usage, "the quota of '{prefix}' in {resource} is filling up: {#used} of {#limit}",
         AlarmSeverity::warning},
        {quota_usage,
         "the quota of '{prefix}' in {resource} is nearly used up: {#used} of {#limit}",
         AlarmSeverity::critical},
        {cluster_quota_usage,
         "the quota of everything in {resource} is filling up: {#used} of {#limit}",
         AlarmSeverity::warning},
        {cluster_quota_usage,
         "the quota of everything in {resource} is nearly used up: {#used} of {#limit}",
         AlarmSeverity::critical},
        {idempotency_table_usage,
         "the room for idempotency keys is filling up: {#used} of {#limit}",
         AlarmSeverity::warning},
        {idempotency_table_usage,
         "the room for idempotency keys is nearly used up: {#used} of {#limit}",
         AlarmSeverity::critical},
        {state_size_usage,
         "the room of the state on this member's disk is filling up: {#used} of {#limit}",
         AlarmSeverity::warning},
        {state_size_usage,
         "the room of the state on this member's disk is nearly used up: {#used} of {#limit}",
         AlarmSeverity::critical},
        {state_memory_usage,
         "the memory for the state on this member is filling up: {#used} of {#limit}",
         AlarmSeverity::warning},
        {state_memory_usage,
         "the memory for the state on this member is nearly used up: {#used} of {#limit}",
         AlarmSeverity::critical},
        {memory_low, "this member is low on memory, as limited by {source}"},
        {memory_exhausted, "this member is almost out of memory, as limited by {source}"},
        {disk_space_low, "the volume of the data directory is filling up"},
        {disk_space_insufficient,
         "the volume of the data directory has no room for a larger state"},
        {disk_full_for_state,
         "the volume of the data directory lacks blocks or inodes for the state: this member "
         "serves until its log is full"},
        {disk_full, "the volume of the data directory is full: this member waits for room"},
        {disk_stalled, "the disk has not finished a write for 10 s or longer"},
        {data_file_removed,
         "a file of the data directory was removed: this member takes no more writes"},
        {state_file_corrupt,
         "the state's file {file} is damaged: it is written anew from memory where there is room"},
        {log_entry_corrupt,
         "the log's entry of slot {#slot} is damaged; if nobody leads while all members run, see "
         "gaveld recover"},
        {snapshot_fetching, "fetching a snapshot from member {#source}"},
        {snapshot_waiting_for_disk, "a fetched snapshot waits for this member's disk"},
        {snapshot_installing, "installing a snapshot"},
        {snapshot_rejected,
         "refused a snapshot from member {#source}: it is damaged, or not what its hash says"},
        {upgrade_available, "all members know format level {#level}: run gavel upgrade"},
        {upgrade_incomplete,
         "the rise to format level {#level} has begun and is not done: gavel upgrade tells what it "
         "waits for"},
        {clock_ahead,
         "this member's clock is an hour or more ahead of the time that it believes: at format "
         "level 1 that can void idempotency keys"},
        {clock_behind,
         "this member's clock is an hour or more behind the time that it believes: at format level "
         "1 that can void idempotency keys"},
        {certificate_expiring, "the certificate {subject} in {file} ends on {time}"},
        {certificate_expired, "the certificate {subject} in {file} has expired on {time}"},
        {certificate_not_yet_valid,
         "the certificate {subject} in {file} is not valid before {time}"},
        {peer_certificate_invalid, "--peer-cert: {reason}"},
        {crl_overdue, "a revocation list in {file} is overdue; it stays in force"},
        {crl_untrusted, "a revocation list in {file} is signed by no CA in the CA files"},
        {tls_reload_failed, "a changed file of TLS is not in force: {reason}"},
        {tls_restart_required,
         "a change of --tls, --tls-client or --peer-tls, or a --tls-client-ca that comes or goes, "
         "needs a restart"},
        {anonymous_unrestricted,
         "anonymous may still do everything: gavel access status tells who comes without an "
         "identity"},
        {peer_port_unprotected,
         "whoever reaches the peers' port can get around access control: it needs --peer-tls "
         "require"},
        {access_control_required,
         "--require-access keeps this member closed while anonymous may do everything: at its "
         "socket run gavel access enable, and narrow anonymous"},
        {audit_unwritable, "the audit cannot be written to {destination}: {reason}"},
        {audit_records_lost, "the audit has lost {#count} lines since this member started"},
        {more_alarms, "it has more alarms, which its own status shows"},
        // These come last, because they begin with a value and could match the texts above.
        {plaintext_allowed, "{option} is prefer, so plain connections are served: nobody uses one"},
        {plaintext_in_use, "{option} is prefer, so plain connections are served: of {sources}"},
    });
}();

constexpr ReleasedText briefly_unreachable{
    AlarmCode::member_unreachable, "member {#member} ({name}) is not heard from at the moment"};

bool store_value(std::string_view name, std::string_view value, Alarm& alarm) {
    if (!name.starts_with('#')) {
        alarm.values.emplace(name, std::string(value));
        return true;
    }
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    if (error != std::errc() || end != value.data() + value.size()) return false;
    if (name != "#member") {
        alarm.values.emplace(name.substr(1), number);
        return true;
    }
    alarm.member = static_cast<std::uint16_t>(number);
    return number <= std::numeric_limits<std::uint16_t>::max();
}

// Returns the length of the value at the start of `text`, which `following` must come after. A text
// value extends to the last occurrence, because a quota's prefix can contain any words.
std::size_t value_length(std::string_view name, std::string_view text, std::string_view following) {
    if (following.empty()) return text.size();
    return name.starts_with('#') ? text.find(following) : text.rfind(following);
}

std::optional<Alarm> match_released(const ReleasedText& released, std::string_view text) {
    Alarm alarm = make_alarm(released.code);
    alarm.severity = released.severity.value_or(alarm.severity);
    std::string_view pattern = released.pattern;
    for (auto open = pattern.find('{'); open != std::string_view::npos; open = pattern.find('{')) {
        if (!text.starts_with(pattern.substr(0, open))) return std::nullopt;
        text.remove_prefix(open);
        const std::size_t close = pattern.find('}', open);
        const std::string_view name = pattern.substr(open + 1, close - open - 1);
        pattern.remove_prefix(close + 1);
        const std::size_t length = value_length(name, text, pattern.substr(0, pattern.find('{')));
        if (length == std::string_view::npos || !store_value(name, text.substr(0, length), alarm))
            return std::nullopt;
        text.remove_prefix(length);
    }
    if (text != pattern) return std::nullopt;
    return alarm;
}

}  // namespace

std::string released_text(const Alarm& alarm) {
    for (const ReleasedText& released : released_texts) {
        if (released.code == alarm.code &&
            released.severity.value_or(alarm.severity) == alarm.severity)
            return fill_alarm_template(released.pattern, alarm);
    }
    return alarm_message(alarm);
}

Alarm parse_released_text(std::string_view text) {
    for (const ReleasedText& released : released_texts) {
        if (auto alarm = match_released(released, text)) return *std::move(alarm);
    }
    return make_alarm(AlarmCode::unknown, {{"text", std::string(text)}});
}

std::string briefly_unreachable_text(std::uint16_t member) {
    // The receiver does not use the name.
    return fill_alarm_template(briefly_unreachable.pattern, {.member = member});
}

std::optional<std::uint16_t> parse_briefly_unreachable(std::string_view text) {
    const auto alarm = match_released(briefly_unreachable, text);
    if (!alarm) return std::nullopt;
    return alarm->member;
}

}  // namespace gavel::legacy
