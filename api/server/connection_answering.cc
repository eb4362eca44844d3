// StreamConnection: an answer in one piece.

#include <utility>

#include "api/cluster_contact.h"
#include "api/consul/messages.h"
#include "api/server/connection.h"

namespace gavel::api {

void StreamConnection::respond(Response response) {
    if (phase_ != Phase::handling) return tell_witness(response.status);
    start_writing(response);
    let_go_of_body();
    const bool has_body = request.method != Method::head && !response.content().empty() &&
                          response.status != 304 && response.status != 204;
    if (has_body) output_.take_body(response, services.answers);
    if (may_write_at_once()) return has_sent_whole_answer() ? next_request() : write();
    worker_->in_turn(0,
                     [me = self()] { me->stream_.is_still_trusted() ? me->write() : me->close(); });
}

// Leaves the head of the response in the output.
void StreamConnection::start_writing(const Response& response) {
    phase_ = Phase::writing;
    waiting.reset();
    // A query gives its turn back now, and not with the next request on this connection.
    if (speaks_consul) watching.reset();
    auth.stream_slot.reset();
    note(response);
    closing_ = closing_ || response.close || shows_lost_leader(response) || !request.keep_alive ||
               worker_->draining();
    std::string& head = output_.begin_head();
    append_head(head, response, common(*this, response, response.streamed));
    head.erase(0, std::exchange(sent_ahead_, 0));
    probes_due_ = 0;
}

// Behind a balanced address, only a new connection can reach a member that has a leader.
bool StreamConnection::shows_lost_leader(const Response& response) const {
    return response.status >= 500 && services.gateway.leader() == 0;
}

Response StreamConnection::answer_to(const Problem& problem) const {
    return speaks_consul ? consul::problem_to_response(problem) : to_response(problem, request_id);
}

void StreamConnection::fail(const Problem& problem) {
    auto response = answer_to(problem);
    response.close = true;
    respond(std::move(response));
}

CommonFields StreamConnection::common(const Call& call, const Response& response, bool streamed) {
    const auto& origins = services.options.origins;
    const bool hides = is_of_a_stranger || call.auth.is_unprivileged();
    return {.date = worker_->date(),
            .request_id = call.request_id,
            .applied = hides ? 0 : response.applied.value_or(call.revision),
            .leader = hides ? std::uint16_t{0} : services.gateway.leader(),
            .cluster = worker_->fingerprint(),
            .endpoints = hides ? nullptr : unknown_endpoints(*this),
            .http_1_0 = request.http_1_0,
            .keep_alive = !closing_,
            .streamed = streamed,
            .origin = listed_origin(request, origins),
            .depends_on_origin = !origins.empty(),
            .depends_on_caller = call.auth.is_enforced,
            .is_partial = call.auth.is_partial && response.status == 200};
}

// Also when the client has gone: what it asked for may have been done.
void StreamConnection::tell_witness(unsigned status) {
    if (std::exchange(is_untold_, false)) auditor_.record(*this, status);
}

void StreamConnection::note(const Response& response) {
    tell_witness(response.status);
    count_and_log(*this, response);
}

void StreamConnection::count_and_log(const Call& call, const Response& response) const {
    const auto took = steady_clock::now() - started_;
    services.metrics.count(call.route, response.status, took, call.asks_to_wait);
    const auto& log = services.options.access_log;
    if (!log) return;
    const Request& asked = call.request;
    const auto* trace = asked.header("traceparent");
    const std::string discreet = speaks_consul ? consul::redact_token(asked.target) : "";
    log({.method = to_string(asked.method),
         .target = speaks_consul ? discreet : asked.target,
         .status = response.status,
         .took = std::chrono::duration_cast<std::chrono::microseconds>(took),
         .revision = response.applied.value_or(call.revision),
         .request_id = call.request_id,
         .traceparent = trace != nullptr ? std::string_view(*trace) : std::string_view()});
}

// What has happened since a new revocation list waits until the client is judged by it.
bool StreamConnection::may_write_at_once() {
    return worker_->may_write_at_once() && !stream_.needs_reverification();
}

// Most answers fit into the kernel at once, and need no round of the loop. Nothing is read or
// closed within the call that answers.
bool StreamConnection::has_sent_whole_answer() {
    if (closing_ || filled_ > 0 || half_closed_ || stream_.session() != nullptr) return false;
    const auto [head, body] = output_.buffers();
    if (body.size() > 0) return false;
    const std::size_t count = send_without_waiting(stream_.socket(), head);
    progress_.end_write(count);
    services.metrics.bytes_out.fetch_add(count, std::memory_order_relaxed);
    output_.drop_from_head(count);
    return count == head.size();
}

void StreamConnection::write() {
    const auto buffers = output_.buffers();
    // In the kernel it would take as much memory, beside the budget.
    if (buffers.back().size() > write_bytes_max)
        limit_unsent_bytes(stream_.socket(), write_bytes_max);
    send(buffers, &StreamConnection::on_written);
}

void StreamConnection::on_written(error_code error, std::size_t count) {
    if (phase_ == Phase::closed) return;
    if (error) return close();
    services.metrics.bytes_out.fetch_add(count, std::memory_order_relaxed);
    output_.on_written();
    if (count > write_bytes_max) limit_unsent_bytes(stream_.socket(), 0);
    if (batch_ != nullptr) {
        deadline_ = steady_clock::time_point::max();
        return flush_batch();
    }
    if (!closing_) return next_request();
    if (worker_->draining() && has_unsent_bytes(stream_.socket())) return linger_until_taken();
    linger();
}

}  // namespace gavel::api
