// Core: format levels, and the time that they keep.

#include <algorithm>
#include <cstdlib>

#include "core/core.h"
#include "statemachine/legacy/level_1.h"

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
    for (const statemachine::MemberNumber other : standing.marked_too) {
        if (other != config_.self.number) rise_.on_marked({other}, standing.marked);
    }
    if (standing.state.slot == machine_.applied() && machine_.globals().leader_start != 0) {
        hashes_.compare_now(from, standing.state, machine_.hash());
    }
}

// Only a connection knows which program it leads to, and drops this for an older one.
void Core::tell_standing(MemberId to) {
    if (config_.newest_level == statemachine::first_level) return;
    send(to, proto::Standing{.clock = std::max<TimeMs>(wall_, 0),
                             .marked = rise_.marked_by(config_.self),
                             .state = {machine_.applied(), machine_.hash()},
                             .marked_too = rise_.marked_too(machine_.globals())});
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

// Where clocks disagree, the latest command tells which one is right. A new leader knows that
// command only when its start is executed. So the start has no stamp, and all other commands wait
// for it.
bool Core::lacks_latest_date() const {
    return !leader_started_ && machine_.globals().time != 0 && clocks_.is_in_doubt();
}

TimeMs Core::stamp() const {
    const auto& globals = machine_.globals();
    if (lacks_latest_date()) return 0;
    if (!statemachine::level_1::governs(globals.level)) {
        return clocks_.is_agreed() ? clocks_.time() : 0;
    }
    // A rise may come before it, and an earlier stamp would then set the date back.
    if (!leader_started_) return std::max(clocks_.time(), globals.time);
    // An earlier leader may have put the logged time ahead. Nothing ages while it stands still, so
    // it goes on at half the speed until the clocks have caught up.
    return std::max(clocks_.time(),
                    time_at_start_ + static_cast<TimeMs>((now_ - start_executed_at_) / 2));
}

// One of the two times is wrong. At level 1 everything ages by the difference when the later one
// takes over, and no choice of stamps is safe both ways.
std::optional<Alarm> Core::alarm_of_clock() const {
    constexpr statemachine::DurationMs hour_ms = 3'600'000;
    const statemachine::DurationMs ahead = wall_ - clocks_.time();
    if (!statemachine::level_1::governs(machine_.globals().level) || std::abs(ahead) < hour_ms) {
        return std::nullopt;
    }
    return make_alarm(ahead > 0 ? AlarmCode::clock_ahead : AlarmCode::clock_behind);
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
    // What does not fit into the window queues at the leader, and every client waits behind it.
    const std::uint64_t at_once = std::min<std::uint64_t>(64, machine_.globals().alpha);
    // One that is given up sooner may still be in that queue, and the next would pile up on it.
    constexpr std::chrono::seconds lost_after{10};
    // The others may have passed that slot before their start. But they may also never tell a hash.
    constexpr std::uint64_t times_max = 3;
    if (sought_slot_ != 0 && machine_.applied() >= sought_slot_) {
        sought_slot_ = 0;
        sought_at_ = now_;
        ++comparisons_sought_;
    }
    if (comparisons_sought_ == times_max || now_ - sought_at_ < config_.limits.compared_within_ms ||
        !rise_.knows_of_an_old_program() || compared() != 0 || !hears_leader()) {
        return;
    }
    const std::uint64_t lacking =
        HashBook::every_slots - machine_.applied() % HashBook::every_slots;
    sought_slot_ = machine_.applied() + lacking;
    for (std::size_t open = pending_.size(); open < std::min(at_once, lacking); ++open) {
        send_off(0, {.command = statemachine::PinMembers{}, .timeout = lost_after});
    }
}

// The latest slot at which one of them had this member's state. None: no such member is in touch.
// During an upgrade, a member whose first report is still awaited may be one.
std::optional<statemachine::Revision> Core::compared_with_old_programs() const {
    constexpr std::uint64_t away_after_ms = 5'000;
    if (machine_.globals().level == config_.newest_level) return std::nullopt;
    std::optional<statemachine::Revision> latest;
    for (const auto& member : machine_.globals().epochs.back().members) {
        if (rise_.newest_of({member.id}) >= config_.newest_level) continue;
        const auto contact = contact_.find({member.id});
        const paxos::Tick since = contact != contact_.end() ? contact->second : started_at_;
        if (now_ - since > away_after_ms) continue;
        // Only a new program is compared before its first report, and its word does not count.
        const bool has_reported = rise_.newest_of({member.id}) != 0;
        latest =
            std::max(latest.value_or(0), has_reported ? hashes_.equal_with({member.id}).number : 0);
    }
    return latest;
}

// New programs may err alike, so their word alone does not count beside an old one.
statemachine::Revision Core::compared() const {
    const auto& membership = replica_.membership();
    const paxos::Slot by_majority = hashes_.equal_through(
        membership.epoch_of(membership.executed().next()), {machine_.applied()});
    return std::min(by_majority.number, compared_with_old_programs().value_or(by_majority.number));
}

}  // namespace gavel::core
