#pragma once

#include <functional>
#include <vector>

namespace gavel::core {
class Gateway;
}

namespace gavel::api {

class Mailbox;

// Catches up with the leader before a request is denied, because a lagging member may not know a
// new token or right. Requests share one linearizable read at a time, which bounds the load that
// invalid tokens cause. Each HTTP thread owns one.
class AuthRefresh {
public:
    // The argument is false if no leader confirmed the read in time. The local state must then
    // suffice.
    using Callback = std::function<void(bool is_confirmed)>;

    void refresh(core::Gateway& gateway, Mailbox& mailbox, Callback callback);

private:
    void start_read(core::Gateway& gateway, Mailbox& mailbox);

    // These wait for the next read, because the current one started before they arrived.
    std::vector<Callback> waiting_;
    bool is_reading_{};
};

}  // namespace gavel::api
