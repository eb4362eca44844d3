#pragma once

#include <algorithm>
#include <deque>
#include <mutex>
#include <vector>

#include "base/address.h"

namespace gavel::net {

// Remembers which IP addresses to try last. One name may resolve to several members, and a member
// that accepts connections may be unable to serve, so an address that failed is tried last the next
// time. It may be used from any thread.
class AddressRotation {
public:
    void demote(const Address& ip) {
        const std::lock_guard lock(mutex_);
        std::erase(demoted_, ip);
        demoted_.push_back(ip);
        if (demoted_.size() > demoted_max) demoted_.pop_front();
    }

    void restore(const Address& ip) {
        const std::lock_guard lock(mutex_);
        std::erase(demoted_, ip);
    }

    void reorder(std::vector<Address>& ips) const {
        const std::lock_guard lock(mutex_);
        for (const Address& address : demoted_) {
            if (std::erase(ips, address) > 0) ips.push_back(address);
        }
    }

private:
    static constexpr std::size_t demoted_max = 64;
    mutable std::mutex mutex_{};
    std::deque<Address> demoted_{};
};

}  // namespace gavel::net
