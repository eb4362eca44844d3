#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "core/membership/bootstrap.h"
#include "core/policy/lifecycle.h"
#include "daemon/node/disk.h"
#include "daemon/node/local_member.h"
#include "daemon/node/node_options.h"

namespace gavel::daemon {

// Exchanges the messages by which the initial members agree on the first revision of a new cluster
// (core/membership/bootstrap.h), marks the data directory and writes the first state. Owned by the
// node and used only on the core thread.
class BootstrapAgreement {
public:
    struct Callbacks {
        std::function<void(paxos::MemberId, const proto::PeerMessage&)> send{};
        std::function<void()> on_agreed{};  // The first state is durable, and the Core can start.
    };

    BootstrapAgreement(const NodeOptions& options, LocalMember& member, core::Lifecycle& lifecycle,
                       Disk& disk, Callbacks callbacks)
        : options_(options),
          member_(member),
          lifecycle_(lifecycle),
          disk_(disk),
          callbacks_(std::move(callbacks)) {}

    // An only member reaches the agreement within this call.
    void begin();
    // Repeats this member's proposal, or ends the agreement. It does nothing in other phases.
    void advance();

    // This is called in every phase, because a running member responds to those that still wait.
    void on_base(paxos::MemberId from, const proto::BootstrapBase& message);

private:
    using Clock = std::chrono::steady_clock;

    void send(paxos::MemberId to, proto::BootstrapBase message) const;

    const NodeOptions& options_;
    LocalMember& member_;
    core::Lifecycle& lifecycle_;
    Disk& disk_;
    Callbacks callbacks_;
    std::optional<core::Bootstrap> bootstrap_;
    Clock::time_point sent_at_{};
};

}  // namespace gavel::daemon
