#pragma once

#include <cstdint>
#include <string>

#include "net/http_client.h"

namespace gavel::cli {

using net::HttpResponse;

// Why a call to the cluster did not do what was asked, in the server's words where it gave any
// (RFC 9457 problem+json), else in ours.
struct Failure {
    // The server is there, and its TLS does not fit ours.
    enum class Mismatch : std::uint8_t { none, no_tls, other };

    int status = 0;  // Of HTTP; 0 when no server answered.
    std::string
        code{};  // The server's slug, or "refused", "unreachable", "timed-out", "interrupted".
    std::string detail{};
    std::string request_id{};
    bool retryable = false;  // Another attempt, perhaps at another endpoint, may do better at once.
    bool may_be_done = false;      // By this attempt.
    bool was_in_doubt = false;     // Any attempt of the call may have been carried out.
    bool is_foreign = false;       // Another server refused the call, at an endpoint's address.
    bool out_of_patience = false;  // A later attempt might have succeeded, but time was up.
    std::string body{};            // The whole problem, for the members that only some codes have.
    Mismatch mismatch{};
    bool is_barred = false;     // As HttpFailure::is_inaccessible.
    bool leaves_doubt = false;  // The call was a write, and may have been done.

    // The cluster is down or has no leader, as opposed to refusing the call.
    bool is_outage() const { return retryable && mismatch == Mismatch::none && status != 409; }
    bool met_no_member() const { return is_foreign || code == "refused"; }
};

Failure failure_of(const HttpResponse& response);

// One of the distinct codes, or exit_error where none fits.
int distinct_exit_code(const Failure& failure);

// "lock-held: the lock is held by s12 (request 4f1c…)": one line, without control characters.
std::string describe(const Failure& failure);

}  // namespace gavel::cli
