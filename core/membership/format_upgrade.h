#pragma once

#include <map>
#include <optional>
#include <vector>

#include "alarms/alarm.h"
#include "paxos/types.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

namespace gavel::core {

// The way to a newer format level (docs/storage.md), as one member goes it. One member marks its
// directory, whoever hears of a mark does the same, and the leader proposes the rise when all have.
// The marks are all that is remembered, so a rise that was interrupted goes on by itself. Pure.
class FormatUpgrade {
public:
    using FormatLevel = statemachine::FormatLevel;

    // A founder that has not heard all others by then leaves the rise to an operator.
    static constexpr std::uint64_t bootstrap_ms = 10'000;
    // So long after the first leader's start, a founder waits for the rise.
    static constexpr std::uint64_t awaited_ms = 500;
    // A rise that goes well raises no alarm on its way.
    static constexpr std::uint64_t alarm_after_ms = 3'000;

    struct Config {
        paxos::MemberId self{};
        FormatLevel newest{};  // That this program knows.
        FormatLevel marked{};
        bool is_fresh{};  // Neither its log nor its state has a command.
    };
    FormatUpgrade(const Config& config, paxos::Tick now);

    // `at_the_beginning`: it has executed nothing.
    void on_report(paxos::MemberId from, FormatLevel newest, bool at_the_beginning);
    // Durably; this member's own, too.
    void on_marked(paxos::MemberId member, FormatLevel level);
    // An operator has asked, and nothing stood in the way.
    void begin();
    void tick(paxos::Tick now, const statemachine::Globals& globals);

    // What this member's directory is to be marked with.
    FormatLevel wanted() const { return wanted_; }
    // 0: the member was not heard from.
    FormatLevel newest_of(paxos::MemberId member) const;
    FormatLevel marked_by(paxos::MemberId member) const;
    // The newest level that all members know; 0: one was not heard from.
    FormatLevel known_by_all(const statemachine::Globals& globals) const;
    // Another member knows only the first level, and this one knows more.
    bool knows_of_an_old_program() const;
    // The others that have this member's mark, until the rise is done.
    std::vector<statemachine::MemberNumber> marked_too(const statemachine::Globals& globals) const;
    // The cluster is new, and about to rise: its first users should find the new level.
    bool is_awaited(paxos::Tick now, const statemachine::Globals& globals) const;
    // What a leader is to propose.
    std::optional<statemachine::RaiseLevel> due(const statemachine::Globals& globals) const;
    std::optional<Alarm> alarm(paxos::Tick now, const statemachine::Globals& globals) const;

private:
    struct Levels {
        FormatLevel newest{};
        FormatLevel marked{};
    };
    void upgrade_if_new_cluster(paxos::Tick now, const statemachine::Globals& globals);

    paxos::MemberId self_;
    FormatLevel wanted_;
    std::map<paxos::MemberId, Levels> members_;
    std::optional<paxos::Tick> bootstrap_until_{};
    bool saw_the_beginning_ = false;
    FormatLevel bootstrap_level_{};  // The level that it wanted because the cluster was new.
    std::optional<paxos::Tick> led_since_{};
    std::optional<paxos::Tick> open_since_{};  // A rise is possible, or has begun.
};

}  // namespace gavel::core
