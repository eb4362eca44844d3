#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alarms/alarm.h"
#include "core/status.h"
#include "paxos/types.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

namespace gavel::core {

// Tracks this member's part in raising the format level (docs/storage.md). Pure.
//
// Below the oldest served level, the leader proposes the upgrade at once, and an ordinary quorum
// decides it. Waiting for all members would leave a cluster that has lost one without service.
//
// From there on, an operator begins the upgrade. One member marks its directory, each member that
// learns of a mark does the same, and the leader proposes the upgrade when all have. Only the marks
// are remembered, so an interrupted upgrade continues by itself.
class FormatUpgrade {
public:
    using FormatLevel = statemachine::FormatLevel;

    // A rise that goes well raises no alarm on its way.
    static constexpr std::uint64_t alarm_after_ms = 3'000;

    struct Config {
        paxos::MemberId self{};
        FormatLevel newest{};  // That this program knows.
        FormatLevel marked{};
    };
    explicit FormatUpgrade(const Config& config);

    void on_report(paxos::MemberId from, FormatLevel newest);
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
    // The others that have this member's mark, until the rise is done.
    std::vector<statemachine::MemberNumber> marked_too(const statemachine::Globals& globals) const;
    // The state's level serves no clients.
    bool is_awaited(const statemachine::Globals& globals) const;
    // What a leader is to propose.
    std::optional<statemachine::RaiseLevel> due(const statemachine::Globals& globals) const;
    std::optional<Alarm> alarm(paxos::Tick now, const statemachine::Globals& globals) const;

private:
    struct Levels {
        FormatLevel newest{};
        FormatLevel marked{};
    };
    // The newest level that all members know; 0: one was not heard from.
    FormatLevel known_by_all(const statemachine::Globals& globals) const;

    paxos::MemberId self_;
    FormatLevel served_from_;
    // The automatic upgrade goes to this level. It is above `served_from_` only in a new cluster,
    // whose bootstrap has marked the directories.
    FormatLevel automatic_;
    FormatLevel wanted_;
    std::map<paxos::MemberId, Levels> members_;
    std::optional<paxos::Tick> open_since_{};  // A rise is possible, or has begun.
};

// A reason why a cluster cannot upgrade to the newest format level.
struct Obstacle {
    std::string_view code{};  // This is stable and part of the API.
    std::string detail{};
    std::string remedy{};
    statemachine::MemberNumber member{};  // This is 0 if no single member is the cause.
    bool may_pass{};                      // The obstacle may soon disappear by itself.
};

// A member counts as reachable only if its last report is more recent than `within`. After an older
// report it may have been rolled back, or may be restarting for a rollback.
std::vector<Obstacle> obstacles_to_upgrade(const Status& status, std::chrono::milliseconds within);

}  // namespace gavel::core
