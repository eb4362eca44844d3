// This part of the World upgrades and rolls back members, finalises the upgrade, and sets clocks
// wrong by years.

#include <algorithm>

#include "core/membership/format_upgrade.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using statemachine::first_level;
using statemachine::newest_level;
using statemachine::oldest_served_level;

void World::begin_upgrades() {
    for (auto& member : members_) {
        member->install(draw_program(settings_.old_percent));
        // The bootstrap, which is not simulated, marks the directories of a new cluster.
        if (settings_.old_percent == 0) member->mark(newest_level);
    }
    if (runs_first_level_)
        schedule_.after(settings_.first_level_until, [this] { replace_all_programs(); });
    every(settings_.change_program_every, [this] { change_a_program(); });
    every(settings_.upgrade_every, [this] { request_finalisation(); });
    every(settings_.leap_every, [this] { leap_a_clock(); });
    every(settings_.move_every, [this] { record_an_address(); });
}

statemachine::FormatLevel World::draw_program(std::uint64_t old_percent) {
    if (runs_first_level_) return first_level;
    return upgrades_.chance(old_percent) ? oldest_served_level : newest_level;
}

// The members are killed, so their logs have unequal tails. Some of them return only much later.
void World::replace_all_programs() {
    runs_first_level_ = false;
    reached_.count("all programs of level 1 replaced");
    for (auto& one : members_) {
        one->install(draw_program(settings_.old_percent));
        if (!one->runs()) continue;
        one->crash();
        const Time down_for = upgrades_.chance(20) ? 5 * second : 300 * millisecond;
        schedule_.after(1 + upgrades_.below(down_for), [this, &one = *one] { restart(one); });
    }
}

// Most changes are upgrades. A rollback is tried at any time, even after finalisation.
void World::change_a_program() {
    if (runs_first_level_) return;
    Member& one = member(upgrades_.next());
    const bool goes_back = one.program() == newest_level;
    if (goes_back && !upgrades_.chance(15)) return;
    one.install(goes_back ? oldest_served_level : newest_level);
    if (!one.runs()) return;
    one.crash();
    schedule_.after(upgrades_.between(1, 300) * millisecond, [this, &one] { restart(one); });
}

// An operator's check of the members is out of date by the time they mark their directories, so
// some upgrades ignore the check.
void World::request_finalisation() {
    Member& at = member(upgrades_.next());
    if (!at.is_up() || at.program() < newest_level || at.globals().level != oldest_served_level)
        return;
    const bool is_clear =
        core::obstacles_to_upgrade(at.core().status(), std::chrono::seconds(2)).empty();
    if (!is_clear && !upgrades_.chance(20)) return;
    reached_.count(is_clear ? "rise asked for" : "rise begun beside an obstacle");
    at.begin_upgrade();
    if (settings_.reconfigure_every == 0) return;
    schedule_.after(upgrades_.below(4 * settings_.tick_ms * millisecond), [this] {
        if (!healed_) reconfigure();
    });
}

// At level 1, an accepted stamp from the future unavoidably ages everything. So at that level a
// clock leaps ahead only where other clocks outvote it.
void World::leap_a_clock() {
    constexpr std::int64_t year_ms = 365LL * 86'400'000;
    Member& one = settings_.one_clock_leaps ? *members_.front() : member(upgrades_.next());
    const std::int64_t years = static_cast<std::int64_t>(upgrades_.below(21)) - 10;
    const auto& globals = observer_.machine().globals();
    if (globals.level == first_level) {
        if (globals.time == 0) return;
        const bool has_a_date = one.is_up() && one.globals().time != 0;
        if (years > 0 && !(settings_.outvotes_its_wrong_clock() && has_a_date)) return;
        reached_.count(years > 0 ? "clock ahead at level 1" : "clock behind at level 1",
                       years != 0 ? 1 : 0);
    }
    one.leap_clock(years * year_ms);
}

void World::record_an_address() {
    Member& at = member(upgrades_.next());
    const Member& whose = member(upgrades_.next());
    if (!at.is_up() || at.globals().level == first_level) return;
    reached_.count("address recorded anew");
    propose(at, {.based_on = at.globals().epochs.back().number,
                 .changes = {statemachine::SetAddress{
                     whose.id().number, to_string(whose.addresses().listen_address())}}});
}

// Removed members keep their old version, so the removal notice must be one that it understands.
void World::finish_the_upgrade() {
    const bool has_begun = std::ranges::any_of(members_, [](const auto& one) {
        return one->directory().state_marked > oldest_served_level ||
               (one->is_up() && one->core().mark_wanted() > oldest_served_level);
    });
    if (settings_.stays_mixed && !has_begun) return reached_.count("cluster stayed mixed");
    for (auto& one : members_) {
        if (!is_member(*one)) continue;
        one->install(newest_level);
        if (one->program() == newest_level) continue;
        one->crash();
        one->start();
    }
    Member& at = member(upgrades_.next());
    if (at.is_up() && at.globals().level == oldest_served_level) at.begin_upgrade();
}

bool World::is_finalisation_pending() const {
    return std::ranges::any_of(members_, [this](const auto& one) {
        return is_member(*one) && one->directory().marked > observer_.machine().globals().level;
    });
}

}  // namespace gavel::simulation
