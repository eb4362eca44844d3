// The settings and callbacks of the transport. Peers owns them, and its connections refer to them.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "daemon/peers/out_queue.h"
#include "paxos/types.h"
#include "proto/peer_message.h"
#include "tls/keyring.h"

namespace gavel::daemon {

struct PeerTls {
    std::shared_ptr<const tls::Keyring> keyring{};  // It is null if this member does not use TLS.
    bool allows_plain = true;
};

// The names of a member. Its certificate must contain at least one of them.
struct MemberNames {
    std::string name{};  // This is empty if the state does not know the member.
    // The recorded host comes first, followed by those in this member's options.
    std::vector<std::string> hosts{};
    // These belong to other members that were removed. A removed member may still use its own key,
    // because that is how it learns of its removal.
    std::vector<std::string> revoked_keys{};

    // Returns the rest of a sentence about the certificate, or an empty string if it matches.
    std::string describe_mismatch(const tls::Certificate& certificate) const {
        const auto is_named = [&](const std::string& host) {
            return certificate.matches_host(host);
        };
        if (name.empty() || certificate.has_name(name) || std::ranges::any_of(hosts, is_named))
            return {};
        return "does not name the member " + name +
               (hosts.empty() ? "" : " or its recorded host " + hosts.front());
    }
};

struct PeerOptions {
    proto::Hello self{};
    // Returns the number of durable log batches, which each Hello and each frame carries.
    std::function<std::uint64_t()> writes = [] { return std::uint64_t{0}; };
    std::map<paxos::MemberId, Address> others{};
    // Returns further addresses of a member. It is called at each attempt to connect.
    std::function<std::vector<Address>(paxos::MemberId)> candidates = [](paxos::MemberId) {
        return std::vector<Address>();
    };
    PeerTls tls{};
    std::function<MemberNames(paxos::MemberId)> names_of = [](paxos::MemberId) {
        return MemberNames{};
    };
    std::string initial_cluster{};  // This is reported to members of another cluster.
    OutQueue::Budget budget{};
    std::uint64_t seed{};  // It determines the jitter of reconnections.
    std::chrono::milliseconds backoff_min{10};
    std::chrono::milliseconds backoff_max{1'000};  // It applies after a failed handshake.
    // An unreachable member is dialled at this interval. After a partition has healed, messages
    // flow again within twice this time, or within TCP's first timeout if that is longer.
    std::chrono::milliseconds redial{100};
    std::chrono::milliseconds handshake_timeout{2'000};
    // A connection is closed if its bytes stay unacknowledged for this long.
    std::chrono::milliseconds unacknowledged{3'000};
    // A connection that breaks sooner is dialled again only after a backoff.
    std::chrono::milliseconds stable_after{1'000};
    // A busy connection holds back messages that no client waits for, for at most this long.
    std::chrono::milliseconds pace{2};
};

// Receives the result of a handshake. No refusal means that the peer is admitted.
using HandshakeResultHandler = std::function<void(const std::optional<proto::Refusal>&)>;
// A refusal that ends with this text is no fault of the connection, so it is no reason to drop TLS.
inline constexpr const char* unrecorded_start_suffix = " to note its start";

struct PeerCallbacks {
    // Checks that the sender is the member that it claims to be, for connections in both
    // directions. Its cluster, format level and alpha have been validated.
    std::function<std::optional<proto::Refusal>(const proto::Hello&)> admit{};
    // Returns true if a peer that `admit` did not refuse must wait until the handler is called.
    // Unless the handler gets a refusal, the Hello is then checked again.
    std::function<bool(const proto::Hello&, HandshakeResultHandler)> defer =
        [](const proto::Hello&, const HandshakeResultHandler&) { return false; };
    // Messages to that member can be sent from now on.
    std::function<void(paxos::MemberId, const proto::Hello&)> on_connected{};
    std::function<void(paxos::MemberId, proto::PeerMessage&&)> on_message{};
    // The admitted run has that many durable batches. This precedes the messages that rely on them.
    std::function<void(const proto::Hello&, std::uint64_t writes)> on_writes{};
    // This follows the last message of each read, and is the place to schedule a turn.
    std::function<void()> on_read{};
    // The connection broke. A second call with `refused` follows if the immediate reconnection was
    // refused, which means that the process is dead and not slow.
    std::function<void(paxos::MemberId, bool refused)> on_down{};
    // An admitted peer says that this member must stop.
    std::function<void(const proto::Farewell&)> on_farewell{};
};

}  // namespace gavel::daemon
