#include "core/membership/format_upgrade.h"

#include <algorithm>

#include "core/membership/roster.h"

namespace gavel::core {

using paxos::MemberId;
using paxos::Tick;
using statemachine::FormatLevel;
using statemachine::Globals;

FormatUpgrade::FormatUpgrade(const Config& config, Tick now)
    : self_(config.self),
      wanted_(config.marked),
      members_{{config.self, {config.newest, config.marked}}} {
    if (!config.is_fresh) return;
    bootstrap_until_ = now + bootstrap_ms;
    bootstrap_level_ = config.marked;  // The bootstrap may have begun the upgrade already.
}

void FormatUpgrade::on_report(MemberId from, FormatLevel newest, bool at_the_beginning) {
    members_[from].newest = newest;
    saw_the_beginning_ = saw_the_beginning_ || at_the_beginning;
}

void FormatUpgrade::on_marked(MemberId member, FormatLevel level) {
    FormatLevel& marked = members_[member].marked;
    marked = std::max(marked, level);
}

void FormatUpgrade::begin() { wanted_ = newest_of(self_); }

void FormatUpgrade::tick(Tick now, const Globals& globals) {
    std::erase_if(members_, [&](const auto& one) {
        return one.first != self_ && is_gone(globals, one.first.number);
    });
    if (!led_since_ && globals.leader_start != 0) led_since_ = now;
    upgrade_if_new_cluster(now, globals);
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

// A new cluster has nothing to go back to. But a founder may be fresh only because it was away ever
// since: then it finds no other one at the beginning.
void FormatUpgrade::upgrade_if_new_cluster(Tick now, const Globals& globals) {
    if (!bootstrap_until_) return;
    const auto& epoch = globals.epochs.back();
    const bool is_bootstrapping =
        now < *bootstrap_until_ && is_member(globals, self_.number) && epoch.number == 1;
    const FormatLevel known = known_by_all(globals);
    if (is_bootstrapping && known == 0) return;
    bootstrap_until_.reset();
    if (is_bootstrapping && (saw_the_beginning_ || epoch.members.size() == 1)) {
        bootstrap_level_ = known;
        wanted_ = std::max(wanted_, known);
    }
}

bool FormatUpgrade::is_awaited(Tick now, const Globals& globals) const {
    if (led_since_ && now - *led_since_ >= awaited_ms) return false;
    return globals.level < (bootstrap_until_ ? newest_of(self_) : bootstrap_level_);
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

bool FormatUpgrade::knows_of_an_old_program() const {
    return newest_of(self_) > statemachine::first_level &&
           std::ranges::any_of(members_, [](const auto& one) {
               return one.second.newest == statemachine::first_level;
           });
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
    FormatLevel marked = marked_by(self_);
    for (const auto& member : globals.epochs.front().members) {
        marked = std::min(marked, marked_by({member.id}));
    }
    if (marked <= globals.level) return std::nullopt;
    return statemachine::RaiseLevel{marked, globals.epochs.front().number};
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

}  // namespace gavel::core
