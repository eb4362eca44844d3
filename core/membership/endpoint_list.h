#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/status.h"
#include "paxos/types.h"

namespace gavel::core {

// The members' client addresses, as clients receive them.
struct Endpoints {
    std::string tag{};   // Equal lists have equal tags, on every member.
    std::string urls{};  // Sorted, and separated by spaces.
};

// Keeps the list from which clients learn of membership changes, and knows how long they have had
// to learn it. Owned by the driver of a Core, and used only on the core's thread.
class EndpointList {
public:
    // A client with a session or a watch contacts its member at least every five seconds.
    static constexpr std::uint64_t learning_ms = 7'000;

    // Returns the same object until the list changes, and null while it is empty.
    statemachine::Ptr<Endpoints> update(const Status& status, paxos::Tick now);
    // Returns whether clients have had time to learn the address of another member, or there is
    // none to learn. Until then, a removed member must not exit.
    bool may_leave(paxos::Tick now) const;

private:
    statemachine::Ptr<Endpoints> endpoints_;
    // By then, clients know the address of each other member that remains in the cluster.
    std::map<statemachine::MemberNumber, paxos::Tick> known_at_;
    statemachine::MemberNumber first_newcomer_{};  // Lower IDs were there at the start.
};

}  // namespace gavel::core
