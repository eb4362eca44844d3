#include "daemon/peers/connection.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "base/invariant.h"

namespace gavel::daemon {
namespace {

void set_option(int socket, int level, int name, int value) {
    // A socket whose peer is gone refuses some; the first read says so.
    static_cast<void>(setsockopt(socket, level, name, &value, sizeof(value)));
}

}  // namespace

Connection::Connection(boost::asio::ip::tcp::socket socket, std::size_t payload_max)
    : stream_(std::move(socket)), decoder_(payload_max) {
    set_option(socket_.native_handle(), IPPROTO_TCP, TCP_NODELAY, 1);
}

void Connection::listen_in(std::function<void(bool)> done) {
    stream_.async_detect_tls([self = shared_from_this(), done = std::move(done)](bool is_tls) {
        if (!self->closed_) done(is_tls);
    });
}

void Connection::shake_hands(std::shared_ptr<const tls::Keyring> keyring, tls::Session::Side side,
                             std::function<void(const std::string&)> done) {
    stream_.async_handshake(std::move(keyring), side, {},
                            [self = shared_from_this(), done = std::move(done)](
                                boost::system::error_code error, std::size_t) {
                                if (!self->closed_)
                                    done(error ? self->stream_.describe(error) : "");
                            });
}

void Connection::start(Events events, std::chrono::milliseconds unacknowledged) {
    events_ = std::move(events);
    const int socket = socket_.native_handle();
    // A peer that vanished without a word breaks the connection in time even when nothing is sent.
    const int seconds = static_cast<int>(unacknowledged.count() / 1000) + 1;
    set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, seconds);
    set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, seconds);
    set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(unacknowledged.count()));
    read();
}

void Connection::break_if_stalled(std::chrono::milliseconds patience) {
    stall_timer_.expires_after(patience / 2);
    stall_timer_.async_wait([self = shared_from_this(), patience](boost::system::error_code) {
        if (self->closed_) return;
        if (!self->is_stalled(patience)) return self->break_if_stalled(patience);
        // What the kernel still holds would be old news when it arrives.
        boost::system::error_code ignored;
        self->socket_.set_option(boost::asio::socket_base::linger(true, 0), ignored);
        self->broken("the connection is stalled");
    });
}

bool Connection::speaks_http() {
    std::array<char, 3> first{};
    ::recv(socket_.native_handle(), first.data(), first.size(), MSG_PEEK | MSG_DONTWAIT);
    return std::ranges::all_of(first, [](char c) { return c >= 'A' && c <= 'Z'; });
}

void Connection::close_with_text(std::string_view text) {
    // Unread bytes would turn the close into a reset, which may overtake the text.
    std::vector<char> dropped(64 << 10);
    ::recv(socket_.native_handle(), dropped.data(), dropped.size(), MSG_DONTWAIT);
    ::send(socket_.native_handle(), text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    close();
}

bool Connection::has_hung_up() {
    pollfd socket{.fd = socket_.native_handle(), .events = POLLRDHUP, .revents = 0};
    return ::poll(&socket, 1, 0) > 0;
}

bool Connection::is_stalled(std::chrono::milliseconds patience) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return false;
    // Probes stand for bytes that could not even leave, for want of a route.
    const bool repeats = info.tcpi_retransmits > 0 || info.tcpi_probes > 0;
    const bool is_silent = std::chrono::milliseconds(info.tcpi_last_ack_recv) >= patience;
    stalled_for_ =
        repeats && is_silent ? stalled_for_ + patience / 2 : std::chrono::milliseconds(0);
    return stalled_for_ > patience + 2 * std::chrono::microseconds(info.tcpi_rtt);
}

void Connection::read() {
    const auto room = decoder_.room();
    stream_.async_read_some(
        boost::asio::buffer(room.data(), room.size()),
        [self = shared_from_this()](boost::system::error_code error, std::size_t count) {
            if (self->closed_) return;
            if (error) return self->broken(self->stream_.describe(error));
            self->on_bytes(count);
        });
}

