#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "statemachine/access/records.h"

namespace gavel::api {

// What one member counts of its callers. Shared by the HTTP threads; time comes in.
class Ledger {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::chrono::minutes use_precision{5};
    static constexpr std::chrono::minutes anonymous_memory{10};
    static constexpr std::size_t anonymous_max = 256;

    // A second's worth of requests may come at once.
    bool takes_request(const statemachine::Identity& identity, Time now);
    // Null: the identity has as many streams here as it may.
    std::shared_ptr<void> take_stream(const statemachine::Identity& identity);

    // True: it is the first of a new batch, which the caller is to fetch soon by take_uses().
    bool note_use(statemachine::TokenId token, Time now);
    std::vector<statemachine::TokenId> take_uses();

    // True: that address was not remembered, and is now.
    bool note_anonymous(const std::string& address, Time now);
    std::vector<std::string> anonymous_addresses(Time now);

    std::atomic<std::uint64_t> anonymous_requests{};
    std::atomic<std::uint64_t> refusals{};

private:
    // Held by its places, for one may outlive the server in a late callback.
    struct Streams {
        std::mutex mutex{};
        std::map<statemachine::IdentityId, std::uint64_t> open{};
    };
    void forget_anonymous(Time now);

    std::mutex mutex_;
    // When the identity's requests so far will have been paid for.
    std::map<statemachine::IdentityId, Time> paid_until_;
    Time swept_at_{};
    std::shared_ptr<Streams> streams_ = std::make_shared<Streams>();
    std::set<statemachine::TokenId> noted_;
    Time noted_since_{};
    std::vector<statemachine::TokenId> uses_;
    std::map<std::string, Time> anonymous_;
};

}  // namespace gavel::api
