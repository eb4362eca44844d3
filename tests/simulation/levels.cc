#include "tests/simulation/levels.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "proto/levels.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

using statemachine::Globals;

constexpr std::int64_t day_ms = 86'400'000;

void Levels::on_marked(paxos::MemberId member, statemachine::FormatLevel level) {
    marked_[member.number] = std::max(marked_[member.number], level);
}

// Such an upgrade needs only an ordinary quorum.
bool Levels::is_automatic(statemachine::FormatLevel level) const {
    return level == statemachine::oldest_served_level || settings_.old_percent == 0;
}

void Levels::before(const statemachine::Entry& entry, const Globals& globals) {
    for (const auto& epoch : globals.epochs) epochs_.try_emplace(epoch.number, epoch.members);
    const auto* raise_level = std::get_if<statemachine::RaiseLevel>(&entry.command);
    is_raise_ = raise_level != nullptr;
    if (raise_level == nullptr) {
        expect(proto::level_of(entry) <= globals.level, "nothing is chosen that the level lacks");
        // Without a stamp, the command would take its predecessor's date and so be too old at once.
        expect(entry.stamp != 0 || entry.reading || entry.request.member == 0,
               "a client's command of level 1 has a stamp");
        if (globals.level > statemachine::first_level && !entry.reading) {
            reached_.count("command of level 1 executed at level 2");
        }
        if (entry.reading && entry.reading->ballot < globals.reading.ballot) {
            reached_.count("command of a smaller ballot executed behind a larger one's");
        }
        return;
    }
    if (is_automatic(raise_level->level)) return;
    for (const auto& member : epochs_.at(raise_level->epoch)) {
        expect(marked_[member.id] >= raise_level->level,
               "all members have marked before a rise is chosen");
    }
}

void Levels::after(const statemachine::Applied& applied, const Globals& globals) {
    if (is_raise_ && std::holds_alternative<statemachine::EpochMismatch>(applied.outcome)) {
        reached_.count("rise without effect: the members had changed");
    }
    const statemachine::Outcome too_old =
        statemachine::MembersRefused{statemachine::MembersRefused::Reason::old_program};
    if (applied.outcome == too_old) reached_.count("newcomer overtaken by a rise");
    if (std::exchange(level_, globals.level) != globals.level) {
        for (const auto& epoch : globals.epochs) {
            for (const auto& member : epoch.members) {
                expect(is_automatic(level_) || marked_[member.id] >= level_,
                       "the level rises when all have marked");
            }
        }
        if (!is_automatic(level_)) {
            reached_.count("level rose after an upgrade");
        } else {
            reached_.count(settings_.first_level_until != 0 ? "level rose after a replay of level 1"
                                                            : "level rose in a new cluster");
            raised_at_ = schedule_.now();
            elapsed_at_raise_ = globals.elapsed;
        }
    }
    if (level_ > statemachine::first_level) return check_clocks(globals);
    expect(std::abs(globals.time - epoch_ms) < day_ms, "no leap of a clock is logged at level 1");
}

void Levels::check_clocks(const Globals& globals) {
    // Monotonic clocks run up to 5 % too fast, and a leader may overlap with its successor.
    constexpr std::int64_t overlap_ms = 10'000;
    const auto passed_ms = static_cast<std::int64_t>((schedule_.now() - raised_at_) / millisecond);
    expect(std::exchange(elapsed_, globals.elapsed) <= globals.elapsed, "nothing gets younger");
    expect(globals.elapsed - elapsed_at_raise_ <= passed_ms + passed_ms / 20 + overlap_ms,
           "nothing ages faster than time passes");
    const auto voters = [](const auto& epoch) {
        return std::ranges::count(epoch.second, statemachine::Role::voter,
                                  &statemachine::Member::role);
    };
    const bool is_outvoted =
        settings_.leap_every != 0 && settings_.one_clock_leaps &&
        std::ranges::all_of(epochs_, [&](const auto& one) { return voters(one) >= 3; });
    if (!is_outvoted) return;
    expect(std::abs(globals.time - epoch_ms) < day_ms, "one wrong clock dates nothing");
    reached_.count("command dated beside one wrong clock");
}

}  // namespace gavel::simulation
