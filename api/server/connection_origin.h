#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

namespace gavel::api {

// Describes the listener that accepted a client's connection.
struct ConnectionOrigin {
    enum class Kind : std::uint8_t { network, loopback, socket };

    Kind kind{};
    bool is_operator{};  // Only the Unix socket identifies the calling user.
    bool speaks_consul{};
};

// Decides which users are operators on the Unix socket: root, the user that runs the member, and
// the users of one group.
class SocketUsers {
public:
    static SocketUsers for_this_process(std::optional<gid_t> group);
    // The kernel reports `unmapped` for any user that does not exist in the member's user
    // namespace.
    SocketUsers(uid_t own, uid_t unmapped, std::optional<gid_t> group = {})
        : own_(own), unmapped_(unmapped), group_(group) {}

    bool is_operator(uid_t user) const;
    ConnectionOrigin origin_of(int descriptor) const;

private:
    uid_t own_;
    uid_t unmapped_;
    std::optional<gid_t> group_;
};

}  // namespace gavel::api
