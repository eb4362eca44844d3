#include "bench/gavel_connection.h"

#include <algorithm>
#include <utility>

namespace gavel::bench {

namespace {

constexpr std::chrono::steady_clock::duration first_backoff = std::chrono::milliseconds(50);
constexpr std::chrono::steady_clock::duration longest_backoff = std::chrono::seconds(1);

bool is_unavailable(int status) {
    return status == 0 || status == 408 || status == 429 || (status >= 502 && status <= 504);
}

}  // namespace

GavelConnection::GavelConnection(boost::asio::io_context& io, const Endpoint& endpoint,
                                 KeyMode mode)
    : GavelConnection(io, {endpoint}, 0, mode, nullptr) {}

GavelConnection::GavelConnection(boost::asio::io_context& io, std::vector<Endpoint> endpoints,
                                 std::size_t first, KeyMode mode, Retried retried)
    : endpoints_(std::move(endpoints)),
      member_(first % endpoints_.size()),
      host_(host_of(endpoints_[member_])),
      retried_(std::move(retried)),
      http_(io),
      keys_(mode),
      timer_(io) {}

void GavelConnection::open(HttpConnection::Opened opened) {
    http_.open(endpoints_[member_], std::move(opened));
}

void GavelConnection::close() {
    ++timer_generation_;
    http_.close();
}

void GavelConnection::send(const HttpRequest& request, Replied replied, Patience patience) {
    request_ = request.bytes();
    key_field_size_ = 0;
    start(std::move(replied), patience);
}

void GavelConnection::write(const HttpRequest& request, Replied replied, Patience patience) {
    request_ = request.bytes();
    key_field_size_ = 0;
    add_next_key();
    start(std::move(replied), patience);
}

void GavelConnection::start(Replied replied, Patience patience) {
    replied_ = std::move(replied);
    deadline_ = Clock::now() + patience.total;
    attempt_limit_ = patience.attempt;
    backoff_ = first_backoff;
    failed_attempts_ = 0;
    attempt();
}

void GavelConnection::add_next_key() {
    const std::string key = keys_.next(Clock::now());
    if (key.empty()) return;
    const std::string field = "Idempotency-Key: " + key + "\r\n";
    request_.replace(request_.find('\n') + 1, key_field_size_, field);
    key_field_size_ = field.size();
}

void GavelConnection::attempt() {
    if (!retried_) return transmit();
    after(std::max(first_backoff, std::min(attempt_limit_, deadline_ - Clock::now())),
          [this] { on_unavailable({.code = "no-response"}); });
    if (http_.is_open()) return transmit();
    open([this](bool is_open) { is_open ? transmit() : on_unavailable({.code = "unreachable"}); });
}

void GavelConnection::transmit() {
    http_.request(request_,
                  [this](int status, std::string_view body) { on_response(status, body); });
}

void GavelConnection::on_response(int status, std::string_view body) {
    if (status == 0) return on_unavailable({.code = "connection-lost"});
    keys_.observe(http_.revision());
    Reply reply{.status = status, .body = body};
    if (reply.ok()) return finish(reply);
    reply.code = json_field(body, "code");
    if (is_unavailable(status)) return on_unavailable(reply);
    if (reply.code != "idempotency-key-expired") return finish(reply);

    const auto now = Clock::now();
    const std::chrono::milliseconds retained(json_number(body, "retained_ms"));
    if (!keys_.on_expired(http_.revision(), retained, now) || now >= deadline_) {
        reply.code = "outcome-unknown";
        return finish(reply);
    }
    if (retried_) retried_(reply.code);
    add_next_key();
    attempt();
}

void GavelConnection::on_unavailable(const Reply& reply) {
    if (!retried_) return finish(reply);
    close();
    member_ = (member_ + 1) % endpoints_.size();
    const auto left = deadline_ - Clock::now();
    if (left <= Clock::duration{}) return finish(reply);
    retried_(reply.code);
    if (++failed_attempts_ % endpoints_.size() != 0) return attempt();
    after(std::min(backoff_, left), [this] { attempt(); });
    backoff_ = std::min(2 * backoff_, longest_backoff);
}

void GavelConnection::finish(Reply reply) {
    ++timer_generation_;
    reply.was_repeated = failed_attempts_ > 0;
    std::exchange(replied_, nullptr)(reply);
}

// A timer that has already expired cannot be cancelled, so the generation decides.
void GavelConnection::after(Clock::duration delay, std::function<void()> action) {
    timer_.expires_after(delay);
    timer_.async_wait([this, generation = ++timer_generation_, action = std::move(action)](auto) {
        if (generation == timer_generation_) action();
    });
}

}  // namespace gavel::bench
