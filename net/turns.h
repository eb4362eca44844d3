#pragma once

#include <algorithm>
#include <deque>
#include <vector>

#include "base/address.h"

namespace gavel::net {

// One name may stand for several members, and one that accepts connections may be unable to serve.
// So an address that was of no use comes last the next time. Fits DialOptions::arrange.
class Turns {
public:
    void put_last(const Address& numeric) {
        std::erase(last_, numeric);
        last_.push_back(numeric);
        if (last_.size() > remembered_max) last_.pop_front();
    }

    void operator()(std::vector<Address>& numeric) const {
        for (const Address& address : last_) {
            if (std::erase(numeric, address) > 0) numeric.push_back(address);
        }
    }

private:
    static constexpr std::size_t remembered_max = 64;
    std::deque<Address> last_{};
};

}  // namespace gavel::net
