#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/membership/acquaintances.h"
#include "core/policy/disk_policy.h"
#include "core/policy/lifecycle.h"
#include "daemon/node/disk.h"
#include "daemon/node/local_member.h"
#include "daemon/node/member_addresses.h"
#include "daemon/node/node_options.h"
#include "daemon/peers/peers.h"
#include "proto/acquaintance.h"

namespace gavel::daemon {

// A peer's start is written to the disk before the peer is admitted. This class tracks those writes
// and the handshakes that wait for them, so that the core thread does not block. Owned by
// PeerAdmission and used only on the core thread.
class PeerStartRecorder {
public:
    using Time = std::chrono::steady_clock::time_point;
    // Begins a write, whose end the owner reports with on_written().
    using Write = std::function<void(std::uint16_t member, const proto::Acquaintance&)>;
    enum class Outcome : std::uint8_t { written, no_space, timed_out };
    // This is shorter than a handshake's timeout, so that the peer receives the reason.
    static constexpr std::chrono::seconds wait_max{1};

    explicit PeerStartRecorder(Write write) : write_(std::move(write)) {}

    bool is_recorded(std::uint16_t member, const proto::Acquaintance& start) const;
    // `then` is called once, and not within this call.
    void record(std::uint16_t member, const proto::Acquaintance& start, Time now,
                std::function<void(Outcome)> then);
    void on_written(bool found_space);
    // Another record of that member is being written, and may replace its start on the disk.
    void forget(std::uint16_t member) { starts_.erase(member); }
    void tick(Time now);

    const std::map<std::uint16_t, proto::Acquaintance>& starts() const { return starts_; }
    bool is_writing() const { return writing_.has_value(); }
    bool is_writing_since(Time time) const { return writing_ && writing_since_ <= time; }

private:
    struct Handshake {
        Time since{};
        std::function<void(Outcome)> then{};
    };

    Write write_;
    std::map<std::uint16_t, proto::Acquaintance> starts_;  // All but `writing_` are durable.
    std::optional<std::uint16_t> writing_;
    Time writing_since_{};
    std::vector<Handshake> waiting_;  // The earliest is first.
};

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
    bool is_alone() const;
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
    Clock::time_point saved_at_ = Clock::now();
};

}  // namespace gavel::daemon
