#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "api/access/auth_context.h"
#include "api/problem.h"
#include "api/server/worker.h"
#include "tls/stream.h"

namespace gavel::api {

// The plain or TLS stream of one client. It also enforces the listener's TLS requirements. The
// connection owns it and uses it only on its HTTP thread.
class ClientStream : public tls::Stream<Worker::Socket> {
public:
    ClientStream(Worker::Socket socket, ConnectionOrigin origin, const TlsOptions& options,
                 Metrics& metrics);

    // A port may be forwarded to the Unix socket, so web pages can reach it just as they reach
    // loopback.
    bool is_local() const { return origin_.kind != ConnectionOrigin::Kind::network; }
    bool is_unix_socket() const { return origin_.kind == ConnectionOrigin::Kind::socket; }
    bool may_speak_tls() const { return options_.mode != TlsMode::off && !is_unix_socket(); }
    void handshake(std::function<void(bool succeeded)> done);

    // Returns whether the client lacks the TLS or the certificate that this listener requires. Such
    // a client must learn nothing about the cluster.
    bool is_untrusted() const;
    Problem rejection() const;
    // Rejects the requests of an untrusted client, except for plain health probes.
    std::optional<Problem> admit(const Request& request);

    bool needs_reverification() const { return session() && session()->needs_reverification(); }
    bool is_still_trusted() { return !session() || session()->is_still_trusted(); }
    // Reports the caller again at intervals, because a watch may stay open after the first report
    // has expired.
    void refresh_caller_report(std::chrono::steady_clock::time_point now);

    // The handshake must be complete.
    const TransportCredentials& credentials();
    std::string address();

private:
    void report_caller();

    const ConnectionOrigin origin_;
    const TlsOptions& options_;
    Metrics& metrics_;
    std::optional<std::chrono::steady_clock::time_point> reported_at_{};
    // Programs that use the Consul API often run as root, which must not make them operators.
    TransportCredentials credentials_{.is_socket_operator =
                                          origin_.is_operator && !origin_.speaks_consul};
};

}  // namespace gavel::api
