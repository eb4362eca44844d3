#include "core/membership/admission.h"

#include <algorithm>

#include "core/membership/roster.h"
#include "proto/levels.h"

namespace gavel::core {

using statemachine::Globals;

std::optional<proto::Refusal> admit(const proto::Hello& hello, const Globals& globals,
                                    bool dismissed, Acquaintances& others) {
    if (auto refusal = refusal_of(globals, hello)) {
        // One that was removed may have what others need still, and has to find out by itself.
        if (refusal->farewell != proto::Farewell::Why::removed || dismissed) return refusal;
        // The state has forgotten its directory, and a founder may have founded anew from the list.
        if (!others.known().contains(hello.member)) {
            return proto::Refusal{
                "it was removed from the cluster before it first connected to this member"};
        }
    }
    if (const auto known = proto::newest_level_in(hello.version); known < globals.level) {
        return proto::Refusal{"its version supports format levels up to " + std::to_string(known) +
                              ", but the cluster is at level " + std::to_string(globals.level) +
                              "; upgrade its gaveld"};
    }
    // A number that was not given out yet, as far as this member knows: it is heard, for this
    // member may be the one that is behind, but what it is known by is for the state to say.
    // A crash can undo the state that knew a number, but not the record of that member's starts.
    if (hello.member >= globals.next_member && !others.known().contains(hello.member))
        return std::nullopt;
    return others.admit(hello, recorded_incarnation(globals, hello.member));
}

std::optional<proto::Acquaintance> new_start_in(const proto::Hello& hello, const Globals& globals,
                                                bool dismissed, const Acquaintances& others) {
    std::optional<proto::Acquaintance> start;
    Acquaintances trial(others.known(), [&](std::uint16_t, const auto& met) { start = met; });
    admit(hello, globals, dismissed, trial);
    return start;
}

bool is_believed(const proto::Farewell& farewell, const Globals& globals,
                 const Acquaintances& others) {
    if (farewell.why == proto::Farewell::Why::removed && globals.founded_at != 0 &&
        farewell.reason.ends_with(mark_of_founding(globals))) {
        return true;
    }
    const statemachine::MemberNumber from = farewell.hello.member;
    const bool known = others.is_mutual(from) || recorded_incarnation(globals, from) != 0;
    return known && is_member(globals, from);
}

bool founder_may_vote(statemachine::MemberNumber self, const Globals& globals,
                      const Acquaintances& others) {
    if (globals.slot.number > 0) return true;
    return std::ranges::all_of(globals.epochs.front().members, [&](const auto& member) {
        return member.id == self || others.is_mutual(member.id);
    });
}

}  // namespace gavel::core
