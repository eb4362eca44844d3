#include "tests/support/slow_line.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <deque>
#include <list>
#include <stdexcept>
#include <string>
#include <utility>

namespace gavel::test {

namespace {

using LineClock = std::chrono::steady_clock;

// A socket after bind() or connect() with that port; -1 when that failed.
int loopback_socket(int port, int (*attach)(int, const sockaddr*, socklen_t)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (attach(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return socket;
    ::close(socket);
    return -1;
}

class Relay {
public:
    Relay(int near, int far) : sockets_{near, far} {}
    ~Relay() {
        for (const int socket : sockets_) ::close(socket);
    }
    Relay(const Relay&) = delete;
    Relay& operator=(const Relay&) = delete;

    // False: the connection has ended.
    bool pump(std::chrono::milliseconds delay) {
        return take(0) && take(1) && give(0, delay) && give(1, delay);
    }

private:
    bool take(std::size_t side) {
        for (std::array<char, 65'536> piece{};;) {
            const auto got = ::recv(sockets_[side], piece.data(), piece.size(), MSG_DONTWAIT);
            if (got <= 0) return got < 0 && errno == EAGAIN;
            towards_[1 - side].emplace_back(LineClock::now(),
                                            std::string(piece.data(), piece.data() + got));
        }
    }
    bool give(std::size_t side, std::chrono::milliseconds delay) {
        auto& queue = towards_[side];
        while (!queue.empty() && queue.front().first + delay <= LineClock::now()) {
            std::string& bytes = queue.front().second;
            const auto sent =
                ::send(sockets_[side], bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
            if (sent < 0) return errno == EAGAIN;
            if (bytes.erase(0, static_cast<std::size_t>(sent)).empty()) queue.pop_front();
        }
        return true;
    }

    std::array<int, 2> sockets_;
    std::array<std::deque<std::pair<LineClock::time_point, std::string>>, 2> towards_{};
};

}  // namespace

SlowLine::SlowLine(int from_port, int to_port) {
    const int listener = loopback_socket(from_port, ::bind);
    if (::listen(listener, SOMAXCONN) != 0) throw std::runtime_error("the line cannot listen");
    thread_ = std::jthread([this, listener, to_port](const std::stop_token& stop) {
        std::list<Relay> relays;
        while (!stop.stop_requested()) {
            pollfd calling{.fd = listener, .events = POLLIN, .revents = 0};
            if (::poll(&calling, 1, 1) > 0) {
                relays.emplace_back(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC),
                                    loopback_socket(to_port, ::connect));
            }
            relays.remove_if([this](Relay& relay) { return !relay.pump(delay_); });
        }
        ::close(listener);
    });
}

}  // namespace gavel::test
