#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "alarms/alarm.h"
#include "base/address.h"
#include "core/core.h"
#include "core/membership/address_book.h"
#include "core/status.h"
#include "daemon/peers/peer_options.h"
#include "paxos/options.h"

namespace gavel::daemon {

// The configuration of a Node. The node owns a copy, to which its parts refer.
struct NodeOptions {
    std::vector<statemachine::Member> initial_members{};
    std::vector<Address> peer_listen{};  // These are numeric.
    core::ConfiguredAddresses given{};
    PeerTls peer_tls{};
    std::shared_ptr<tls::Keyring> client_keyring{};  // It is null if clients use plaintext.
    std::string client_address{};  // It is advertised to the other members and to clients.
    std::string host_name{};
    std::string version{};
    paxos::Options protocol{};
    std::uint64_t log_retain = 100'000;               // Commands that are kept for lagging members.
    std::uint64_t peer_queue_bytes = 32 << 20;        // Bulk data that may wait for one member.
    std::optional<std::chrono::milliseconds> pace{};  // Overrides PeerOptions::pace.
    core::Core::Limits limits{};
    statemachine::Limits state_limits{};
    std::set<paxos::Slot> skipped_slots{};  // See Core::Config::skipped.
    // If false, an initial member proposes to begin at slot 1 (core/membership/bootstrap.h).
    bool begins_by_clock = true;
    // Until the state has access control, only an operator at the socket is served.
    bool requires_access{};
    bool joins_with_access{};  // The same applies until the member has a state.
    std::optional<statemachine::AddToken> first_operator{};  // It is added to a new cluster.
    std::vector<Alarm> listener_alarms{};  // These follow from the options, so they never end.

    // Node::open() calls this when it has read the directory, before any thread starts.
    std::function<void()> on_recovered{};

    // The remaining functions are called on the core thread.

    // It is called once: this member was removed from the cluster and has to exit.
    std::function<void()> on_removed{};
    // It is called a few times a second for as long as the loop runs.
    std::function<void(const core::Status&)> alive{};
    // Returns the alarms of TLS and audit, which the member sends to the others with its own.
    std::function<std::vector<Alarm>()> other_alarms{};
    // Returns the alarms of the audit alone, for the log. TLS logs its own.
    std::function<std::vector<Alarm>()> audit_alarms{};
    // If this member has TLS, it is called a few times a second with the names of the peers whose
    // connections are not encrypted, and with the names that its own certificate needs.
    std::function<void(std::vector<std::string> plain, MemberNames own)> on_peer_encryption{};
};

}  // namespace gavel::daemon
