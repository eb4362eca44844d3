#pragma once

#include <optional>

#include "core/config.h"
#include "core/leader/leader_term.h"
#include "core/state/revision_index.h"
#include "paxos/replica.h"
#include "proto/peer_message.h"
#include "statemachine/machine.h"

namespace gavel::core {

using proto::VolumeState;

// What the driver last said about this member's resources. The setters of Core explain each field.
struct LocalHealth {
    bool shutting_down{};
    bool spares_room{};
    bool storage_is_low{};
    bool overloaded{};
    std::optional<paxos::Tick> held_back_since{};
    VolumeState volume = VolumeState::roomy;
};

// The facts that all parts of the core read. Core owns and changes them, on its thread. The parts
// hold a constant reference, and put their effects into the current Turn.
struct Context {
    Context(CoreConfig settings, statemachine::Machine state, const paxos::Durable& log,
            paxos::Tick start, statemachine::TimeMs start_wall);

    paxos::MemberId self() const { return config.self; }
    const statemachine::Globals& globals() const { return machine.globals(); }
    bool leads() const { return replica.role() == paxos::Role::leader; }
    // A member that is cut off still believes in its last leader, but does not hear it.
    bool hears_leader() const { return replica.leader() && replica.hears_leader(); }
    paxos::MemberId heard_leader() const {
        return hears_leader() ? replica.leader() : paxos::MemberId{};
    }
    bool serves() const { return term.is_established() || hears_leader(); }
    // This member was removed and has executed its last slot.
    bool has_left() const;
    // Returns the epoch that governs the next slot to be executed.
    const paxos::Epoch& governing() const {
        return replica.membership().epoch_of(replica.membership().executed().next());
    }

    CoreConfig config;
    statemachine::Machine machine;
    paxos::Replica replica;
    const paxos::Tick started_at;
    paxos::Tick now;
    statemachine::TimeMs wall;
    Slot durable_slot;  // The state on the disk is at this slot.
    RevisionIndex revisions{};
    LeaderTerm term{};
    LocalHealth health{};
};

}  // namespace gavel::core
