#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "core/membership/carry_over.h"
#include "daemon/recover/witness.h"
#include "daemon/undecodable.h"
#include "statemachine/machine.h"

// What is left of a cluster that lost its majority for good, and what can be made of it
// (docs/recovery.md). Reads data directories and changes none.
namespace gavel::daemon {

// The clock takes 115 days to advance a new cluster's first revision by this much.
inline constexpr statemachine::Revision revision_gap = 1'000'000'000'000;
// Clients read numbers exactly up to here.
inline constexpr statemachine::Revision revision_max = (1ULL << 53) - 1;

// What is known of the revisions and fencing tokens that an old cluster issued.
struct Issued {
    statemachine::Revision highest{};
    statemachine::TimeMs at{};       // The cluster had reached `highest` at this time.
    statemachine::Revision above{};  // The operator has seen this one, at an unknown time.
};
// Returns where a cluster begins that is recovered now; none if no revisions are left. Like that of
// a bootstrap, the result follows the clock, which is faster than any cluster. It is therefore
// above all that earlier recoveries and bootstraps have issued, too.
std::optional<statemachine::Revision> first_revision_beyond(const Issued& issued,
                                                            statemachine::TimeMs now);

// All that the witnesses know together.
struct Recovery {
    std::size_t best{};                        // Whose state it begins with.
    core::CarriedOver carried{};               // Executed on top of that.
    statemachine::Machine state;               // Which led to this.
    Slots skipped{};                           // Named, and their commands cannot be decoded.
    Slots not_skipped{};                       // Named, and executed all the same.
    statemachine::Revision base{};             // Where a new cluster begins.
    statemachine::MemberNumber next_member{};  // A number that nobody had, as far as is known.

    // The sets that may have to decide what follows what is known to be chosen. A change of members
    // that is only accepted may never have been: both what it left and what was before are among
    // them.
    std::vector<statemachine::Epoch> epochs{};
    // Of these sets: who has no directory here that could start.
    std::vector<statemachine::Member> lost{};
    // The others are a majority in each of them, and stuck nowhere: they need no recovery.
    bool could_go_on{};
    // They are a majority, but would not get past this slot: too few of them can read it.
    std::optional<paxos::Slot> stuck_at{};
    // No majority consists of the lost alone: whatever was chosen, somebody here has accepted.
    bool nothing_chosen_is_lost{};
    // So many of them lack a chosen slot that one must be an older copy. Nothing tells which.
    bool has_unknown_copy{};
    std::vector<std::filesystem::path> unused_copies{};

    // Who was to be added by changes of members that are only accepted, executed here or not: they
    // may have been chosen, and govern. Addresses as given.
    std::vector<std::string> newcomers{};

    // All members of these sets, once each.
    std::vector<statemachine::Member> members() const;
};

// The witnesses have passed check_consistency(). A new cluster begins beyond `above`, too.
// Of the slots `named`, those are skipped whose commands cannot be decoded. An error says why
// nothing can be made of them.
Result<Recovery, ConfigError> recover_from(std::span<const Witness> witnesses, bool fill_gaps,
                                           statemachine::TimeMs now,
                                           statemachine::Revision above = 0,
                                           const Slots& named = {});

}  // namespace gavel::daemon
