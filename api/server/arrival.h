#pragma once

#include <sys/types.h>

#include <cstdint>

namespace gavel::api {

// How a client's connection has come in.
struct Arrival {
    enum class By : std::uint8_t { network, loopback, socket };

    By by{};
    bool is_of_an_operator{};  // Only the Unix socket tells who calls.
    bool speaks_consul{};
};

// Who is an operator at the Unix socket: root and the member's own user.
class SocketUsers {
public:
    static SocketUsers of_this_process();
    // `unmapped`: what the kernel shows for a user that the member's namespace does not have.
    SocketUsers(uid_t own, uid_t unmapped) : own_(own), unmapped_(unmapped) {}

    bool is_operator(uid_t user) const;
    Arrival arrival_of(int descriptor) const;

private:
    uid_t own_;
    uid_t unmapped_;
};

}  // namespace gavel::api
