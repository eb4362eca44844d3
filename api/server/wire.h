#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "api/access/pass.h"
#include "api/problem.h"
#include "api/server/worker.h"
#include "tls/stream.h"

namespace gavel::api {

// The plain or TLS stream of one client, and what that client may ask over it. Owned by its
// connection; on the worker's thread.
class Wire : public tls::Stream<Worker::Socket> {
public:
    Wire(Worker::Socket socket, Arrival arrival, const TlsOptions& options, Metrics& metrics);

    // A port may be forwarded to the socket, so web pages can reach it as they reach loopback.
    bool is_for_this_machine() const { return arrival_.by != Arrival::By::network; }
    bool may_speak_tls() const { return options_.mode != TlsMode::off && !is_by_socket(); }
    void shake_hands(std::function<void(bool is_shaken)> done);

    // It lacks the TLS or the certificate that this port demands, so it is told nothing of the
    // cluster.
    bool is_of_a_stranger() const;
    Problem refusal() const;
    // A probe's yes or no is for strangers, too.
    std::optional<Problem> admit(const Request& request);

    bool is_to_be_judged_again() const { return session() && session()->is_to_be_judged_again(); }
    bool is_still_trusted() { return !session() || session()->is_still_trusted(); }
    // A watch may outlast all memory of its request.
    void keep_caller_known(std::chrono::steady_clock::time_point now);

    // Once the handshake is done.
    const WireProofs& proofs();
    std::string address();

private:
    bool is_by_socket() const { return arrival_.by == Arrival::By::socket; }
    void tell_of_caller();

    const Arrival arrival_;
    const TlsOptions& options_;
    Metrics& metrics_;
    std::optional<std::chrono::steady_clock::time_point> told_at_{};
    WireProofs proofs_{.is_operator_at_socket = arrival_.is_of_an_operator};
};

}  // namespace gavel::api