void Connection::on_bytes(std::size_t count) {
    decoder_.arrived(count);
    while (!closed_ && !leaving_) {
        const auto next = decoder_.next();
        if (next.has_error()) return broken(next.error().what);
        if (!next->has_value()) break;
        events_.on_frame(**next);
    }
    if (closed_ || leaving_) return;
    events_.on_read();
    if (!closed_ && !leaving_) read();
}

void Connection::write(FrameKind kind, std::vector<std::string> pieces) {
    if (closed_) return;
    take_frame(kind, std::move(pieces));
    write_from(0);
}

// It spares a round of the loop. An error shows when the rest is written.
void Connection::write_last(std::vector<std::string> pieces) {
    std::array<iovec, 4> parts{};
    if (closed_ || session() != nullptr || pieces.size() >= parts.size())
        return write(FrameKind::batch, std::move(pieces));
    take_frame(FrameKind::batch, std::move(pieces));
    msghdr frame{};
    frame.msg_iov = parts.data();
    parts[frame.msg_iovlen++] = {header_.data(), header_.size()};
    for (auto& piece : pieces_) parts[frame.msg_iovlen++] = {piece.data(), piece.size()};
    const auto sent = static_cast<std::size_t>(std::max<ssize_t>(
        0, ::sendmsg(socket_.native_handle(), &frame, MSG_DONTWAIT | MSG_NOSIGNAL)));
    bytes_written_ + sent == bytes_taken_ ? drop_frame() : write_from(sent);
}

void Connection::take_frame(FrameKind kind, std::vector<std::string> pieces) {
    invariant(!writing(), "a connection writes one frame at a time");
    header_ = encode_frame_header(kind, pieces);
    pieces_ = std::move(pieces);
    bytes_taken_ += header_.size();
    for (const auto& piece : pieces_) bytes_taken_ += piece.size();
}

void Connection::write_from(std::size_t sent) {
    std::vector<boost::asio::const_buffer> buffers;
    const auto add_unsent = [&](const std::string& part) {
        if (sent < part.size()) buffers.push_back(boost::asio::buffer(part) + sent);
        sent -= std::min(sent, part.size());
    };
    add_unsent(header_);
    std::ranges::for_each(pieces_, add_unsent);
    boost::asio::async_write(
        stream_, buffers,
        [self = shared_from_this()](boost::system::error_code error, std::size_t) {
            if (self->closed_) return;
            if (error) return self->broken(self->stream_.describe(error));
            self->written();
        });
}

std::uint64_t Connection::bytes_arrived() {
    int unacknowledged = 0;
    if (ioctl(socket_.native_handle(), SIOCOUTQ, &unacknowledged) != 0) return bytes_written_;
    return bytes_written_ - std::min(bytes_written_, static_cast<std::uint64_t>(unacknowledged));
}

void Connection::drop_frame() {
    bytes_written_ = bytes_taken_;
    header_.clear();
    pieces_.clear();
}

void Connection::written() {
    drop_frame();
    if (!leaving_) return events_.on_written();
    if (last_words_.empty()) return close();
    write(last_kind_, {std::exchange(last_words_, {})});
}

void Connection::close() {
    if (std::exchange(closed_, true)) return;
    stall_timer_.cancel();
    boost::system::error_code ignored;
    socket_.shutdown(boost::asio::ip::tcp::socket::shutdown_both, ignored);
    socket_.close(ignored);
}

void Connection::close_with(FrameKind kind, std::string last_words) {
    if (closed_ || std::exchange(leaving_, true)) return;
    last_kind_ = kind;
    last_words_ = std::move(last_words);
    if (!writing()) written();
}

void Connection::broken(const std::string& why) {
    const bool told = leaving_;
    close();
    if (!told) events_.on_broken(why);
}

}  // namespace gavel::daemon
