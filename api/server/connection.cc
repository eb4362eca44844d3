// StreamConnection: its beginning, its deadlines and its end.

#include <utility>

#include "api/server/connection.h"

namespace gavel::api {

void StreamConnection::start() {
    configure(stream_.socket());
    if (!stream_.may_speak_tls()) return serve();
    set_deadline(place_ ? services.options.idle_time : services.options.linger_time);
    stream_.async_detect_tls([me = self()](bool is_tls) {
        if (me->phase_ != Phase::closed) is_tls ? me->shake_hands() : me->serve();
    });
}

void StreamConnection::sweep(steady_clock::time_point now) {
    if (is_sending()) note_progress(now);
    if (lingers_until_taken_ && bytes_unacknowledged(stream_.socket()) == 0) return close();
    if (now >= deadline_ || is_in_the_way(now)) return on_deadline();
    stream_.refresh_caller_report(now);
    if (phase_ == Phase::streaming) auditor_.refresh_anonymous(*this, now);
    if (stream_.needs_reverification()) judge_in_turn();
    // A wait that goes on: find out if the client has gone. Short ones need not ask.
    if (phase_ != Phase::handling) return;
    if (half_closed_) return send_ahead();
    skip_empty_lines();
    if (filled_ == 0) return read();
    // What was sent ahead stays unread, so the end behind it has to be asked for.
    const ClientState client = probe_client(stream_.socket());
    if (client == ClientState::disconnected) return close();
    if (client == ClientState::maybe_disconnected) send_ahead();
}

void StreamConnection::drain() {
    if (phase_ == Phase::reading && parser_ == nullptr && !has_begun()) return end_idle();
    // A brief wait is left to finish, because only its response names its session.
    if (phase_ == Phase::handling && waiting != nullptr && queue_for.count() == 0) {
        fail({ProblemCode::shutting_down,
              "the member is shutting down; retry on another member to keep your position in the "
              "queue"});
    }
}

void StreamConnection::close() {
    const Phase was = std::exchange(phase_, Phase::closed);
    if (was == Phase::closed) return;
    if (was == Phase::reading && stream_.session() != nullptr)
        stream_.session()->send_close_notify();
    close_now(stream_.socket());
    tell_stream_gone();
    place_.reset();
    waiting.reset();
    watching.reset();
    auth.stream_slot.reset();
    worker_->remove(this);
}

void StreamConnection::set_deadline(std::chrono::milliseconds time) {
    progressed_at_ = steady_clock::now();
    deadline_ = progressed_at_ + time;
}

// It holds bytes that others are refused for, and does not get on.
bool StreamConnection::is_in_the_way(steady_clock::time_point now) const {
    if (now - progressed_at_ < services.options.pressed_time) return false;
    if (shaking_ != nullptr) return worker_->handshakes().has_waiters();
    if (phase_ == Phase::reading) return body_share_ && worker_->shared().bodies.is_spent();
    if (!is_sending() || has_own_limit() || !services.answers.is_spent()) return false;
    return streaming_ ? streaming_->output.bytes() > Budget::small_bytes : output_.holds_budget();
}

void StreamConnection::shake_hands() {
    if (place_ != nullptr) set_deadline(services.options.header_time);
    worker_->handshakes().acquire([me = self()](PermitQueue::Permit place) {
        if (me->phase_ == Phase::closed) return;
        me->shaking_ = std::move(place);
        me->progressed_at_ = steady_clock::now();
        me->stream_.handshake([me](bool is_shaken) {
            me->shaking_.reset();
            if (me->phase_ != Phase::closed) is_shaken ? me->serve() : me->linger();
        });
    });
}

// A new revocation list is about all connections at once, and each check takes its time.
void StreamConnection::judge_in_turn() {
    if (std::exchange(awaits_judgement_, true)) return;
    worker_->in_turn(0, [me = self()] {
        me->awaits_judgement_ = false;
        if (!me->stream_.is_still_trusted()) me->close();
    });
}

void StreamConnection::on_deadline() {
    if (phase_ == Phase::reading && parser_ != nullptr) {
        return refuse_part({ProblemCode::request_timeout,
                            "the complete request was not received before the timeout"});
    }
    if (phase_ == Phase::streaming && streaming_->events.on_stalled)
        std::exchange(streaming_->events.on_stalled, {})();
    close();
}

// A write has its time for as long as the client takes anything.
void StreamConnection::note_progress(steady_clock::time_point now) {
    const auto made = progress_.sample(bytes_unacknowledged(stream_.socket()));
    if (made.any || has_own_limit()) deadline_ = now + services.options.write_time;
    if (made.full_stride) progressed_at_ = now;
}

// The rest of the last answer may still be in the kernel, and the next request on its way.
void StreamConnection::end_idle() {
    if (!has_unsent_bytes(stream_.socket())) return close();
    linger_until_taken();
}

void StreamConnection::linger_until_taken() {
    linger();
    lingers_until_taken_ = true;
    deadline_ = steady_clock::time_point::max();  // The stop has a limit of its own.
}

// Closing while the client still sends would reset the connection and could take the answer
// with it; so what comes is read and dropped for a while.
void StreamConnection::linger() {
    tell_stream_gone();
    phase_ = Phase::lingering;
    set_deadline(services.options.linger_time);
    shut_down_sending(stream_);
    filled_ = 0;
    read();
}

void StreamConnection::tell_stream_gone() {
    if (streaming_ == nullptr) return;
    auto gone = std::exchange(streaming_->events, {}).on_gone;
    if (gone) worker_->post(std::move(gone));
}

std::shared_ptr<Connection> make_connection(std::shared_ptr<Worker> worker, Worker::Socket socket,
                                            ConnectionOrigin origin, std::shared_ptr<void> place) {
    return std::make_shared<StreamConnection>(std::move(worker), std::move(socket), origin,
                                              std::move(place));
}

}  // namespace gavel::api
