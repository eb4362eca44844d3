#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "base/result.h"
#include "statemachine/access/records.h"

// This file enforces the limits that each member applies by itself: on the rate of requests, and on
// the requests that stay open.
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

// A request that stays open takes one of the member's slots, and counts against a limit of its
// identity. The route's declaration decides which. Operators have a reserve of slots. A slot is
// returned when its last copy is destroyed.
using RequestSlot = std::shared_ptr<void>;

// Counts a stream or a poll against the identity's `streams` limit until the response ends. The
// router calls this before the handler runs.
std::optional<Problem> count_stream(Call& call);

// A handler calls this when its request is about to stay open. A caller without any rights gets no
// slot. The route must declare `stream`, `poll`, `lock_request` or `backup`.
Result<RequestSlot, Problem> take_slot(Call& call);

// Returns the error for a limit that each member enforces separately, such as "streams".
Problem identity_limit_error(std::string_view identity, std::uint64_t maximum,
                             std::string_view unit, std::string_view limit);

}  // namespace gavel::api
