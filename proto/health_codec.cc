#include "proto/health_codec.h"

#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "alarms/catalogue.h"
#include "base/exhaustive.h"
#include "proto/legacy/health_messages.h"
#include "statemachine/limits.h"

namespace gavel::proto {
namespace {

void put_alarm(const Alarm& from, schema::Alarm& to) {
    static_assert(fields_of<Alarm> == 4);
    to.set_code(std::string(definition_of(from.code).name));
    to.set_severity(static_cast<schema::Alarm::Severity>(from.severity));
    to.set_member(from.member);
    for (const auto& [name, content] : from.values) {
        auto& added = *to.add_values();
        added.set_name(name);
        if (const auto* number = std::get_if<std::uint64_t>(&content)) {
            added.set_number(*number);
        } else {
            added.set_text(std::get<std::string>(content));
        }
    }
}

Alarm take_alarm(schema::Alarm& from, Check& check) {
    static_assert(fields_of<Alarm> == 4);
    const std::string name = check.text(from.mutable_code(), alarm_bytes_max);
    const auto code = alarm_code_named(name);
    Alarm alarm{.code = code.value_or(AlarmCode::unknown),
                .severity = check.alternative<AlarmSeverity::critical>(from.severity()),
                .member = check.member(from.member())};
    check.that(from.values_size() <= static_cast<int>(alarm_values_max));
    for (auto& each : *from.mutable_values()) {
        check.known(each);
        AlarmValue content = each.number();
        if (each.value_case() == schema::AlarmValue::kText)
            content = check.text(each.mutable_text(), alarm_bytes_max);
        alarm.values.emplace(check.text(each.mutable_name(), alarm_bytes_max), std::move(content));
    }
    if (!code) alarm.values = {{"text", name}};  // A later version has added this alarm.
    return alarm;
}

}  // namespace

void put_health(const Standing& from, schema::PeerMessage& to) {
    static_assert(fields_of<Standing> == 4 && fields_of<StateHash> == 2);
    auto& message = *to.mutable_standing();
    message.set_clock(from.clock);
    message.set_marked(from.marked);
    message.set_applied(from.state.slot);
    message.set_hash(from.state.hash);
    for (const auto member : from.marked_too) message.add_marked_too(member);
}

void put_health(const Condition& from, schema::PeerMessage& to) {
    static_assert(fields_of<Condition> == 10);
    auto& message = *to.mutable_condition();
    message.set_ready(from.ready);
    message.set_leader(from.leader);
    message.set_level(from.level);
    message.set_compared(from.compared);
    message.set_log_bytes(from.log_bytes);
    message.set_log_bytes_max(from.log_bytes_max);
    message.set_state_bytes(from.state_bytes);
    message.set_state_bytes_max(from.state_bytes_max);
    for (const auto& alarm : from.alarms) put_alarm(alarm, *message.add_alarms());
    for (const auto member : from.unreachable) message.add_unreachable(member);
}

void put_health(const MemberReport& from, schema::PeerMessage& to) {
    static_assert(fields_of<MemberReport> == 9);
    static_assert(fields_of<StateHash> == 2);
    auto& message = *to.mutable_member_report();
    message.set_applied(from.applied);
    message.set_client_address(from.client_address);
    message.set_version(from.version);
    for (const StateHash& each : from.hashes) {
        auto& hash = *message.add_hashes();
        hash.set_slot(each.slot);
        hash.set_hash(each.hash);
    }
    message.set_durable(from.durable);
    message.set_lacks_room(from.lacks_room);
    message.set_spares_room(from.spares_room);
    message.mutable_health()->set_volume(static_cast<schema::MemberHealth::Volume>(from.volume));
    message.mutable_health()->set_needs_snapshot(from.needs_snapshot);
}

Standing take_health(schema::Standing& from, Check& check) {
    static_assert(fields_of<Standing> == 4 && fields_of<StateHash> == 2);
    Standing standing{.clock = check.time(from.clock()),
                      .marked = from.marked(),
                      .state = {from.applied(), from.hash()}};
    for (const auto member : from.marked_too()) standing.marked_too.push_back(check.member(member));
    check.that(standing.marked_too.size() <= marked_too_max);
    return standing;
}

Condition take_health(schema::Condition& from, Check& check) {
    static_assert(fields_of<Condition> == 10);
    Condition condition{.ready = from.ready(),
                        .leader = check.member(from.leader()),
                        .level = from.level(),
                        .compared = from.compared(),
                        .log_bytes = from.log_bytes(),
                        .log_bytes_max = from.log_bytes_max(),
                        .state_bytes = from.state_bytes(),
                        .state_bytes_max = from.state_bytes_max()};
    for (auto& alarm : *from.mutable_alarms())
        condition.alarms.push_back(take_alarm(check.known(alarm), check));
    for (const auto member : from.unreachable())
        condition.unreachable.push_back(check.member(member));
    check.that(from.alarms_size() + from.alarm_texts_size() <= static_cast<int>(told_alarms_max));
    for (auto& text : *from.mutable_alarm_texts())
        read_alarm_text(check.text(&text, alarm_bytes_max), condition);
    check.that(condition.unreachable.size() <= marked_too_max);
    return condition;
}

PeerMessage take_health(schema::MemberReport& from, Check& check) {
    static_assert(fields_of<MemberReport> == 9);
    static_assert(fields_of<StateHash> == 2);
    MemberReport report{
        .applied = from.applied(),
        .client_address = check.text(from.mutable_client_address(), statemachine::label_bytes_max),
        .version = check.text(from.mutable_version(), statemachine::label_bytes_max),
        .durable = from.durable(),
        .lacks_room = from.lacks_room(),
        .spares_room = from.spares_room()};
    check.that(from.hashes_size() <= static_cast<int>(state_hashes_max));
    for (auto& each : *from.mutable_hashes()) {
        check.known(each);
        report.hashes.push_back({each.slot(), each.hash()});
    }
    if (!from.has_health()) return read_report_without_health(std::move(report));
    report.volume = check.alternative<VolumeState::unwritable>(check.known(from.health()).volume());
    report.needs_snapshot = from.health().needs_snapshot();
    return report;
}

}  // namespace gavel::proto
