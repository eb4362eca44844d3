#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>

#include "daemon/peers/backoff.h"
#include "daemon/peers/connection.h"
#include "daemon/peers/handshake.h"
#include "daemon/peers/peer_options.h"
#include "daemon/peers/send_scheduler.h"
#include "net/dial.h"

namespace gavel::daemon {

// The way to one other member: dials, shakes hands, sends, and begins anew when it breaks.
class DialledPeer : public std::enable_shared_from_this<DialledPeer> {
public:
    DialledPeer(boost::asio::io_context& io, const PeerOptions& options, paxos::MemberId member,
                Address address, Handshake& handshake, const PeerCallbacks& callbacks);

    void dial();
    // As its Hello says, which came from that numeric host.
    void is_at(const Address& told, const std::string& from);
    // It is there, and reached this member: no wait before the next attempt.
    void hurry();
    void close();
    // Ends the connection if it leads to a program that does not know the level.
    void demand(statemachine::FormatLevel level);
    // Ends the connection if its certificate counts no more, or if it is plain and TLS has a new
    // chance: time has passed, the files have changed, or the member has since `secure_back`
    // dialled with TLS.
    void review(std::optional<std::chrono::steady_clock::time_point> secure_back);
    // Whether it is left alone once its connection breaks.
    void set_retired(bool retired);
    void dial_once() {
        retired_ = true;
        dial();
    }
    bool gone() const { return closed_; }

    using Time = SendScheduler::Time;
    bool is_in_flight(const PayloadId& payload) const { return scheduler_.is_in_flight(payload); }
    // False: it was dropped. The payload must not be in flight.
    bool send(Urgency urgency, std::string_view message, std::optional<PayloadId> payload,
              bool is_awaited);
    void await_all() { scheduler_.await_all(); }
    void set_bulk_budget(std::size_t bytes) { scheduler_.set_bulk_budget(bytes); }
    // Gives the time until which it holds messages back; the end of time if it holds none.
    Time flush(Time now);

    bool connected() const { return up_; }
    bool speaks_plain() const { return up_ && connection_->session() == nullptr; }
    std::chrono::steady_clock::time_point up_since() const { return up_since_; }
    const Address& reached_at() const { return at_; }
    std::string who() const;
    std::uint64_t dropped() const { return scheduler_.queue().dropped(); }

private:
    // A numeric address at which the handshake failed. Another member may have it by now.
    struct Doubt {
        Backoff backoff;
        std::chrono::steady_clock::time_point until{};
    };

    void arrange(std::vector<Address>& numeric) const;
    void doubt(std::chrono::milliseconds pause_max);
    void on_dialled(net::DialResult dialled);
    void shake_hands(boost::asio::ip::tcp::socket socket);
    void on_shaken(const std::string& trouble);
    void say_hello();
    void on_frame(const Frame& frame);
    void on_hello(const Frame& frame);
    void on_verdict(const proto::Hello& hello, const std::optional<proto::Refusal>& refusal);
    void on_farewell(const Frame& frame);
    void on_broken(const std::string& why, bool was_refused = false);
    void refuse(const proto::Refusal& refusal);
    void retry();
    void await(std::chrono::milliseconds delay, void (DialledPeer::*then)());
    void give_up_attempt();
    void write_frame(Time now);

    boost::asio::io_context& io_;
    const PeerOptions& options_;
    const paxos::MemberId member_;
    Address address_;
    std::optional<Address> source_{};  // Where its Hello came from: good without a name server.
    Address at_{};                     // Of the latest connection.
    std::map<Address, Doubt> doubts_{};
    Handshake& handshake_;
    const PeerCallbacks& callbacks_;

    boost::asio::steady_timer timer_;
    std::uint64_t turn_ = 0;  // Of the timer.
    Backoff backoff_;
    SendScheduler scheduler_;
    std::shared_ptr<void> dialling_{};
    std::shared_ptr<Connection> connection_{};
    std::chrono::steady_clock::time_point up_since_{};
    bool up_ = false;
    statemachine::FormatLevel newest_level_{};  // That the program at the other end knows.
    std::optional<Address> broke_at_{};  // And nobody was told yet whether the process is dead.
    // Of the last attempt with TLS. Only where plain is allowed does a plain one follow it.
    std::chrono::steady_clock::time_point tls_tried_at_{};
    std::weak_ptr<const tls::Credentials> tls_tried_with_{};
    // A wrong clock or a stall passes by itself.
    std::chrono::steady_clock::time_point tls_due_at_{};
    std::chrono::seconds tls_pause_{5};
    static constexpr std::chrono::seconds tls_pause_max{300};
    bool is_with_tls_ = false;  // The latest attempt.
    bool falls_back_ = false;   // The next one is plain.
    bool retired_ = false;
    bool closed_ = false;
};

}  // namespace gavel::daemon
