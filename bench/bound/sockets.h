#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace gavel::bound {

// Exits with the system's error message if a call has failed.
void check(bool has_worked, const char* what);

// Manages loopback sockets, with one system call for each read and each write. Member owns it.
class Sockets {
public:
    using Id = int;
    // Receives all unread bytes, and returns how many it has consumed.
    using Reader = std::function<std::size_t(Id from, std::string_view bytes)>;

    Sockets();
    void listen(std::uint16_t port, Reader reader);
    Id dial(std::uint16_t port, Reader reader);  // Retries until the connection is accepted.
    // Blocks while the other side does not read.
    static void send(Id to, std::string_view bytes);
    // Waits for input, and reads all that has arrived.
    void read_some();

    std::function<void(Id)> on_closed;

private:
    struct Socket {
        Reader reader{};
        bool listens{};
        std::string unread{};
    };
    void add(Id socket, Socket state);
    void read(Id socket, Socket& state);

    int poller_;
    std::map<Id, Socket> sockets_;
};

}  // namespace gavel::bound
