#pragma once

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/http.h"
#include "bench/idempotency_keys.h"

namespace gavel::bench {

// A Reply is the result of one call. Its strings are valid only during the callback.
struct Reply {
    int status{};             // This is 0 if no member responded.
    std::string_view code{};  // This is empty on success.
    std::string_view body{};
    bool was_repeated{};  // An earlier attempt of this call may have been executed.

    bool ok() const { return status >= 200 && status < 300; }
};

// Limits how long a call is retried. The defaults are those of the client libraries.
struct Patience {
    std::chrono::milliseconds total{15'000};
    std::chrono::milliseconds attempt{5'000};
};

// Sends one call at a time to a Gavel cluster, and adds idempotency keys to writes.
// Used only on the thread of its io_context, which must not run after it is destroyed.
class GavelConnection {
public:
    using Replied = std::function<void(const Reply&)>;
    using Retried = std::function<void(std::string_view code)>;

    // Talks to one member. The owner opens the connection, and each failure ends the call.
    GavelConnection(boost::asio::io_context& io, const Endpoint& endpoint, KeyMode mode);
    // Connects on demand and retries at the members in turn, as the client libraries do.
    GavelConnection(boost::asio::io_context& io, std::vector<Endpoint> endpoints, std::size_t first,
                    KeyMode mode, Retried retried);

    void open(HttpConnection::Opened opened);
    // This also abandons the current call, whose callback is then never called.
    void close();

    void send(const HttpRequest& request, Replied replied, Patience patience = {});
    // Works like send(), but adds an idempotency key.
    void write(const HttpRequest& request, Replied replied, Patience patience = {});

    const std::string& host() const { return host_; }
    HttpConnection& http() { return http_; }

private:
    using Clock = std::chrono::steady_clock;

    void start(Replied replied, Patience patience);
    void add_next_key();
    void attempt();
    void transmit();
    void on_response(int status, std::string_view body);
    void on_unavailable(const Reply& reply);
    void finish(Reply reply);
    void after(Clock::duration delay, std::function<void()> action);

    std::vector<Endpoint> endpoints_;
    std::size_t member_{};
    std::string host_;
    Retried retried_;  // This is empty if calls are not retried.
    HttpConnection http_;
    IdempotencyKeys keys_;
    boost::asio::steady_timer timer_;
    std::uint64_t timer_generation_{};

    // These members describe the current call.
    std::string request_;
    std::size_t key_field_size_{};
    Replied replied_;
    Clock::time_point deadline_{};
    Clock::duration attempt_limit_{};
    Clock::duration backoff_{};
    std::size_t failed_attempts_{};
};

}  // namespace gavel::bench
