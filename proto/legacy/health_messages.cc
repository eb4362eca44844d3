#include "proto/legacy/health_messages.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "alarms/legacy/released_texts.h"
#include "alarms/queries.h"
#include "base/text_format.h"
#include "proto/peer.pb.h"

namespace gavel::proto {
namespace {

constexpr std::uint64_t proposed_base_slot = 1;
constexpr std::uint64_t decided_base_slot = 2;
constexpr std::uint64_t volume_state_slot = 3;
constexpr std::uint64_t needs_snapshot_slot = 4;

void append_hash(StateHash hash, schema::MemberReport& report) {
    auto& added = *report.add_hashes();
    added.set_slot(hash.slot);
    added.set_hash(hash.hash);
}

void write_legacy_base(const BootstrapBase& from, schema::MemberReport& to) {
    to.set_client_address(from.client_address);
    to.set_version(from.version);
    append_hash({from.is_decided ? decided_base_slot : proposed_base_slot, from.base}, to);
}

void write_legacy_health(const MemberReport& from, schema::MemberReport& to) {
    to.clear_health();
    std::vector<StateHash> health;
    if (from.needs_snapshot) health.push_back({needs_snapshot_slot, 1});
    // The receiver looks for the volume's state only in the last hash.
    if (from.volume != VolumeState::roomy)
        health.push_back({volume_state_slot, static_cast<std::uint64_t>(from.volume)});
    while (to.hashes_size() > static_cast<int>(state_hashes_max - health.size()))
        to.mutable_hashes()->RemoveLast();
    for (const StateHash hash : health) append_hash(hash, to);
}

void write_legacy_alarms(const Condition& from, schema::Condition& to) {
    to.clear_alarms();
    to.clear_unreachable();
    std::vector<std::string> texts;
    texts.reserve(from.alarms.size() + from.unreachable.size());
    for (const Alarm& alarm : from.alarms) texts.push_back(legacy::released_text(alarm));
    for (const auto member : from.unreachable) {
        if (!reports_unreachable(from.alarms, member))
            texts.push_back(legacy::briefly_unreachable_text(member));
    }
    if (texts.size() > told_alarms_max) {
        texts.erase(texts.begin(), texts.end() - told_alarms_max);
        texts.front() = legacy::released_text(make_alarm(AlarmCode::more_alarms));
    }
    constexpr std::size_t characters_max = alarm_bytes_max / 4;  // UTF-8 uses up to four bytes.
    for (const std::string& text : texts)
        to.add_alarm_texts(text.size() > alarm_bytes_max ? shorten(text, characters_max) : text);
}

}  // namespace

bool has_legacy_form(const PeerMessage& message) {
    return std::holds_alternative<MemberReport>(message) ||
           std::holds_alternative<Condition>(message) ||
           std::holds_alternative<BootstrapBase>(message);
}

void convert_to_legacy_form(const PeerMessage& message, schema::PeerMessage& encoded) {
    if (const auto* report = std::get_if<MemberReport>(&message))
        write_legacy_health(*report, *encoded.mutable_member_report());
    if (const auto* condition = std::get_if<Condition>(&message))
        write_legacy_alarms(*condition, *encoded.mutable_condition());
    if (const auto* base = std::get_if<BootstrapBase>(&message))
        write_legacy_base(*base, *encoded.mutable_member_report());
}

PeerMessage read_report_without_health(MemberReport report) {
    auto& hashes = report.hashes;
    const auto ends_with = [&hashes](std::uint64_t slot) {
        return !hashes.empty() && hashes.back().slot == slot;
    };
    if (report.applied == 0 && hashes.size() == 1 &&
        (ends_with(proposed_base_slot) || ends_with(decided_base_slot))) {
        return BootstrapBase{.is_decided = ends_with(decided_base_slot),
                             .base = hashes.back().hash,
                             .client_address = std::move(report.client_address),
                             .version = std::move(report.version)};
    }
    if (ends_with(volume_state_slot)) {
        const bool is_unwritable =
            hashes.back().hash == static_cast<std::uint64_t>(VolumeState::unwritable);
        report.volume = is_unwritable ? VolumeState::unwritable : VolumeState::short_of_room;
        hashes.pop_back();
    }
    report.needs_snapshot = ends_with(needs_snapshot_slot);
    if (report.needs_snapshot) hashes.pop_back();
    return report;
}

void read_alarm_text(std::string_view text, Condition& condition) {
    if (const auto member = legacy::parse_briefly_unreachable(text))
        return condition.unreachable.push_back(*member);
    Alarm alarm = legacy::parse_released_text(text);
    if (reports_unreachable(alarm, alarm.member)) condition.unreachable.push_back(alarm.member);
    condition.alarms.push_back(std::move(alarm));
}

}  // namespace gavel::proto
