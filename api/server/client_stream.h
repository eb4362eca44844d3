#pragma once

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "api/access/auth_context.h"
#include "api/problem.h"
#include "api/server/worker.h"
#include "tls/stream.h"

namespace gavel::api {

// The plain or TLS stream of one client. It also enforces the listener's TLS requirements. The
// connection owns it and uses it only on its HTTP thread.
class ClientStream : public tls::Stream<Worker::Socket> {
public:
    ClientStream(Worker::Socket socket, ConnectionOrigin origin, const TlsOptions& options,
                 Metrics& metrics);

    // A port may be forwarded to the Unix socket, so web pages can reach it just as they reach
    // loopback.
    bool is_local() const { return origin_.kind != ConnectionOrigin::Kind::network; }
    bool is_unix_socket() const { return origin_.kind == ConnectionOrigin::Kind::socket; }
    bool may_speak_tls() const { return options_.mode != TlsMode::off && !is_unix_socket(); }
    void handshake(std::function<void(bool succeeded)> done);

    // Returns whether the client lacks the TLS or the certificate that this listener requires. Such
    // a client must learn nothing about the cluster.
    bool is_untrusted() const;
    Problem rejection() const;
    // Rejects the requests of an untrusted client, except for plain health probes.
    std::optional<Problem> admit(const Request& request);

    bool needs_reverification() const { return session() && session()->needs_reverification(); }
    bool is_still_trusted() { return !session() || session()->is_still_trusted(); }
    // Reports the caller again at intervals, because a watch may stay open after the first report
    // has expired.
    void refresh_caller_report(std::chrono::steady_clock::time_point now);

    // The handshake must be complete.
    const TransportCredentials& credentials();
    std::string address();

private:
    void report_caller();

    const ConnectionOrigin origin_;
    const TlsOptions& options_;
    Metrics& metrics_;
    std::optional<std::chrono::steady_clock::time_point> reported_at_{};
    // Programs that use the Consul API often run as root, which must not make them operators.
    TransportCredentials credentials_{.is_socket_operator =
                                          origin_.is_operator && !origin_.speaks_consul};
};

// These are the socket operations that a connection needs.

inline void configure(Worker::Socket& socket) {
    boost::system::error_code ignored;
    socket.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
}

inline void shut_down_sending(ClientStream& stream) {
    if (stream.session() != nullptr) stream.session()->send_close_notify();
    boost::system::error_code ignored;
    stream.socket().shutdown(boost::asio::socket_base::shutdown_send, ignored);
}

// The next write must start with the unsent bytes, because TLS may already have put them in a
// record.
inline std::size_t try_send(ClientStream& stream, std::string_view text) {
    if (stream.session() != nullptr) return stream.session()->write(text).bytes;
    boost::system::error_code ignored;
    stream.socket().non_blocking(true, ignored);
    return stream.socket().write_some(boost::asio::buffer(text), ignored);
}

// Returns the number of bytes that the kernel accepted. The next write reports any error.
inline std::size_t send_without_waiting(Worker::Socket& socket, boost::asio::const_buffer bytes) {
    const ssize_t count =
        ::send(socket.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    return count < 0 ? 0 : static_cast<std::size_t>(count);
}

inline void close_now(Worker::Socket& socket) {
    boost::system::error_code ignored;
    socket.close(ignored);
}

enum class ClientState : std::uint8_t { connected, maybe_disconnected, disconnected };

// Checks whether the client is still connected, without reading from the socket.
inline ClientState probe_client(Worker::Socket& socket) {
    pollfd request{.fd = socket.native_handle(), .events = POLLRDHUP, .revents = 0};
    if (::poll(&request, 1, 0) > 0) {
        return request.revents == POLLRDHUP ? ClientState::maybe_disconnected
                                            : ClientState::disconnected;
    }
    // The client's FIN may be stuck behind data that does not fit into the receive buffer.
    constexpr std::size_t backlog_bytes = 32U << 10U;
    boost::system::error_code ignored;
    return socket.available(ignored) < backlog_bytes ? ClientState::connected
                                                     : ClientState::maybe_disconnected;
}

// Returns the size of the kernel's send queue. It can hold megabytes, so a slow client may read for
// a long time before the next write completes.
inline std::size_t bytes_unacknowledged(Worker::Socket& socket) {
    int bytes = 0;
    return ::ioctl(socket.native_handle(), SIOCOUTQ, &bytes) == 0 ? static_cast<std::size_t>(bytes)
                                                                  : 0;
}

// This is always false for a Unix socket, whose writes go directly to the receiver.
inline bool has_unsent_bytes(Worker::Socket& socket) {
    int bytes = 0;
    return ::ioctl(socket.native_handle(), SIOCOUTQNSD, &bytes) == 0 && bytes > 0;
}

// Limits the unsent bytes that the kernel accepts. A value of 0 removes the limit.
inline void limit_unsent_bytes(Worker::Socket& socket, int bytes) {
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

}  // namespace gavel::api
