#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>

#include "core/membership/acquaintances.h"
#include "core/policy/disk_policy.h"
#include "core/policy/lifecycle.h"
#include "daemon/node/disk.h"
#include "daemon/node/local_member.h"
#include "daemon/node/member_addresses.h"
#include "daemon/node/node_options.h"
#include "daemon/node/peer_start_recorder.h"
#include "daemon/peers/peers.h"

namespace gavel::daemon {

// Decides which peers are admitted and believed, and durably records their data directories and
// runs (docs/design.md, "Identity"). Owned by PeerNetwork and used only on the core thread.
class PeerAdmission {
public:
    PeerAdmission(const NodeOptions& options, LocalMember& member, const core::Lifecycle& lifecycle,
                  Disk& disk, core::DiskPolicy& disk_policy, const Peers& peers,
                  MemberAddresses& addresses);

    // These implement the PeerCallbacks of a handshake.
    std::optional<proto::Refusal> admit(const proto::Hello& hello);
    bool defer(const proto::Hello& hello, HandshakeResultHandler then);
    void on_connected(const proto::Hello& hello);
    void on_writes(const proto::Hello& from, std::uint64_t writes);

    bool is_verified(const proto::Hello& hello) const;
    // Logs the first notice of each peer that is not believed.
    bool believes(const proto::Farewell& farewell);
    bool may_vote() const;
    bool may_install(const statemachine::Machine& snapshot) const;
    // Passes the known data directories to a Core that has just started.
    void introduce_peers();

    void expire_handshakes() { starts_.tick(Clock::now()); }
    // Records every few seconds how many writes the peers have made durable.
    void save_progress();
    // Blocks, and may find no disk space. A crash would lose the same records.
    void save_now();

private:
    using Clock = std::chrono::steady_clock;

    bool is_dismissed(std::uint16_t peer) const;
    // Returns null unless the peer is known with that data directory.
    const proto::Acquaintance* find_known(std::uint16_t peer, std::uint64_t incarnation) const;
    std::optional<proto::Acquaintance> unrecorded_start_in(const proto::Hello& hello) const;
    void step_down_for(paxos::MemberId peer);
    void write_start(std::uint16_t peer, const proto::Acquaintance& start);
    void revert_start(std::uint16_t peer, const proto::Acquaintance& start);
    void record(std::uint16_t peer, const proto::Acquaintance& known);
    void flush_records();

    const NodeOptions& options_;
    LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    Disk& disk_;
    core::DiskPolicy& disk_policy_;
    const Peers& peers_;
    MemberAddresses& addresses_;
    core::Acquaintances others_;
    PeerStartRecorder starts_;
    std::set<std::uint16_t> disbelieved_;
    bool was_given_directories_ = false;  // The member that it joined through has listed them.
    Clock::time_point saved_at_ = Clock::now();
};

}  // namespace gavel::daemon
