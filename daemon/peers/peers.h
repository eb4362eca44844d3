#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "daemon/peers/out_queue.h"
#include "daemon/peers/peer_tls.h"
#include "paxos/types.h"
#include "proto/peer_message.h"

namespace boost::asio {
class io_context;
}

namespace gavel::daemon {

// The transport between members. Each member dials every other one and sends on the connection it
// dialled; what it receives comes in on connections that the others dialled. Two connections per
// pair, and never a question which of two is to be kept.
//
// Both sides say Hello first and check the other's. Nothing is promised about a message that was
// sent: it may be lost with its connection, or dropped for want of room. Messages of one urgency
// arrive in the order in which they were sent.
//
// Owned by the core thread: every call and every callback is on the thread that runs `io`.
class Peers {
public:
    struct Options {
        proto::Hello self{};
        // How many batches of the log are durable now: said in each Hello, and with what is sent.
        std::function<std::uint64_t()> writes = [] { return std::uint64_t{0}; };
        std::map<paxos::MemberId, Address> others{};
        // Where else a member may be; asked at each attempt.
        std::function<std::vector<Address>(paxos::MemberId)> candidates = [](paxos::MemberId) {
            return std::vector<Address>();
        };
        PeerTls tls{};
        std::function<MemberNames(paxos::MemberId)> recorded = [](paxos::MemberId) {
            return MemberNames{};
        };
        std::string initial_cluster{};  // Told to members of another cluster.
        OutQueue::Budget budget{};
        std::uint64_t seed{};  // For the jitter of reconnections.
        std::chrono::milliseconds backoff_min{10};
        std::chrono::milliseconds backoff_max{1'000};  // At an address where the handshake failed.
        // A member that cannot be reached is tried so often. After a cut has healed, messages flow
        // again within twice that time, or TCP's first timeout if that is longer.
        std::chrono::milliseconds redial{100};
        std::chrono::milliseconds handshake_timeout{2'000};
        // A connection on which bytes find no taker for so long is closed.
        std::chrono::milliseconds unacknowledged{3'000};
        // One that breaks sooner was not worth an immediate reconnection.
        std::chrono::milliseconds stable_after{1'000};
        // A busy connection holds messages that nobody awaits for at most so long.
        std::chrono::milliseconds pace{2};
    };

    using Verdict = std::function<void(const std::optional<proto::Refusal>&)>;
    // The end of a refusal that says nothing against the connection.
    static constexpr const char* refused_for_a_note = " to note its start";

    struct Callbacks {
        // Whether it is a member, and the one that it says. Cluster, format level and alpha were
        // found right. Called for both directions.
        std::function<std::optional<proto::Refusal>(const proto::Hello&)> admit{};
        // True: one that `admit` did not refuse has to wait, and the verdict follows later. Unless
        // that is a refusal, its Hello is judged anew.
        std::function<bool(const proto::Hello&, Verdict)> puts_off =
            [](const proto::Hello&, const Verdict&) { return false; };
        // From now on messages to it leave.
        std::function<void(paxos::MemberId, const proto::Hello&)> on_connected{};
        std::function<void(paxos::MemberId, proto::PeerMessage&&)> on_message{};
        // Before the messages that rest on it: it has made so much durable in the run of that
        // Hello, which `admit` let in.
        std::function<void(const proto::Hello&, std::uint64_t writes)> on_writes{};
        // After the last message of what was read at once: the place for work per turn.
        std::function<void()> on_read{};
        // The connection broke. `refused`: a second call, when the attempt to reconnect that
        // follows at once was refused: the process is dead, not slow.
        std::function<void(paxos::MemberId, bool refused)> on_down{};
        // Somebody whom `admit` let in says that this member must not go on.
        std::function<void(const proto::Farewell&)> on_farewell{};
    };

    Peers(boost::asio::io_context& io, Options options, Callbacks callbacks);
    ~Peers();
    Peers(const Peers&) = delete;
    Peers& operator=(const Peers&) = delete;

    // Gives the port that is listened on. Nothing is accepted before start().
    Result<std::uint16_t, ConfigError> listen(const std::vector<Address>& numeric);
    // Dials every other member, for as long as it takes, and accepts them.
    void start();
    // Closes everything; no callback follows.
    void stop();

    // From here on this member says that hello. All connections are made anew, so that nothing that
    // was said before arrives later; the port is listened on all the while.
    void begin_anew(proto::Hello self, std::map<paxos::MemberId, Address> others);

    // The members now. A new one is dialled, for as long as it takes; one that is missing is left
    // alone once its connection breaks, for it may have something to hand on still.
    void set_others(const std::map<paxos::MemberId, Address>& others);

    // The state has risen to that level. Connections of programs that do not know it end: such a
    // member was removed, and is told so when it dials again.
    void set_level(statemachine::FormatLevel level);
    // A member that is not connected is looked for there first.
    void redirect(paxos::MemberId member, const Address& address);

    // One attempt at a member that was removed: if it is there, it dials back and is told.
    void call_on(paxos::MemberId member, const Address& address);
    // Closes the connection that it dialled. It dials again, and `admit` judges it anew.
    void hang_up_on(paxos::MemberId member);

    // Queued until flush(). False: it was dropped, for want of a connection or of room, as a
    // copy of what is still under way, or because the member's program does not know it.
    bool send(paxos::MemberId to, const proto::PeerMessage& message, bool is_awaited = true);
    // The end of a turn: what was queued leaves, one frame per peer. A frame without an awaited
    // message keeps to the pace. Also due at each tick, for it finds out what has arrived.
    void flush();
    // All that is queued counts as awaited. For the flush before long work, which holds up timers.
    void await_all();
    // What is forwarded from here on is for the leader of that ballot.
    void on_leader(paxos::Ballot ballot);

    bool connected(paxos::MemberId member) const;
    bool has_dialled(paxos::MemberId member) const;  // And that connection is still open.
    // The numeric address at which a connected member answered.
    Address reached_at(paxos::MemberId member) const;
    // Logs the members that have long been reached, and do not reach this one.
    void complain_of_one_way_links();
    // Due a few times a second. Ends connections whose certificates count no more, and plain ones
    // that TLS may replace.
    void review_wires();
    // Those with a plain connection, in either direction.
    std::set<paxos::MemberId> plain_members() const;
    // Messages dropped for want of room in their queues.
    std::uint64_t dropped() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::daemon
