#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/context.h"
#include "core/leader/lease_timers.h"
#include "core/request_types.h"
#include "core/requests/read_index.h"
#include "core/turn.h"

namespace gavel::core {

// Handles keep-alives and queries for the remaining time of sessions, which only the leader knows.
// It sends those of this member's clients to the leader. As the leader it confirms each one like a
// read before it responds, because a newer leader may already have expired the session. Owned by
// Core and used only on its thread.
class LeaseRequests {
public:
    LeaseRequests(const Context& context, ReadIndex& reads, LeaseTimers& timers, Turn& turn)
        : context_(context),
          reads_(reads),
          timers_(timers),
          turn_(turn),
          last_number_(context.config.boot << 40U) {}

    // These serve this member's clients.
    void keep_alive(std::uint64_t ticket, statemachine::SessionId session, std::uint64_t timeout_ms,
                    statemachine::Caller caller);
    void query(std::uint64_t ticket, std::vector<statemachine::SessionId> sessions,
               std::uint64_t timeout_ms);
    void receive(paxos::MemberId from, const proto::KeepAliveAnswer& answer);
    void receive(paxos::MemberId from, const proto::LeasesAnswer& answer);
    void on_new_leader();
    void resend();
    void expire(const Expiry& expiry);

    // These are the leader's side.
    void receive(paxos::MemberId from, const proto::KeepAlive& request);
    void receive(paxos::MemberId from, proto::LeasesAsk request);
    // Returns false if the confirmation is not one of this class's.
    bool on_confirmed(const paxos::ReadConfirmed& confirmed);
    void serve_confirmed();
    void on_term_ended();

    void check_invariants() const;

private:
    struct OwnKeepAlive {
        std::uint64_t ticket{};
        statemachine::SessionId session{};
        paxos::Tick received_at{};
        paxos::Tick deadline{};
        paxos::Tick last_sent{};
        statemachine::Caller caller{};
    };
    struct OwnQuery {
        std::uint64_t ticket{};
        paxos::Tick deadline{};
    };
    template <class Request>
    struct Received {
        paxos::MemberId from{};
        Request request{};
    };

    // A message to this member itself is handled at once.
    template <class Message>
    void deliver(paxos::MemberId to, Message message);
    void dispatch(std::uint64_t number, OwnKeepAlive& own);
    proto::KeepAliveAnswer renew(const proto::KeepAlive& request);
    proto::LeasesAnswer look_up(const proto::LeasesAsk& request) const;

    const Context& context_;
    ReadIndex& reads_;
    LeaseTimers& timers_;
    Turn& turn_;
    std::uint64_t last_number_;
    std::map<std::uint64_t, OwnKeepAlive> own_keep_alives_;  // By number.
    std::map<std::uint64_t, OwnQuery> own_queries_;
    std::map<std::uint64_t, Received<proto::KeepAlive>> keep_alives_;  // By confirmation ID.
    std::map<std::uint64_t, Received<proto::LeasesAsk>> queries_;
    // Confirmed requests wait until this member has executed what others may have executed.
    std::multimap<statemachine::Revision, std::uint64_t> confirmed_at_;
};

}  // namespace gavel::core
