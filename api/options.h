#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/access/access_options.h"
#include "api/tls_options.h"
#include "statemachine/limits.h"

namespace gavel::api {

// One answered request, for a log. The texts live only as long as the call.
struct AccessRecord {
    std::string_view method{};
    std::string_view target{};  // As sent; escape it before it is printed.
    unsigned status{};
    std::chrono::microseconds took{};
    std::uint64_t revision{};  // That the answer rests on.
    std::string_view request_id{};
    std::string_view traceparent{};  // Empty: none given.
};

// Of the listener that speaks Consul's API (docs/consul.md).
struct ConsulOptions {
    std::string datacenter = "dc1";
    std::chrono::seconds session_ttl_min{10};
    // Patroni gives one try a third of its ten seconds.
    static constexpr std::chrono::milliseconds request_timeout_max{3'000};
};

// Every bound of the HTTP side, with its default. docs/limits.md has the table.
struct ServerOptions {
    unsigned threads = 1;

    std::size_t header_bytes_max = 16 * 1024;
    std::size_t body_bytes_max = statemachine::value_bytes_max + 16 * 1024;  // And some slack.
    std::size_t connections_max = 40'000;
    std::size_t handshakes_max = 1'024;  // Under way on one HTTP thread.
    std::size_t waits_max = 16'384;      // Requests that wait for a lock or a change.
    std::size_t watches_max = 16'384;    // Event streams.
    // Operators may exceed each of those two limits by this many.
    std::size_t operator_reserve = statemachine::Limits{}.operator_reserve;
    std::size_t backups_max = 2;             // Each holds pages of the state that are long changed.
    std::size_t stream_bytes_max = 1 << 20;  // Not yet taken by a watcher, before it is cut.
    // Of all bodies of requests, and of all answers that are not taken yet (api/budget.h).
    std::size_t bodies_bytes_max = 128 << 20;
    std::size_t answers_bytes_max = 128 << 20;
    // Changes of what a snapshot has sent that wait to be sent, too: without their values, before
    // its watcher is cut, and their values when it is closed.
    std::size_t snapshot_changes_max = 16 << 20;
    // Changes on their way to one HTTP thread, before its watchers are cut. What the state keeps of
    // its history is as much: who is further behind could not resume either.
    std::size_t change_bytes_max = 16 << 20;

    std::chrono::milliseconds header_time{10'000};
    std::chrono::milliseconds body_time{30'000};  // For each 64 KiB.
    std::chrono::milliseconds idle_time{120'000};
    std::chrono::milliseconds write_time{30'000};   // In which a client takes nothing.
    std::chrono::milliseconds pressed_time{3'000};  // Instead of both, while the budget is spent.
    std::chrono::milliseconds linger_time{2'000};
    std::chrono::milliseconds bookmark_interval{15'000};
    std::chrono::milliseconds beat_interval{1'000};     // Of a pulse; it looks five times as often.
    std::chrono::milliseconds request_timeout{10'000};  // On top of a wait.
    std::chrono::milliseconds wait_max{600'000};
    std::chrono::milliseconds backup_time{600'000};   // For each piece.
    std::chrono::milliseconds lease_patience{1'000};  // For the leader to tell what it alone knows.

    std::chrono::milliseconds ttl_default{15'000};
    std::chrono::milliseconds ttl_min{1'000};
    std::chrono::milliseconds ttl_max{24LL * 3600 * 1000};
    std::chrono::milliseconds lock_delay_max{60'000};

    // The Host header may name these, an IP address or localhost. Any other name may come from a
    // web page by DNS rebinding. Plaintext and loopback connections always check this.
    std::vector<std::string> hosts{};
    bool checks_host_on_every_listener{};
    // The web sites whose pages may read answers and write, each as an Origin field has it: CORS
    // (WHATWG Fetch, section 3.2). None: it is off.
    std::vector<std::string> origins{};

    std::string cluster_name{};  // For people, such as "production".

    TlsOptions tls{};
    AccessOptions access{};
    ConsulOptions consul{};

    // Called on an HTTP thread for each answer; it must not block. Empty: no log.
    std::function<void(const AccessRecord&)> access_log{};
};

}  // namespace gavel::api
