#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "core/request_types.h"
#include "paxos/effects.h"
#include "proto/peer_message.h"
#include "statemachine/machine.h"

namespace gavel::core {

struct Outgoing {
    Outgoing() = default;
    // This lets emplace_back() save a move, which is expensive with so many alternatives.
    template <class Message = proto::PeerMessage>
    Outgoing(paxos::MemberId peer, Message&& what)
        : to(peer), message(std::forward<Message>(what)) {}

    paxos::MemberId to{};
    proto::PeerMessage message{};
};

// The part of a turn that the disk and the other members can work on while this member executes.
struct EarlyPart {
    std::vector<paxos::Record> records{};
    std::vector<Outgoing> once_durable{};
    std::vector<Outgoing> at_once{};
};

// The effects of one turn of the core. The driver (the node or the simulator) carries them out in
// this order: it sends the messages and gives the records to the log's writer, it publishes the
// changes to watchers, and it delivers the answers.
struct Turn {
    // A list reserves this capacity on first use. Otherwise each element would move twice more.
    static constexpr std::size_t usual_count = 32;

    struct Submitted {
        std::uint64_t ticket{};
        SubmitResult result{};
    };
    struct ReadReady {  // The driver serves the read from the current state.
        std::uint64_t ticket{};
        std::optional<Failure> failure{};
    };
    struct KeptAlive {
        std::uint64_t ticket{};
        KeepAliveResult result{};
    };
    struct Leases {
        std::uint64_t ticket{};
        core::Leases leases{};
    };
    struct HandedOver {
        std::uint64_t ticket{};
        HandOverResult result{};
    };
    using Answer = std::variant<Submitted, ReadReady, KeptAlive, Leases, HandedOver>;

    // What happened to a slot that CoreConfig::skipped names.
    struct Named {
        enum class Fate : std::uint8_t { awaited, behind, skipped, executed, empty };
        paxos::Slot slot{};
        Fate fate{};
    };

    void send(paxos::MemberId to, proto::PeerMessage message) {
        at_once.emplace_back(to, std::move(message));
    }
    // Ticket 0 belongs to no client and gets no answer.
    void respond(std::uint64_t ticket, SubmitResult&& result) {
        if (ticket == 0) return;
        answers.reserve(usual_count);
        answers.emplace_back(Submitted{ticket, std::move(result)});
    }

    std::vector<paxos::Record> records{};
    std::vector<Outgoing> once_durable{};  // Messages to this member go to Core::receive().
    std::vector<Outgoing> at_once{};
    std::vector<statemachine::Ptr<statemachine::Change>> changes{};
    bool schemas_changed{};
    bool has_more{};  // Chosen commands await execution, so the next turn is due at once.
    bool long_command_follows{};  // An expensive command was postponed to the next turn.
    // The leader logs the locks that operators released by force, and those whose sessions expired.
    std::vector<statemachine::Event> forced{};
    std::vector<statemachine::LockEvent> expired_locks{};
    std::vector<statemachine::Ptr<statemachine::Session>> dismissed{};  // It logs these, too.
    std::vector<Answer> answers{};
    std::vector<paxos::LogRead> log_reads{};
    std::map<paxos::MemberId, proto::SnapshotAsk> snapshot_asks{};
    // The verified state of another member, which is ahead of this one's. The driver finishes the
    // turn, stores this state, and replaces the core with one that has a new boot number.
    std::unique_ptr<statemachine::Machine> snapshot{};
    bool retired{};  // This member was removed and is no longer needed, so it may exit.
    std::vector<paxos::RoleReport> roles{};  // The driver logs these.
    std::vector<Named> named{};              // The driver logs these.
    // This version cannot decode these chosen commands, and the operator has not skipped them. The
    // driver must discard this turn and exit.
    std::set<paxos::Slot> undecodable{};
    // A majority agrees on another state at this slot. The driver must discard this turn and exit.
    std::optional<paxos::Slot> diverged{};
};

}  // namespace gavel::core
