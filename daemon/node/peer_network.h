#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "core/policy/lifecycle.h"
#include "core/status.h"
#include "daemon/node/disk.h"
#include "daemon/node/disk_monitor.h"
#include "daemon/node/local_member.h"
#include "daemon/node/member_addresses.h"
#include "daemon/node/node_options.h"
#include "daemon/node/peer_admission.h"
#include "daemon/peers/peers.h"
#include "daemon/peers/send_scheduler.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Builds this member's message. Alarms and values that exceed its limits are omitted or shortened.
proto::Condition condition_of(const core::Status& own, const std::vector<Alarm>& other_alarms);

// Keeps what the other members report about their health, and decides when this member sends its
// own report. Owned by PeerNetwork and used only on the core thread.
class PeerConditions {
public:
    using Time = std::chrono::steady_clock::time_point;

    void record(std::uint16_t member, proto::Condition condition, Time now);
    // A disconnected member may return as another run, with other connections.
    void forget(std::uint16_t member) { received_.erase(member); }
    void add_to(core::Status& status, Time now) const;
    // Records which members miss the leader. `own` must have passed through add_to().
    void observe(const core::Status& own, Time now);
    // Returns true once a second, and once after each change of leader, readiness or connections.
    bool is_due(const core::Status& own, Time now);
    void send_soon() { sent_at_ = {}; }

private:
    struct Received {
        proto::Condition condition{};
        Time at{};
    };
    std::map<std::uint16_t, Received> received_;
    std::map<std::uint16_t, Time> leaderless_since_;
    Time sent_at_{};
    std::tuple<bool, std::uint16_t, std::vector<std::uint16_t>> sent_{};
};

// Connects the Core with the transport, and composes what a member knows about its peers. Owned by
// the node and used only on the core thread.
class PeerNetwork {
public:
    struct Callbacks {
        std::function<void()> on_input{};  // The Core may have received something to act on.
        std::function<void()> on_connected{};
        std::function<void(paxos::MemberId, const proto::BootstrapBase&)> on_bootstrap_base{};
        std::function<void(const std::string& reason)> on_removed{};
    };

    PeerNetwork(boost::asio::io_context& io, const NodeOptions& options, LocalMember& member,
                const core::Lifecycle& lifecycle, Disk& disk, DiskMonitor& monitor,
                Callbacks callbacks);

    Peers& transport() { return peers_; }
    PeerAdmission& admission() { return admission_; }
    const Address& own_address() const { return addresses_.own(); }

    void start();
    // Makes all connections again with the new boot number, after an installation.
    void reconnect();
    // Updates whom the transport dials, after a turn.
    void follow_members() { addresses_.follow_members(peers_); }

    // Queues the Core's messages until the transport is flushed.
    void send(const std::vector<core::Outgoing>& messages);
    // Sends the messages that have waited for the log, including those to this member itself.
    void send_durable(std::vector<core::Outgoing> messages);
    // Returns false if the message was dropped.
    bool send_now(paxos::MemberId to, const proto::PeerMessage& message);
    // Sends this member's health to the others if that is due.
    void send_condition(const core::Status& own);

    // A tick calls the first before its turn, and the second after it.
    void begin_tick();
    void end_tick();
    void observe(const core::Status& own) { conditions_.observe(own, Clock::now()); }
    void add_to(core::Status& status) const;
    // Blocks until what is known about the peers is written. The disk must be idle.
    void save_now();

private:
    using Clock = std::chrono::steady_clock;

    proto::Hello hello() const;
    PeerOptions transport_options();
    PeerCallbacks transport_callbacks();
    void on_connected(const proto::Hello& hello);
    void on_down(paxos::MemberId peer, bool refused);
    void on_farewell(const proto::Farewell& farewell);
    void receive(paxos::MemberId from, proto::PeerMessage&& message);
    void review_tls();

    const NodeOptions& options_;
    LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    Disk& disk_;
    DiskMonitor& monitor_;
    Callbacks callbacks_;
    MemberAddresses addresses_;
    Peers peers_;  // It is built from the members above, and calls those below only once started.
    PeerAdmission admission_;
    SendScheduler::Priority priority_;
    PeerConditions conditions_;
    std::uint64_t dropped_for_disk_ = 0;
    Clock::time_point review_at_{};
};

}  // namespace gavel::daemon
