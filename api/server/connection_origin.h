#pragma once

#include <sys/types.h>

#include <cstdint>

namespace gavel::api {

// Describes the listener that accepted a client's connection.
struct ConnectionOrigin {
    enum class Kind : std::uint8_t { network, loopback, socket };

    Kind kind{};
    bool is_operator{};  // Only the Unix socket identifies the calling user.
    bool speaks_consul{};
};

// Decides which users are operators on the Unix socket: root and the user that runs the member.
class SocketUsers {
public:
    static SocketUsers for_this_process();
    // The kernel reports `unmapped` for any user that does not exist in the member's user
    // namespace.
    SocketUsers(uid_t own, uid_t unmapped) : own_(own), unmapped_(unmapped) {}

    bool is_operator(uid_t user) const;
    ConnectionOrigin origin_of(int descriptor) const;

private:
    uid_t own_;
    uid_t unmapped_;
};

}  // namespace gavel::api
