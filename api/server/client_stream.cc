#include "api/server/client_stream.h"

#include <boost/asio/ip/tcp.hpp>
#include <cstring>
#include <utility>
#include <vector>

namespace gavel::api {
namespace {

constexpr std::chrono::minutes caller_report_interval{1};

// The target must match exactly, because a probe with a query reveals details.
bool is_probe(const Request& request) {
    return (request.method == Method::get || request.method == Method::head) &&
           (request.target == "/livez" || request.target == "/readyz");
}

}  // namespace

ClientStream::ClientStream(Worker::Socket socket, ConnectionOrigin origin,
                           const TlsOptions& options, Metrics& metrics)
    : Stream(std::move(socket)), origin_(origin), options_(options), metrics_(metrics) {}

void ClientStream::handshake(std::function<void(bool)> done) {
    auto on_handshake = [this, done = std::move(done), from = address()](error_code error,
                                                                         std::size_t) {
        (error ? metrics_.handshakes_failed : metrics_.handshakes)
            .fetch_add(1, std::memory_order_relaxed);
        if (error) {
            const bool timed_out = error == boost::asio::error::operation_aborted;
            const std::string reason = timed_out ? "the handshake timed out" : describe(error);
            if (options_.on_failed_handshake) options_.on_failed_handshake(from, reason);
            abandon_session();
        }
        done(!error);
    };
    async_handshake(options_.keyring, tls::Session::Side::accepts, {}, std::move(on_handshake));
}

bool ClientStream::is_untrusted() const {
    if (is_unix_socket()) {
        const bool is_restricted = options_.mode == TlsMode::require && options_.needs_certificate;
        return is_restricted && !origin_.is_operator;
    }
    if (session() == nullptr) return options_.mode == TlsMode::require;
    return options_.needs_certificate && session()->certificate() == nullptr;
}

Problem ClientStream::rejection() const {
    if (is_unix_socket()) {
        return {ProblemCode::certificate_required,
                "this Unix socket accepts only root, the user that runs gaveld and --socket-group; "
                "other users "
                "must connect to the client port with a certificate"};
    }
    if (session() == nullptr)
        return {ProblemCode::tls_required, "this port requires TLS; use https://"};
    return {ProblemCode::certificate_required, "this port requires a client certificate"};
}

std::optional<Problem> ClientStream::admit(const Request& request) {
    if (options_.mode == TlsMode::off || is_probe(request)) return std::nullopt;
    if (is_untrusted()) return rejection();
    // On the Unix socket, only the callers that TlsMode::require would reject are reported.
    const bool is_reported =
        !is_unix_socket() || (options_.needs_certificate && !origin_.is_operator);
    if (!reported_at_ && is_reported) report_caller();
    return std::nullopt;
}

void ClientStream::refresh_caller_report(std::chrono::steady_clock::time_point now) {
    if (reported_at_ && now - *reported_at_ >= caller_report_interval) report_caller();
}

const TransportCredentials& ClientStream::credentials() {
    const tls::Certificate* certificate = session() != nullptr ? session()->certificate() : nullptr;
    if (certificate == nullptr || credentials_.certificate != nullptr) return credentials_;
    const tls::Names names = certificate->names();
    std::vector<std::string> listed;
    listed.reserve(names.uris.size() + names.dns.size() + 1);
    for (const auto& uri : names.uris) listed.push_back("uri:" + uri);
    for (const auto& name : names.dns) listed.push_back("dns:" + lower(name));
    if (!names.common.empty()) listed.push_back("cn:" + names.common);
    credentials_.certificate = std::make_shared<const std::vector<std::string>>(std::move(listed));
    return credentials_;
}

std::string ClientStream::address() {
    if (is_unix_socket()) return "the Unix socket";
    error_code error;
    const auto any = socket().remote_endpoint(error);
    boost::asio::ip::tcp::endpoint from;
    if (error || any.size() > from.capacity()) return "unknown";
    std::memcpy(from.data(), any.data(), any.size());
    return from.address().to_string();
}

void ClientStream::report_caller() {
    reported_at_ = std::chrono::steady_clock::now();
    if (!options_.on_caller) return;
    if (session() == nullptr) {
        options_.on_caller({.name = address()});
    } else if (const tls::Certificate* certificate = session()->certificate()) {
        options_.on_caller(
            {.authority = session()->authority()->sha256(), .name = certificate->display_name()});
    }
}

}  // namespace gavel::api
