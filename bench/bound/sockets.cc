#include "bench/bound/sockets.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <utility>

namespace gavel::bound {
namespace {

int at_port(decltype(&::connect) call, int socket, std::uint16_t port) {
    const sockaddr_in address{.sin_family = AF_INET,
                              .sin_port = htons(port),
                              .sin_addr = {htonl(INADDR_LOOPBACK)},
                              .sin_zero = {}};
    return call(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address);  // NOLINT
}

void switch_on(int socket, int level, int option) {
    const int on = 1;
    check(::setsockopt(socket, level, option, &on, sizeof on) == 0, "setsockopt");
}

}  // namespace

void check(bool has_worked, const char* what) {
    if (has_worked) return;
    std::perror(what);
    std::_Exit(1);
}

Sockets::Sockets() : poller_(::epoll_create1(0)) { check(poller_ >= 0, "epoll_create1"); }

void Sockets::listen(std::uint16_t port, Reader reader) {
    const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
    switch_on(socket, SOL_SOCKET, SO_REUSEADDR);
    check(at_port(::bind, socket, port) == 0 && ::listen(socket, SOMAXCONN) == 0, "listen");
    add(socket, {.reader = std::move(reader), .listens = true});
}

Sockets::Id Sockets::dial(std::uint16_t port, Reader reader) {
    for (;;) {
        const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
        if (at_port(::connect, socket, port) == 0) {
            add(socket, {.reader = std::move(reader)});
            return socket;
        }
        ::close(socket);
        ::usleep(10'000);
    }
}

void Sockets::add(Id socket, Socket state) {
    switch_on(socket, IPPROTO_TCP, TCP_NODELAY);
    epoll_event wanted{.events = EPOLLIN, .data = {.fd = socket}};
    check(::epoll_ctl(poller_, EPOLL_CTL_ADD, socket, &wanted) == 0, "epoll_ctl");
    sockets_[socket] = std::move(state);
}

void Sockets::send(Id to, std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent < 0) return;  // The next read reports the failure.
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
}

void Sockets::read_some() {
    std::array<epoll_event, 256> events;  // NOLINT
    const int count = ::epoll_wait(poller_, events.data(), static_cast<int>(events.size()), -1);
    check(count >= 0 || errno == EINTR, "epoll_wait");
    if (count < 0) return;
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
        Socket& state = sockets_.at(event.data.fd);
        if (state.listens) {
            add(::accept(event.data.fd, nullptr, nullptr), {.reader = state.reader});
        } else {
            read(event.data.fd, state);
        }
    }
}

void Sockets::read(Id socket, Socket& state) {
    static std::array<char, 1U << 18U> buffer;
    const ssize_t count = ::recv(socket, buffer.data(), buffer.size(), 0);
    if (count <= 0) {
        ::close(socket);
        sockets_.erase(socket);
        if (on_closed) on_closed(socket);
        return;
    }
    state.unread.append(buffer.data(), static_cast<std::size_t>(count));
    std::string_view rest = state.unread;
    while (const std::size_t done = state.reader(socket, rest)) rest.remove_prefix(done);
    state.unread.erase(0, state.unread.size() - rest.size());
}

}  // namespace gavel::bound
