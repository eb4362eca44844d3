#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "daemon/peers/connection.h"
#include "daemon/peers/handshake.h"
#include "daemon/peers/peer_options.h"

namespace gavel::daemon {

// A connection that somebody else dialled: says who it is, then only receives.
class AcceptedPeer : public std::enable_shared_from_this<AcceptedPeer> {
public:
    struct Events {
        // It is a member; the Hello says which.
        std::function<void(AcceptedPeer&, const proto::Hello&)> on_welcome{};
        std::function<void(AcceptedPeer&)> on_in_use{};  // Before its first messages.
        std::function<void(AcceptedPeer&)> on_gone{};    // Closed, and not by close().
    };

    AcceptedPeer(boost::asio::io_context& io, const PeerOptions& options, Handshake& handshake,
                 const PeerCallbacks& callbacks, Events events);

    void start(boost::asio::ip::tcp::socket socket);
    void close();
    // Ends the connection if it comes from a program that does not know the level.
    void demand(statemachine::FormatLevel level);
    // Ends the connection if its certificate counts no more.
    void review();

    // None: it speaks plain.
    std::optional<std::chrono::steady_clock::time_point> secure_since() const {
        return secure_since_;
    }
    paxos::MemberId member() const { return member_; }
    std::uint64_t run() const { return hello_.runs.back().id; }
    const std::string& host() const { return who_; }  // Where it came from.

private:
    void on_first_bytes(bool is_tls);
    void turn_client_away();
    void on_shaken(const std::string& trouble);
    void receive();
    void on_frame(const Frame& frame);
    void on_hello(const Frame& frame);
    void on_verdict(const proto::Hello& hello, const std::optional<proto::Refusal>& refusal);
    void on_batch(const Frame& frame);
    void refuse(const std::string& reason) { refuse(proto::Refusal{reason}); }
    void refuse(const proto::Refusal& refusal);
    void gone();

    const PeerOptions& options_;
    Handshake& handshake_;
    const PeerCallbacks& callbacks_;
    Events events_;
    boost::asio::steady_timer deadline_;
    std::shared_ptr<Connection> connection_{};
    std::string who_{};
    paxos::MemberId member_{};  // None until it is welcome.
    proto::Hello hello_{};
    std::optional<std::chrono::steady_clock::time_point> secure_since_{};
    bool in_use_ = false;
};

}  // namespace gavel::daemon
