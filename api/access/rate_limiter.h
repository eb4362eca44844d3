#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "api/access/identity_slots.h"
#include "statemachine/access/records.h"

namespace gavel::api {

// Enforces the request and stream limits of each identity on one member, and tracks token use and
// anonymous clients. The server owns it, and all HTTP threads share it.
class RateLimiter {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::chrono::minutes use_precision{5};
    static constexpr std::chrono::minutes anonymous_retention{10};
    static constexpr std::size_t anonymous_max = 256;

    // Returns false if the identity exceeds its rate. A burst of one second's requests is allowed.
    bool try_acquire_request(statemachine::IdentityId identity, std::uint64_t rate, Time now);

    // Returns true if this use starts a new batch, which the caller must soon collect with
    // take_token_uses().
    bool record_token_use(statemachine::TokenId token, Time now);
    std::vector<statemachine::TokenId> take_token_uses();

    // Returns true if the address was added to the list.
    bool record_anonymous(const std::string& address, Time now);
    std::vector<std::string> anonymous_addresses(Time now);

    IdentitySlots streams{};
    IdentitySlots lock_requests{};
    std::atomic<std::uint64_t> anonymous_requests{};
    std::atomic<std::uint64_t> refusals{};

private:
    void expire_anonymous(Time now);

    std::mutex mutex_;
    // For each identity, this is the time at which its token bucket is full again.
    std::map<statemachine::IdentityId, Time> refilled_at_;
    Time swept_at_{};
    std::set<statemachine::TokenId> recorded_tokens_;
    Time recorded_since_{};
    std::vector<statemachine::TokenId> pending_uses_;
    std::map<std::string, Time> anonymous_;
};

}  // namespace gavel::api
