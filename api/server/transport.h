#pragma once

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <sys/socket.h>
#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "api/server/wire.h"

// What a connection needs of the transport below it.
namespace gavel::api {

inline void configure(Worker::Socket& socket) {
    boost::system::error_code ignored;
    socket.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
}

inline void shut_down_sending(Wire& wire) {
    if (wire.session() != nullptr) wire.session()->say_goodbye();
    boost::system::error_code ignored;
    wire.socket().shutdown(boost::asio::socket_base::shutdown_send, ignored);
}

// The next write has to begin with what was not sent, for TLS may have made a record of it.
inline std::size_t send_if_there_is_room(Wire& wire, std::string_view text) {
    if (wire.session() != nullptr) return wire.session()->write(text).bytes;
    boost::system::error_code ignored;
    wire.socket().non_blocking(true, ignored);
    return wire.socket().write_some(boost::asio::buffer(text), ignored);
}

// Gives the bytes that the kernel took. An error shows at the next write.
inline std::size_t send_without_waiting(Worker::Socket& socket, boost::asio::const_buffer bytes) {
    const ssize_t count =
        ::send(socket.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    return count < 0 ? 0 : static_cast<std::size_t>(count);
}

inline void close_now(Worker::Socket& socket) {
    boost::system::error_code ignored;
    socket.close(ignored);
}

enum class Presence : std::uint8_t { there, may_have_gone, gone };

// Without reading anything.
inline Presence presence_of(Worker::Socket& socket) {
    pollfd asked{.fd = socket.native_handle(), .events = POLLRDHUP, .revents = 0};
    if (::poll(&asked, 1, 0) > 0) {
        return asked.revents == POLLRDHUP ? Presence::may_have_gone : Presence::gone;
    }
    // Its end may be stuck behind what the kernel has no room for.
    constexpr std::size_t much = 32U << 10U;
    boost::system::error_code ignored;
    return socket.available(ignored) < much ? Presence::there : Presence::may_have_gone;
}

// What the kernel holds for the client: megabytes, so a slow one takes long to make room for more.
inline std::size_t bytes_unacknowledged(Worker::Socket& socket) {
    int bytes = 0;
    return ::ioctl(socket.native_handle(), SIOCOUTQ, &bytes) == 0 ? static_cast<std::size_t>(bytes)
                                                                  : 0;
}

// False for a Unix socket, whose writes go straight to the client's end.
inline bool has_unsent_bytes(Worker::Socket& socket) {
    int bytes = 0;
    return ::ioctl(socket.native_handle(), SIOCOUTQNSD, &bytes) == 0 && bytes > 0;
}

// The kernel takes about so much that it cannot send yet. 0: as much as it likes.
inline void bound_unsent(Worker::Socket& socket, int bytes) {
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

}  // namespace gavel::api
