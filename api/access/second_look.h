#pragma once

#include <functional>
#include <vector>

namespace gavel::core {
class Gateway;
}

namespace gavel::api {

class Mailbox;

// A member that lags may not know of a token or right that was just given. So it catches up before
// it refuses. Its requests share one confirmed read at a time, and however many wrong tokens come,
// they cost the cluster no more than that. Owned by one HTTP thread.
class SecondLook {
public:
    // False: no leader has confirmed it in time, and the member's own state has to do.
    using Then = std::function<void(bool is_confirmed)>;

    void take(core::Gateway& gateway, Mailbox& mailbox, Then then);

private:
    void begin(core::Gateway& gateway, Mailbox& mailbox);

    std::vector<Then> waiting_;  // For the next read: the one under way began too early for them.
    bool is_reading_{};
};

}  // namespace gavel::api
