#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "core/core.h"
#include "core/gateway.h"
#include "core/membership/address_book.h"
#include "daemon/peers/peer_tls.h"
#include "paxos/options.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"

namespace gavel::daemon {

// A running member: the core on a thread of its own, driven by clock, disk and peers, and the door
// to it for HTTP. docs/architecture.md has the threads and the order in which a turn is spent.
//
// A fresh member of a cluster of several does not vote, and answers no one, before it has shaken
// hands with every initial member and pinned their incarnations: a directory that was wiped and
// made anew cannot come back as an acceptor that forgot its promises.
class Node final : public core::Gateway {
public:
    struct Options {
        std::vector<statemachine::Member> initial_members{};
        std::vector<Address> peer_listen{};  // Numeric.
        ConfiguredAddresses given{};
        PeerTls peer_tls{};
        std::string client_address{};  // As told to the other members and to clients.
        std::string host_name{};
        std::string version{};
        paxos::Options protocol{};
        std::uint64_t log_retain = 100'000;         // Entries kept for members that are behind.
        std::uint64_t peer_queue_bytes = 32 << 20;  // Bulk that waits for one member.
        std::optional<std::chrono::milliseconds> pace{};  // Instead of the usual one of the peers.
        core::Core::Limits limits{};
        statemachine::Limits state_limits{};
        std::set<paxos::Slot> skipped_slots{};  // As Core::Config::skipped.
        bool begins_by_clock =
            true;  // As a founder; false: at slot 1 (core/membership/bootstrap.h).
        // Until the state has access control, nobody but an operator at the socket is served.
        bool requires_access{};
        bool joins_with_access{};                                // Likewise, until it has a state.
        std::optional<statemachine::AddToken> first_operator{};  // Of a new cluster.
        // Called by open() when the directory is read, before any thread starts.
        std::function<void()> on_recovered{};
        // Called once, on the core thread: this member was removed from the cluster and has to end.
        std::function<void()> on_removed{};
        // Called on the core thread, a few times per second for as long as the loop turns.
        std::function<void(const core::Status&)> alive{};
        // Likewise: the alarms of TLS and audit, which it tells the other members with its own.
        std::function<std::vector<Alarm>()> other_alarms{};
        // Those of the audit alone, for the log. TLS logs its own.
        std::function<std::vector<Alarm>()> audit_alarms{};
        // Likewise, if this member has TLS: the names of those with which it speaks plain, and
        // what its own certificate has to name.
        std::function<void(std::vector<std::string> plain, MemberNames own)> on_wires{};
    };

    // Recovers, verifying what it reads; listens for peers. The error is one line for an operator.
    static Result<std::unique_ptr<Node>, persistence::StorageError> open(
        Options options, persistence::LogStore log, persistence::StateStore state);
    ~Node() override;

    void start();
    std::uint16_t peer_port() const;
    // It is a founder, and has not taken part in anything yet. From any thread.
    bool waits_for_founders() const;
    // It is not ready any more, and serves all the same. From any thread.
    void announce_stop();
    // Takes no new commands; hands leadership over if it can within the time. From any thread.
    void hand_over(std::chrono::milliseconds patience);
    // Makes the log durable, and the state if it lacks few commands. Callbacks still waiting get
    // shutting_down. A commit of the state may go on until the node is destroyed.
    void stop();

    void submit(core::Submission submission, std::function<void(core::SubmitResult)> done) override;
    void submit_all(std::vector<Submit> submits) override;
    void read(core::ReadOptions options, core::Query query) override;
    void read_all(std::vector<Read> reads) override;
    void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                    std::chrono::milliseconds timeout,
                    std::function<void(core::KeepAliveResult)> done) override;
    void leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds patience,
                std::function<void(core::Leases)> done) override;
    void hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                   std::function<void(core::HandOverResult)> done) override;
    void begin_rise() override;
    void status(std::function<void(core::Status)> done) override;
    void backup(statemachine::Revision least, std::chrono::milliseconds timeout,
                std::function<void(core::BackupResult)> done) override;
    std::shared_ptr<void> subscribe(std::function<void(Changes)> sink) override;
    Schemas schemas() const override;
    statemachine::Ptr<statemachine::AccessBook> access() const override;
    std::uint64_t applied() const override;
    statemachine::FormatLevel level() const override;
    statemachine::TimeMs time() const override;
    std::uint16_t leader() const override;
    core::HistoryId history_id() const override;

private:
    class Impl;
    explicit Node(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::daemon
