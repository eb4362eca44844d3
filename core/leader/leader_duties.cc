#include "core/leader/leader_duties.h"

#include <algorithm>
#include <utility>

#include "statemachine/access/access_state.h"

namespace gavel::core {
namespace {

constexpr std::uint64_t repeat_duty_ms = 500;  // A proposal may be lost with its ballot.

}  // namespace

void LeaderDuties::tick() {
    pin_directories();
    promote_learner();
    finalise_upgrade();
    advance_age_clock();
}

bool LeaderDuties::may_propose(std::optional<paxos::Tick> last, std::uint64_t interval_ms) const {
    return proposals_.own_capacity() > 0 && (!last || context_.now - *last >= interval_ms);
}

// Once pinned, a member that loses its directory cannot return as if it had never promised.
void LeaderDuties::pin_directories() {
    if (!may_propose(pinned_at_, repeat_duty_ms)) return;
    const CoreConfig& config = context_.config;
    statemachine::PinMembers command;
    for (const auto& member : context_.globals().epochs.back().members) {
        if (member.incarnation != 0) continue;
        if (member.id == config.self.number) {
            if (config.incarnation != 0) command.pins.push_back({member.id, config.incarnation});
        } else if (const auto known = peers_.incarnation_of({member.id})) {
            command.pins.push_back({member.id, *known});
        }
    }
    if (command.pins.empty()) return;
    pinned_at_ = context_.now;
    proposals_.add_own(std::move(command));
}

// A joining member gets its vote once it has nearly caught up. The new epoch then has a live
// majority whenever the old one has.
void LeaderDuties::promote_learner() {
    constexpr std::uint64_t promote_within_commands = 1'024;
    // A member that is so far ahead of its leader has the state of another bootstrap.
    constexpr std::uint64_t foreign_beyond_slots = 50'000;
    const statemachine::Epoch& newest = context_.globals().epochs.back();
    if (promoted_from_epoch_ != newest.number) promoted_at_.reset();
    if (!may_propose(promoted_at_, repeat_duty_ms)) return;
    const paxos::Slot chosen = context_.replica.chosen_prefix();
    for (const auto& member : newest.members) {
        if (member.role != statemachine::Role::learner || !member.wants_vote) continue;
        const paxos::MemberId id{member.id};
        if (peers_.report_of(id) == nullptr || peers_.needs_snapshot(id)) continue;
        const auto executed = context_.replica.executed_by(id);
        if (!peers_.is_in_touch(id) || !executed ||
            context_.revisions.commands_between(*executed, chosen) > promote_within_commands ||
            *executed - chosen > foreign_beyond_slots) {
            continue;
        }
        promoted_at_ = context_.now;
        promoted_from_epoch_ = newest.number;
        proposals_.add_own(statemachine::ChangeMembers{
            newest.number, {statemachine::SetRole{member.id, statemachine::Role::voter}}});
        return;
    }
}

void LeaderDuties::finalise_upgrade() {
    const auto raise = upgrade_.due(context_.globals());
    if (!raise || !may_propose(upgraded_at_, repeat_duty_ms)) return;
    upgraded_at_ = context_.now;
    proposals_.add_own(*raise);
}

// Only commands move the age clock, so an idle cluster needs an empty one when a token, a large
// table of idempotency keys or the pause of locks is due to expire. It also gets one at intervals
// before that, because a change of leaders loses the time since the last command.
void LeaderDuties::advance_age_clock() {
    constexpr statemachine::DurationMs token_interval_ms = 60'000;
    constexpr statemachine::DurationMs key_interval_ms = 5'000;
    constexpr statemachine::DurationMs pause_interval_ms = 1'000;
    constexpr std::uint64_t repeat_ms = 100;
    const auto& globals = context_.globals();
    if (globals.level < statemachine::oldest_served_level) return;  // The upgrade comes first.
    if (!may_propose(aged_at_, repeat_ms)) return;
    const statemachine::Reading now = context_.term.reading(context_.now);
    const bool is_counting = now.ballot == globals.reading.ballot && globals.reading.at != 0;
    const auto is_due = [&](std::optional<statemachine::TimeMs> expiry,
                            statemachine::DurationMs interval) {
        return expiry && (!is_counting || now.at - globals.reading.at >=
                                              std::min(*expiry - globals.elapsed, interval));
    };
    const bool is_paused = globals.locks_paused_until != 0;
    if (!(is_paused && is_due(globals.locks_paused_until, pause_interval_ms)) &&
        !is_due(context_.machine.access()->next_expiry, token_interval_ms) &&
        !is_due(context_.machine.next_key_expiry(), key_interval_ms)) {
        return;
    }
    aged_at_ = context_.now;
    proposals_.add_own(statemachine::NoteTokenUses{});
}

// Each slot that is marked with `spares_room` removes some key history.
void LeaderDuties::shed_key_history(std::uint64_t bytes) {
    // The caller's figure is out of date until the previous commands have been executed or lost.
    if (proposals_.is_shedding()) return;
    const std::size_t slots =
        std::min(context_.machine.slots_to_shed(bytes), proposals_.own_capacity());
    for (std::size_t i = 0; i < slots; ++i) proposals_.add_shedding();
}

}  // namespace gavel::core
