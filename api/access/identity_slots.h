#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "statemachine/access/records.h"

namespace gavel::api {

// Counts one kind of open request for each identity. Any thread may use it.
class IdentitySlots {
public:
    // Returns a slot to hold while the request is open, or null if the identity already has
    // `maximum` of them. A maximum of 0 means no limit.
    std::shared_ptr<void> take(statemachine::IdentityId identity, std::uint64_t maximum);
    std::uint64_t count_of(statemachine::IdentityId identity) const;

private:
    // The slots share ownership of this, because a late callback may hold one after the server is
    // gone.
    struct Counts {
        std::mutex mutex{};
        std::map<statemachine::IdentityId, std::uint64_t> open{};
    };

    std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
};

}  // namespace gavel::api
