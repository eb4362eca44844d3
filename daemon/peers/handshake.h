#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "daemon/logging/log_events.h"
#include "daemon/peers/connection.h"
#include "daemon/peers/peer_options.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Who may talk to this member, and what is said once, not at each retry. One for all connections;
// touched by the core thread.
class Handshake {
public:
    using Admit = std::function<std::optional<proto::Refusal>(const proto::Hello&)>;
    using PutsOff = std::function<bool(const proto::Hello&, HandshakeResultHandler)>;
    using Recorded = std::function<MemberNames(paxos::MemberId)>;

    Handshake(proto::Hello self, std::function<std::uint64_t()> writes, Admit admit,
              PutsOff puts_off, Recorded recorded, std::string initial_cluster)
        : self_(std::move(self)),
          writes_(std::move(writes)),
          admit_(std::move(admit)),
          puts_off_(std::move(puts_off)),
          recorded_(std::move(recorded)),
          initial_cluster_(std::move(initial_cluster)) {}

    // As it is to be said now.
    proto::Hello self() const;
    // For a member that was removed: it may have been away during a rise, with an older program.
    proto::Hello self_for_any_program() const;
    void set_level(statemachine::FormatLevel level) { self_.format_level = level; }
    void set_self(proto::Hello self) { self_ = std::move(self); }
    std::uint64_t writes() const { return writes_(); }

    // This very process said it. A copy of the directory draws another run at its start.
    bool is_own(const proto::Hello& hello) const {
        return !hello.runs.empty() && hello.runs == self_.runs;
    }
    static constexpr std::string_view dialled_itself = "this member itself listens there";

    // Why the sender of this Hello is refused; nothing: it is welcome.
    std::optional<proto::Refusal> refuse(const proto::Hello& hello, Connection& from) const;
    // The same before a connection is used. The verdict may come later, and never comes for a
    // connection that has ended meanwhile.
    void judge(const proto::Hello& hello, const std::shared_ptr<Connection>& from,
               const HandshakeResultHandler& then) const;
    // Why the certificate of that connection does not pass for that member, now.
    std::optional<proto::Refusal> doubt_certificate(paxos::MemberId member, Connection& from) const;

    // Another member's refusal, with what only this one can add to it.
    std::string explain(std::string_view refusal) const;
    // Closes a connection whose Hello was refused, and tells the other side why.
    void say_no(Connection& connection, proto::Refusal refusal) const;

    // Logs what stands between this member and another one, unless it said the same before.
    void complain(const std::string& who, const log::Event& event, const std::string& why);
    // All is well with it now: what goes wrong later is news again.
    void forget_complaints(const std::string& who);

private:
    proto::Hello self_;
    std::function<std::uint64_t()> writes_;
    Admit admit_;
    PutsOff puts_off_;
    Recorded recorded_;
    std::string initial_cluster_;
    std::set<std::pair<std::string, std::string>> complaints_{};
};

}  // namespace gavel::daemon
