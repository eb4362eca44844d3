#pragma once

#include <algorithm>
#include <deque>
#include <mutex>
#include <vector>

#include "base/address.h"

namespace gavel::net {

// One name may stand for several members, and one that accepts connections may be unable to serve.
// So an address that was of no use comes last the next time. From any thread.
class Turns {
public:
    void put_last(const Address& numeric) {
        const std::lock_guard lock(mutex_);
        std::erase(last_, numeric);
        last_.push_back(numeric);
        if (last_.size() > remembered_max) last_.pop_front();
    }

    void put_back(const Address& numeric) {
        const std::lock_guard lock(mutex_);
        std::erase(last_, numeric);
    }

    void arrange(std::vector<Address>& numeric) const {
        const std::lock_guard lock(mutex_);
        for (const Address& address : last_) {
            if (std::erase(numeric, address) > 0) numeric.push_back(address);
        }
    }

private:
    static constexpr std::size_t remembered_max = 64;
    mutable std::mutex mutex_{};
    std::deque<Address> last_{};
};

}  // namespace gavel::net
