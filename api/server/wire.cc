#include "api/server/wire.h"

#include <boost/asio/ip/tcp.hpp>
#include <cstring>
#include <utility>
#include <vector>

namespace gavel::api {
namespace {

constexpr std::chrono::minutes caller_interval{1};

// With a query a probe tells more than yes or no.
bool is_probe(const Request& request) {
    return (request.method == Method::get || request.method == Method::head) &&
           (request.target == "/livez" || request.target == "/readyz");
}

}  // namespace

Wire::Wire(Worker::Socket socket, Arrival arrival, const TlsOptions& options, Metrics& metrics)
    : Stream(std::move(socket)), arrival_(arrival), options_(options), metrics_(metrics) {}

void Wire::shake_hands(std::function<void(bool)> done) {
    auto note = [this, done = std::move(done), from = address()](error_code error, std::size_t) {
        (error ? metrics_.handshakes_failed : metrics_.handshakes)
            .fetch_add(1, std::memory_order_relaxed);
        if (error) {
            const bool is_cut = error == boost::asio::error::operation_aborted;
            const std::string why = is_cut ? "the handshake timed out" : describe(error);
            if (options_.on_failed_handshake) options_.on_failed_handshake(from, why);
            abandon_session();
        }
        done(!error);
    };
    async_shake_hands(options_.keyring, tls::Session::Side::accepts, {}, std::move(note));
}

bool Wire::is_of_a_stranger() const {
    if (is_by_socket()) {
        const bool is_closed = options_.mode == TlsMode::require && options_.needs_certificate;
        return is_closed && !arrival_.is_of_an_operator;
    }
    if (session() == nullptr) return options_.mode == TlsMode::require;
    return options_.needs_certificate && session()->certificate() == nullptr;
}

Problem Wire::refusal() const {
    if (is_by_socket()) {
        return {ProblemCode::certificate_required,
                "this Unix socket accepts only root and the user that runs gaveld; other users "
                "must connect to the client port with a certificate"};
    }
    if (session() == nullptr)
        return {ProblemCode::tls_required, "this port requires TLS; use https://"};
    return {ProblemCode::certificate_required, "this port requires a client certificate"};
}

std::optional<Problem> Wire::admit(const Request& request) {
    if (options_.mode == TlsMode::off || is_probe(request)) return std::nullopt;
    if (is_of_a_stranger()) return refusal();
    // Of the socket's callers only those count whom `require` would cut off.
    const bool counts =
        !is_by_socket() || (options_.needs_certificate && !arrival_.is_of_an_operator);
    if (!told_at_ && counts) tell_of_caller();
    return std::nullopt;
}

void Wire::keep_caller_known(std::chrono::steady_clock::time_point now) {
    if (told_at_ && now - *told_at_ >= caller_interval) tell_of_caller();
}

const WireProofs& Wire::proofs() {
    const tls::Certificate* shown = session() != nullptr ? session()->certificate() : nullptr;
    if (shown == nullptr || proofs_.certificate != nullptr) return proofs_;
    const tls::Names names = shown->names();
    std::vector<std::string> listed;
    for (const auto& uri : names.uris) listed.push_back("uri:" + uri);
    for (const auto& name : names.dns) listed.push_back("dns:" + lower(name));
    if (!names.common.empty()) listed.push_back("cn:" + names.common);
    proofs_.certificate = std::make_shared<const std::vector<std::string>>(std::move(listed));
    return proofs_;
}

std::string Wire::address() {
    if (is_by_socket()) return "the Unix socket";
    error_code error;
    const auto any = socket().remote_endpoint(error);
    boost::asio::ip::tcp::endpoint from;
    if (error || any.size() > from.capacity()) return "unknown";
    std::memcpy(from.data(), any.data(), any.size());
    return from.address().to_string();
}

void Wire::tell_of_caller() {
    told_at_ = std::chrono::steady_clock::now();
    if (!options_.on_caller) return;
    if (session() == nullptr) {
        options_.on_caller({.name = address()});
    } else if (const tls::Certificate* shown = session()->certificate()) {
        options_.on_caller(
            {.authority = session()->authority()->sha256(), .name = shown->called()});
    }
}

}  // namespace gavel::api
