#pragma once

#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "daemon/peers/accepted_peer.h"
#include "daemon/peers/dialled_peer.h"
#include "daemon/peers/peer_options.h"
#include "net/sockets.h"
#include "paxos/types.h"
#include "proto/peer_message.h"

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
    Peers(boost::asio::io_context& io, PeerOptions options, PeerCallbacks callbacks);
    ~Peers() { stop(); }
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
    // Changes how much bulk data may be queued for each of the present members.
    void set_bulk_budget(std::size_t bytes);
    // What is forwarded from here on is for the leader of that ballot.
    void on_leader(paxos::Ballot ballot) { leading_ = ballot; }

    bool connected(paxos::MemberId member) const;
    // The member has dialled this one, and that connection is still open.
    bool has_dialled(paxos::MemberId member) const { return accepted_.contains(member); }
    // The numeric address at which a connected member answered.
    Address reached_at(paxos::MemberId member) const { return dialled_.at(member)->reached_at(); }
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
    struct Listener {
        net::Acceptor acceptor;
        boost::asio::steady_timer pause;
    };

    void accept(Listener& listener);
    void dial_others();
    void close_connections();
    void take(boost::asio::ip::tcp::socket socket);
    std::shared_ptr<DialledPeer> way_to(paxos::MemberId member, const Address& address);
    void dial(paxos::MemberId member, const Address& address);
    void on_welcome(AcceptedPeer& peer, const proto::Hello& hello);
    void on_in_use(AcceptedPeer& peer);
    void on_gone(AcceptedPeer& peer);
    void turn_to(const proto::PeerMessage& message);
    void flush_at(SendScheduler::Time due);

    boost::asio::io_context& io_;
    PeerOptions options_;
    const PeerCallbacks callbacks_;
    Handshake handshake_;
    std::list<Listener> listeners_{};
    // Refers to nothing once stop() has run: an operation that ends later finds it gone.
    std::shared_ptr<Peers*> alive_ = std::make_shared<Peers*>(this);
    std::map<paxos::MemberId, std::shared_ptr<DialledPeer>> dialled_{};
    std::set<std::shared_ptr<AcceptedPeer>> strangers_{};
    std::map<paxos::MemberId, std::shared_ptr<AcceptedPeer>> accepted_{};
    std::map<paxos::MemberId, std::shared_ptr<AcceptedPeer>> successors_{};  // Not in use yet.
    std::map<paxos::MemberId, std::size_t> calls_{};                         // On removed members.
    boost::asio::steady_timer flush_timer_{io_};
    SendScheduler::Time flush_due_ = SendScheduler::Time::max();
    paxos::Ballot leading_{};
    std::uint64_t dropped_before_ = 0;  // By connections that are closed.

    // An Accept goes to all members in a row, and is encoded once.
    std::optional<paxos::Accept> last_accept_{};
    std::optional<PayloadId> payload_{};
    std::string encoded_{};  // Empty: not yet.
};

}  // namespace gavel::daemon
