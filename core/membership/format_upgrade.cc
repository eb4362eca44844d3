#include "core/membership/format_upgrade.h"

#include <algorithm>
#include <optional>

#include "core/membership/roster.h"

namespace gavel::core {
namespace {

std::optional<Obstacle> obstacle_at(const MemberView& view, bool is_reachable) {
    const auto id = view.member.id;
    const std::string member_name = "member " + std::to_string(id) + " (" + view.member.name + ')';
    if (!is_reachable || view.newest_level == 0) {
        return Obstacle{
            .code = "not-in-touch",
            .detail = member_name + " is unreachable",
            .remedy =
                "start it with the new version of gaveld, or remove it with: gavel member rm " +
                std::to_string(id),
            .member = id,
            .may_pass = true};
    }
    if (view.newest_level < statemachine::newest_level) {
        return Obstacle{.code = "old-program",
                        .detail = member_name + " supports only format levels up to " +
                                  std::to_string(view.newest_level),
                        .remedy = "restart it with the new version of gaveld",
                        .member = id};
    }
    if (!view.stands_still) return std::nullopt;
    return Obstacle{.code = "cannot-write",
                    .detail = member_name + " cannot write to its disk",
                    .remedy = "free up disk space on its volume",
                    .member = id};
}

}  // namespace

using paxos::MemberId;
using paxos::Tick;
using statemachine::FormatLevel;
using statemachine::Globals;

FormatUpgrade::FormatUpgrade(const Config& config)
    : self_(config.self),
      served_from_(std::min(statemachine::oldest_served_level, config.newest)),
      automatic_(std::max(served_from_, config.marked)),
      wanted_(automatic_),
      members_{{config.self, {config.newest, config.marked}}} {}

void FormatUpgrade::on_report(MemberId from, FormatLevel newest) { members_[from].newest = newest; }

void FormatUpgrade::on_marked(MemberId member, FormatLevel level) {
    FormatLevel& marked = members_[member].marked;
    marked = std::max(marked, level);
}

void FormatUpgrade::begin() { wanted_ = newest_of(self_); }

void FormatUpgrade::tick(Tick now, const Globals& globals) {
    std::erase_if(members_, [&](const auto& one) {
        return one.first != self_ && is_gone(globals, one.first.number);
    });
    wanted_ = std::max(wanted_, globals.level);
    for (const auto& [member, levels] : members_) {
        if (levels.marked <= newest_of(self_) && is_member(globals, member.number)) {
            wanted_ = std::max(wanted_, levels.marked);
        }
    }
    // A newcomer may still be on its way through the log, to a rise that is long done.
    if (std::max(wanted_, known_by_all(globals)) <= globals.level ||
        !is_member(globals, self_.number)) {
        open_since_.reset();
    } else if (!open_since_) {
        open_since_ = now;
    }
}

bool FormatUpgrade::is_awaited(const Globals& globals) const {
    return globals.level < served_from_;
}

FormatLevel FormatUpgrade::newest_of(MemberId member) const {
    const auto found = members_.find(member);
    return found == members_.end() ? 0 : found->second.newest;
}

FormatLevel FormatUpgrade::marked_by(MemberId member) const {
    const auto found = members_.find(member);
    return found == members_.end() ? 0 : found->second.marked;
}

FormatLevel FormatUpgrade::known_by_all(const Globals& globals) const {
    FormatLevel known = newest_of(self_);
    for (const auto& epoch : globals.epochs) {
        for (const auto& member : epoch.members) known = std::min(known, newest_of({member.id}));
    }
    return known;
}

std::vector<statemachine::MemberNumber> FormatUpgrade::marked_too(const Globals& globals) const {
    const FormatLevel own = marked_by(self_);
    if (own <= globals.level) return {};
    std::vector<statemachine::MemberNumber> others;
    for (const auto& member : globals.epochs.back().members) {
        if (member.id != self_.number && marked_by({member.id}) >= own) others.push_back(member.id);
    }
    return others;
}

std::optional<statemachine::RaiseLevel> FormatUpgrade::due(const Globals& globals) const {
    if (globals.epochs.size() > 1) return std::nullopt;
    const std::uint64_t epoch = globals.epochs.front().number;
    if (is_awaited(globals)) return statemachine::RaiseLevel{automatic_, epoch};
    FormatLevel marked = marked_by(self_);
    for (const auto& member : globals.epochs.front().members) {
        marked = std::min(marked, marked_by({member.id}));
    }
    if (marked <= globals.level) return std::nullopt;
    return statemachine::RaiseLevel{marked, epoch};
}

std::optional<Alarm> FormatUpgrade::alarm(Tick now, const Globals& globals) const {
    if (!open_since_ || now - *open_since_ < alarm_after_ms) return std::nullopt;
    if (wanted_ > globals.level) {
        return make_alarm(AlarmCode::upgrade_incomplete, {{"level", wanted_}});
    }
    const FormatLevel known = known_by_all(globals);
    if (known <= globals.level) return std::nullopt;
    return make_alarm(AlarmCode::upgrade_available, {{"level", known}});
}

std::vector<Obstacle> obstacles_to_upgrade(const Status& status, std::chrono::milliseconds within) {
    std::vector<Obstacle> obstacles;
    for (const MemberView& view : status.members) {
        const bool is_reachable =
            view.member.id == status.member_id || (view.last_report && *view.last_report < within);
        if (auto obstacle = obstacle_at(view, is_reachable))
            obstacles.push_back(*std::move(obstacle));
    }
    if (status.epochs.size() > 1) {
        obstacles.push_back({.code = "members-change",
                             .detail = "a membership change has not taken effect yet",
                             .remedy = "wait for it, and check progress with: gavel member ls",
                             .may_pass = true});
    }
    return obstacles;
}

}  // namespace gavel::core
