// Core: format levels, and the time that they keep.

#include <algorithm>

#include "core/core.h"
#include "statemachine/level_1.h"

namespace gavel::core {

using paxos::MemberId;
using statemachine::FormatLevel;
using statemachine::TimeMs;

void Core::on(MemberId from, const proto::Standing& standing) {
    if (!clocks_.has_heard(from)) {
        // It may have missed what this member told before it had a core.
        report_soon();
        // This member may lead before its next tick.
        clocks_.note(from, standing.clock);
        tend_clocks();
    }
    clocks_.note(from, standing.clock);
    rise_.on_marked(from, standing.marked);
    if (standing.state.slot == machine_.applied() && machine_.globals().leader_start != 0) {
        hashes_.compare_now(from, standing.state, machine_.hash());
    }
}

// Only a connection knows which program it leads to, and drops this for an older one.
void Core::tell_standing(MemberId to) {
    if (config_.newest_level == statemachine::first_level) return;
    send(to, proto::Standing{.clock = std::max<TimeMs>(wall_, 0),
                             .marked = rise_.marked_by(config_.self),
                             .state = {machine_.applied(), machine_.hash()}});
}

void Core::on_marked(FormatLevel level) {
    if (level <= rise_.marked_by(config_.self)) return;
    rise_.on_marked(config_.self, level);
    report_soon();
}

void Core::tend_clocks() {
    const auto& membership = replica_.membership();
    clocks_.tick(now_, wall_, membership.epoch_of(membership.executed().next()).voters,
                 machine_.globals().time);
}

TimeMs Core::stamp() const {
    const auto& globals = machine_.globals();
    if (!statemachine::level_1::governs(globals.level)) {
        return clocks_.is_agreed() ? clocks_.time() : 0;
    }
    if (!leader_started_) return clocks_.time();
    // An earlier leader may have put the logged time ahead. Nothing ages while it stands still, so
    // it goes on at half the speed until the clocks have caught up.
    return std::max(clocks_.time(), time_at_start_ + static_cast<TimeMs>((now_ - led_since_) / 2));
}

std::optional<statemachine::Reading> Core::reading() const {
    if (statemachine::level_1::governs(machine_.globals().level)) return std::nullopt;
    return statemachine::Reading{
        .ballot = leader_start_->number,
        .at = 1 + static_cast<statemachine::DurationMs>(now_ - led_since_)};
}

void Core::propose_rise() {
    constexpr std::uint64_t again_ms = 500;
    const auto rise = rise_.due(machine_.globals());
    if (!rise || room_for_own() == 0 || (raised_at_ && now_ - *raised_at_ < again_ms)) return;
    raised_at_ = now_;
    // The one command beyond the state's level: every member has marked its directory for it.
    propose_own(*rise, rise->level);
}

// A program of level 1 tells its hash only at every 1,024th slot, which a quiet cluster reaches
// after hours. So a member that was just upgraded fills the log up to there with empty commands.
void Core::seek_comparison() {
    constexpr std::size_t at_once = 64;
    if (has_sought_comparison_ || now_ - started_at_ < config_.limits.compared_within_ms) return;
    if (compared() != 0 || (sought_slot_ != 0 && machine_.applied() >= sought_slot_)) {
        has_sought_comparison_ = true;
    }
    if (has_sought_comparison_ || !rise_.knows_of_an_old_program() || !hears_leader() ||
        pending_.size() >= at_once) {
        return;
    }
    const std::uint64_t lacking =
        HashBook::every_slots - machine_.applied() % HashBook::every_slots;
    if (sought_slot_ == 0) sought_slot_ = machine_.applied() + lacking;
    for (std::size_t open = pending_.size(); open < std::min(at_once, lacking); ++open) {
        send_off(0, {.command = statemachine::PinMembers{}, .timeout = std::chrono::seconds(1)});
    }
}

statemachine::Revision Core::compared() const {
    const auto& membership = replica_.membership();
    return hashes_
        .equal_through(membership.epoch_of(membership.executed().next()), {machine_.applied()})
        .number;
}

}  // namespace gavel::core
