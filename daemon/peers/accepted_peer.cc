#include "daemon/peers/accepted_peer.h"

#include <utility>

#include "daemon/logging/log.h"
#include "proto/codec.h"
#include "proto/levels.h"

namespace gavel::daemon {

using boost::asio::ip::tcp;

AcceptedPeer::AcceptedPeer(boost::asio::io_context& io, const PeerOptions& options,
                           Handshake& handshake, const PeerCallbacks& callbacks, Events events)
    : options_(options),
      handshake_(handshake),
      callbacks_(callbacks),
      events_(std::move(events)),
      deadline_(io) {}

void AcceptedPeer::start(tcp::socket socket) {
    boost::system::error_code error;
    const auto from = socket.remote_endpoint(error);
    who_ = error ? "unknown" : from.address().to_string();

    connection_ = std::make_shared<Connection>(std::move(socket), hello_payload_max);
    const auto self = shared_from_this();
    deadline_.expires_after(options_.handshake_timeout);
    deadline_.async_wait([self](boost::system::error_code cancelled) {
        if (cancelled || !self->connection_ || self->connection_->has_said_hello) return;
        if (self->connection_->session() != nullptr && !self->secure_since_) {
            return self->on_shaken("the TLS handshake timed out");
        }
        self->refuse("the peer handshake timed out");
    });
    connection_->listen_in([self](bool is_tls) { self->on_first_bytes(is_tls); });
}

void AcceptedPeer::on_first_bytes(bool is_tls) {
    if (!connection_) return;
    if (!is_tls) return connection_->speaks_http() ? turn_client_away() : receive();
    if (!options_.tls.keyring) return on_shaken("it uses TLS, but this member has no --peer-cert");
    connection_->shake_hands(options_.tls.keyring, tls::Session::Side::accepts,
                             std::bind_front(&AcceptedPeer::on_shaken, shared_from_this()));
}

void AcceptedPeer::turn_client_away() {
    const std::string body =
        R"({"type":"urn:gavel:problem:peer-port","title":"Request sent to the peer port",)"
        R"("status":421,"code":"peer-port","retryable":false,"detail":"this is the peer port )"
        R"((--peer-listen); clients must use the --listen port, 7400 by default"})";
    connection_->close_with_text(
        "HTTP/1.1 421 Misdirected Request\r\nContent-Type: application/problem+json\r\n"
        "Connection: close\r\nContent-Length: " +
        std::to_string(body.size()) + "\r\n\r\n" + body);
    handshake_.complain(who_, log::peer_connection_rejected,
                        "it sent an HTTP request to the peer port");
    gone();
}

void AcceptedPeer::on_shaken(const std::string& trouble) {
    if (trouble.empty()) {
        secure_since_ = std::chrono::steady_clock::now();
        return receive();
    }
    handshake_.complain(who_, log::peer_tls_failed, trouble);
    connection_->close();
    gone();
}

void AcceptedPeer::receive() {
    const auto self = shared_from_this();
    connection_->start({.on_frame = [self](const Frame& frame) { self->on_frame(frame); },
                        .on_read = [self] { self->callbacks_.on_read(); },
                        .on_written = [] {},
                        .on_broken =
                            [self](const std::string& why) {
                                if (self->connection_ && !self->connection_->has_said_hello) {
                                    self->handshake_.complain(self->who_,
                                                              log::peer_handshake_missing, why);
                                }
                                self->gone();
                            }},
                       options_.unacknowledged);
}

void AcceptedPeer::on_frame(const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::hello:
            if (!connection_->has_said_hello) return on_hello(frame);
            return refuse("duplicate handshake message");
        case FrameKind::batch:
            if (member_) return on_batch(frame);
            return refuse("message batch before the handshake");
        case FrameKind::farewell:
            break;  // Believed only where this member dialled, and knows whom.
        case FrameKind::refusal:
            handshake_.complain(who_, log::rejected_by_peer, handshake_.explain(frame.payload));
            break;
    }
    connection_->close();  // Else it would go on to tell of frames.
    gone();
}

void AcceptedPeer::on_hello(const Frame& frame) {
    if (!secure_since_ && !options_.tls.allows_plain) {
        return refuse("it uses plaintext, but this member has --peer-tls require");
    }
    auto hello = proto::decode_hello(frame.payload);
    if (hello.has_error()) return refuse("malformed handshake message");
    if (handshake_.is_own(*hello)) {
        // The side that dialled knows whether that is worth a warning.
        handshake_.say_no(*connection_, {std::string(Handshake::dialled_itself)});
        return gone();
    }
    handshake_.judge(*hello, connection_,
                     std::bind_front(&AcceptedPeer::on_verdict, shared_from_this(), *hello));
}

void AcceptedPeer::on_verdict(const proto::Hello& hello,
                              const std::optional<proto::Refusal>& refusal) {
    if (refusal) {
        // The hello of a start that has ended may have waited here while a later one was met.
        const bool is_late =
            refusal->farewell == proto::Farewell::Why::set_back && connection_->has_hung_up();
        if (!is_late) return refuse(*refusal);
        connection_->close();
        return gone();
    }

    deadline_.cancel();
    member_ = {hello.member};
    hello_ = hello;
    connection_->set_payload_max(frame_payload_max);
    connection_->write(FrameKind::hello, {proto::encode(handshake_.self())});
    events_.on_welcome(*this, hello_);
}

void AcceptedPeer::on_batch(const Frame& frame) {
    const auto batch = read_batch(frame.payload);
    if (batch.has_error()) return refuse(batch.error().what);
    // Only now is it clear that it took this member's hello well, too.
    if (!std::exchange(in_use_, true)) {
        handshake_.forget_complaints(who_);
        events_.on_in_use(*this);
    }
    callbacks_.on_writes(hello_, batch->writes);
    for (const std::string_view bytes : batch->messages) {
        auto message = proto::decode_peer_message(bytes);
        if (message.has_error()) return refuse("malformed message");
        callbacks_.on_message(member_, std::move(*message));
        if (!connection_) return;  // Closed from within the callback.
    }
}

void AcceptedPeer::refuse(const proto::Refusal& refusal) {
    handshake_.complain(who_, log::peer_connection_rejected, refusal.reason);
    if (connection_) handshake_.say_no(*connection_, refusal);
    gone();
}

void AcceptedPeer::gone() {
    const auto self = shared_from_this();  // The owner lets go of this object.
    deadline_.cancel();
    if (!connection_) return;
    connection_.reset();
    events_.on_gone(*this);
}

void AcceptedPeer::demand(statemachine::FormatLevel level) {
    if (!connection_ || proto::newest_level_in(hello_.version) >= level) return;
    connection_->close();
    gone();
}

void AcceptedPeer::review() {
    if (!connection_) return;
    if (const auto doubt = handshake_.doubt_certificate(member_, *connection_)) refuse(*doubt);
}

void AcceptedPeer::close() {
    deadline_.cancel();
    if (connection_) std::exchange(connection_, nullptr)->close();
}

}  // namespace gavel::daemon
