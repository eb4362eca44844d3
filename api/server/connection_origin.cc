#include "api/server/connection_origin.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

namespace gavel::api {
namespace {

constexpr uid_t nobody = 65534;

// The kernel reports this ID for a user or group that the member's user namespace lacks.
id_t unmapped_id(const char* file) {
    id_t id = nobody;
    std::ifstream setting(file);
    return setting >> id ? id : nobody;
}

bool has_supplementary_group(int descriptor, gid_t group) {
    socklen_t size = 0;
    // The first call only reports the size.
    ::getsockopt(descriptor, SOL_SOCKET, SO_PEERGROUPS, nullptr, &size);
    std::vector<gid_t> groups(size / sizeof(gid_t));
    return ::getsockopt(descriptor, SOL_SOCKET, SO_PEERGROUPS, groups.data(), &size) == 0 &&
           std::ranges::count(groups, group) > 0;
}

}  // namespace

SocketUsers SocketUsers::for_this_process(std::optional<gid_t> group) {
    if (group == unmapped_id("/proc/sys/kernel/overflowgid")) group.reset();
    return {::geteuid(), unmapped_id("/proc/sys/kernel/overflowuid"), group};
}

// Unrelated programs share `nobody`, and under PrivateUsers= all other users appear as it.
bool SocketUsers::is_operator(uid_t user) const {
    return user != nobody && user != unmapped_ && (user == 0 || user == own_);
}

ConnectionOrigin SocketUsers::origin_of(int descriptor) const {
    ucred caller{};
    socklen_t size = sizeof caller;
    const bool is_known = ::getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &caller, &size) == 0;
    const bool is_in_group =
        group_ && (caller.gid == *group_ || has_supplementary_group(descriptor, *group_));
    return {.kind = ConnectionOrigin::Kind::socket,
            .is_operator = is_known && (is_operator(caller.uid) || is_in_group)};
}

}  // namespace gavel::api
