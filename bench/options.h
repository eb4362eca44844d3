#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "bench/connection.h"
#include "bench/idempotency_keys.h"

namespace gavel::bench {

struct Options {
    std::string backend{"gavel"};
    std::vector<Endpoint> endpoints{};  // Connections are spread over them in turn.
    std::vector<std::string> scenarios{};
    std::vector<std::size_t> clients{};  // Each scenario is run once with each; empty: its default.
    // Offered load in operations per second, over all clients; 0: each sends its next operation
    // when the last one is answered. What is late counts from when it was due.
    std::uint64_t rate{};
    std::size_t threads{1};
    std::chrono::milliseconds duration{5000};
    std::chrono::milliseconds warmup{1000};
    std::size_t value_size{256};
    std::uint64_t keys{100'000};
    std::uint64_t seed{1};
    bool prepare{true};  // Put every key once before put and get are measured.
    KeyMode idempotency{KeyMode::sequenced};
    bool shared_session{};  // A client of Gavel takes all its locks in one session.
    bool watched{};         // One more client watches all keys during the load.
    bool json{};
    std::chrono::milliseconds session_ttl{15'000};
    int kill_pid{};  // failover: who is killed (or stopped: a hung machine), when; 0: nobody.
    bool kill_stops{};
    std::chrono::milliseconds kill_after{1000};
    bool move_on{};  // failover: a writer tries the next endpoint after a failure.
    std::chrono::milliseconds lock_interval{10'000};  // fleet: between two locks of one client.
    std::size_t watchers{1000};
    std::size_t writers{1};
};

}  // namespace gavel::bench
