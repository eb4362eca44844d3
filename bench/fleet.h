#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "bench/exclusion_checker.h"
#include "bench/gavel_connection.h"
#include "bench/load.h"

namespace gavel::bench {

// The clients of the fleet scenario share this thread, schedule and set of results.
struct Fleet {
    explicit Fleet(const Options& given) : options(given) {}

    // Clients are spread over the members by their index.
    GavelConnection connect(std::size_t index) {
        return {io, options.endpoints, index, options.idempotency,
                [this](std::string_view code) { ++result.retries[std::string(code)]; }};
    }
    void record_failure(const Reply& reply) { result.count_error(reply.status, reply.code); }

    // Returns the key that the watchers follow.
    std::string watched_key() const { return "bench-fleet/" + run + "/config"; }

    const Options& options;
    boost::asio::io_context io{1};
    std::string run{new_run()};
    Clock::time_point begin{}, end{};
    Result result{};  // Its latency is that of uncontended acquires.

    ExclusionChecker exclusion{};
    Histogram contended_acquires{};
    Histogram releases{};
    std::uint64_t keep_alives{};
    std::uint64_t lost_locks{};
    // A retried release that finds no session cannot distinguish its own first attempt from a loss.
    std::uint64_t ambiguous_releases{};

    // This maps each version of the watched key to the time of its put.
    std::map<std::uint64_t, Clock::time_point> published_at{};
    Histogram event_delays{};
    std::uint64_t wrong_events{};  // These were skipped, repeated or out of order.
    std::uint64_t watch_resets{};
};

}  // namespace gavel::bench
