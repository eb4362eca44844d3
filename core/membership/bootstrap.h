#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "paxos/types.h"
#include "proto/peer_message.h"
#include "statemachine/levels.h"
#include "statemachine/machine.h"

// Where a new cluster begins. Sessions and tokens are revisions, which start at the first slot. A
// cluster that began at slot 1 after all directories were lost would give out those that clients
// still hold. So its slots follow a base that grows with the clock. Pure.
namespace gavel::core {

// Grows by 100,000 in a second. A clock that was never set gives a base drawn from `random`.
statemachine::Revision base_at(statemachine::TimeMs wall, std::uint64_t random);

// The state of the founders as if the slots up to `base` had held no command.
statemachine::Machine begun_at(const statemachine::Machine& empty, statemachine::Revision base);

// Returns the response of a bootstrapped member to a proposal. Its base is also 0 once the first
// epoch is forgotten; the initial member then starts without a state and fetches one.
proto::BootstrapBase decided_base(const statemachine::Globals& globals);

// A founder that has met all others and does not vote yet. It repeats its wish until it knows the
// base. Member 1 alone decides, once it has the wishes of all, and tells nobody before the base is
// on its disk. It cannot decide twice: whoever wished has met it, and would refuse another
// directory.
class Bootstrap {
public:
    // A wish of 0 has its way.
    Bootstrap(paxos::MemberId self, std::size_t initial_members, statemachine::Revision wish);

    proto::BootstrapBase wish() const { return {.base = proposals_.at(self_)}; }
    void on_base(paxos::MemberId from, const proto::BootstrapBase& message);
    std::optional<statemachine::Revision> base() const;
    // Returns the level with which to mark the directory before the first state is written, once
    // base() has a value. The first state itself always has level 1, and the first leader raises it
    // to its own mark (format_upgrade.h).
    statemachine::FormatLevel level_to_mark() const;

private:
    paxos::MemberId self_;
    std::size_t initial_members_;
    std::map<paxos::MemberId, statemachine::Revision> proposals_;
    std::optional<statemachine::Revision> decided_{};
    statemachine::FormatLevel announced_mark_ = statemachine::first_level;
};

}  // namespace gavel::core
