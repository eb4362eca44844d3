#include "api/server/connection_origin.h"

#include <sys/socket.h>
#include <unistd.h>

#include <fstream>

namespace gavel::api {
namespace {

constexpr uid_t nobody = 65534;

}  // namespace

SocketUsers SocketUsers::for_this_process() {
    uid_t unmapped = nobody;
    std::ifstream setting("/proc/sys/kernel/overflowuid");
    return {::geteuid(), setting >> unmapped ? unmapped : nobody};
}

// Unrelated programs share `nobody`, and under PrivateUsers= all other users appear as it.
bool SocketUsers::is_operator(uid_t user) const {
    return user != nobody && user != unmapped_ && (user == 0 || user == own_);
}

ConnectionOrigin SocketUsers::origin_of(int descriptor) const {
    ucred caller{};
    socklen_t size = sizeof caller;
    const bool is_known = ::getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &caller, &size) == 0;
    return {.kind = ConnectionOrigin::Kind::socket,
            .is_operator = is_known && is_operator(caller.uid)};
}

}  // namespace gavel::api
