#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace gavel::bound {

// Ends the program with the system's reason.
void must(bool has_worked, const char* what);

// Sockets on loopback, with one system call for each read and each write.
class Wires {
public:
    using Id = int;
    // Gets all that is unread, and gives how much of it is done with.
    using Reader = std::function<std::size_t(Id from, std::string_view bytes)>;

    Wires();
    void listen(std::uint16_t port, Reader reader);
    Id dial(std::uint16_t port, Reader reader);  // Until somebody answers.
    // Blocks while the other side does not read.
    static void send(Id to, std::string_view bytes);
    // Waits for input, and reads all that has come.
    void read_some();

    std::function<void(Id)> on_closed;

private:
    struct Wire {
        Reader reader{};
        bool listens{};
        std::string unread{};
    };
    void add(Id socket, Wire wire);
    void read(Id socket, Wire& wire);

    int poller_;
    std::map<Id, Wire> wires_;
};

}  // namespace gavel::bound
