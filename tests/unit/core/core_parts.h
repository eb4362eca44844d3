#pragma once

#include <gmock/gmock.h>

#include <chrono>
#include <utility>
#include <variant>
#include <vector>

#include "core/core.h"
#include "proto/codec.h"

namespace gavel::core {

// The parts of member 1 of three, without a Core. A test sets the context up by hand, calls one
// part, and inspects the turn.
class CoreParts : public testing::Test {
protected:
    static constexpr paxos::MemberId peer2{2};
    static constexpr paxos::MemberId peer3{3};
    static constexpr std::chrono::milliseconds ten_seconds{10'000};

    void advance(std::uint64_t ms) { context.now = context.now + ms; }

    void follow(paxos::MemberId leader) {
        context.replica.step(paxos::Received{{leader, paxos::Heartbeat{{1, leader}}}});
    }

    // Member 2 hands its leadership over, and promises whatever this member promises.
    void lead() {
        follow(peer2);
        elect(peer2, paxos::HandOver{{1, peer2}});
        ASSERT_TRUE(context.leads());
        context.term.begin(context.replica.ballot(), context.now);
        context.term.establish(context.now);
        timers.start();
    }

    statemachine::Applied execute_command(statemachine::Command command) {
        return context.machine.apply(context.machine.slot().next(),
                                     {.command = std::move(command)});
    }
    statemachine::SessionId open_session(statemachine::DurationMs ttl = 60'000) {
        return execute_command(statemachine::OpenSession{.ttl = ttl}).revision;
    }

    Expiry expiry() const { return {.now = context.now, .hears_leader = context.hears_leader()}; }

    template <class Answer>
    std::vector<Answer> take_answers() {
        std::vector<Answer> taken;
        for (auto& answer : std::exchange(turn.answers, {})) {
            taken.push_back(std::get<Answer>(std::move(answer)));
        }
        return taken;
    }
    template <class Message>
    std::vector<Message> take_sent(paxos::MemberId to) {
        std::vector<Message> taken;
        for (const Outgoing& outgoing : std::exchange(turn.at_once, {})) {
            const auto* message = std::get_if<Message>(&outgoing.message);
            if (message != nullptr && outgoing.to == to) taken.push_back(*message);
        }
        return taken;
    }
    std::vector<statemachine::Command> take_proposed() {
        std::vector<statemachine::Command> taken;
        while (const auto next = proposals.take_next(false)) {
            taken.push_back(proto::decode_entry(next->command.view()).value().command);
        }
        return taken;
    }

    Context context{{.self = {1}, .boot = 1, .seed = 1},
                    statemachine::Machine({}, 8, {{.id = 1}, {.id = 2}, {.id = 3}}),
                    paxos::Durable{},
                    paxos::Tick{10'000},
                    0};
    CoreLimits& limits = context.config.limits;
    Turn turn;
    ClusterClock cluster_clock{context.self(), context.now, 0};
    FormatUpgrade upgrade{{.self = {1}, .newest = statemachine::newest_level, .marked = 1}};
    PeerHealth peers{context};
    StateComparison comparison{context, peers, upgrade, turn, {}};
    SnapshotTransfer snapshots{context, peers, turn};
    Proposals proposals{context, cluster_clock};
    LeaseTimers timers{context, peers, proposals};
    LockWaits waits{context, peers, turn};
    ReadIndex reads{context, context.replica, turn};

private:
    void elect(paxos::MemberId from, const paxos::Message& message) {
        const paxos::Effects effects = context.replica.step(paxos::Received{{from, message}});
        for (const paxos::Envelope& envelope : effects.once_durable) {
            if (envelope.peer != context.self()) continue;
            elect(context.self(), envelope.message);
            if (std::holds_alternative<paxos::Promise>(envelope.message)) {
                elect(peer2, envelope.message);
            }
        }
    }
};

}  // namespace gavel::core
