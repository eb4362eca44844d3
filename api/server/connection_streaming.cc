// StreamConnection: an answer that goes on, such as events or a backup.

#include <boost/asio/buffer.hpp>
#include <utility>

#include "api/server/connection.h"
#include "base/free_memory.h"

namespace gavel::api {
namespace {

constexpr std::size_t input_bytes_streaming = 15;  // That the client has gone is all to be read.

}  // namespace

void StreamConnection::start_stream(Response head, StreamEvents events) {
    if (phase_ != Phase::handling) {
        if (events.on_gone) worker_->post(std::move(events.on_gone));
        return;
    }
    phase_ = Phase::streaming;
    deadline_ = steady_clock::time_point::max();
    note(head);
    closing_ = true;
    streaming_ = std::make_unique<Streaming>();
    streaming_->events = std::move(events);
    auto text = std::make_shared<std::string>();
    append_head(*text, head, common(*this, head, true));
    text->erase(0, sent_ahead_);
    streaming_->output.add(std::move(text));
    flush();
    let_go_of_request();
    read();
}

bool StreamConnection::write_stream(std::shared_ptr<const std::string> piece) {
    if (phase_ != Phase::streaming || streaming_->ending) return false;
    const auto& options = services.options;
    const auto most = streaming_->awaits_turn
                          ? options.change_bytes_max
                          : options.stream_bytes_max + streaming_->output.exempt_bytes();
    if (streaming_->output.bytes() > most) return false;
    // One large value must not make a quick client look slow while it is on its way.
    const bool is_large = piece->size() > options.stream_bytes_max / 2;
    streaming_->output.add(std::move(piece));
    if (is_large) streaming_->output.exempt_once();
    flush();
    return true;
}

void StreamConnection::end_stream() {
    if (phase_ != Phase::streaming) return;
    streaming_->ending = true;
    flush();
}

bool StreamConnection::has_own_limit() const {
    return streaming_ && streaming_->events.has_own_limit && !streaming_->ending;
}

// Streams are many and long, and nothing more is asked on this connection.
void StreamConnection::let_go_of_request() {
    free_memory(request.target);
    free_memory(request.headers);
    let_go_of_body();
    parameters = {};
    output_.shrink(true);
    filled_ = 0;
    if (reading_) return;
    free_memory(input_);
    input_.resize(input_bytes_streaming);
}

void StreamConnection::flush() {
    auto& out = *streaming_;
    if (out.output.is_writing() || out.awaits_turn) return;
    if (!may_write_at_once()) {
        out.awaits_turn = true;
        return worker_->in_turn(std::min(out.output.bytes(), write_bytes_max), [me = self()] {
            me->streaming_->awaits_turn = false;
            me->streaming_->output.exempt();
            if (!me->stream_.is_still_trusted()) me->close();
            if (me->phase_ == Phase::streaming) me->flush_in_turn();
        });
    }
    if (!out.output.has_more()) {
        if (out.ending) linger();
        return;
    }
    send(out.output.begin_write(), &StreamConnection::on_flushed);
}

// Most watchers of a crowd get one small event, which needs no round of the loop.
void StreamConnection::flush_in_turn() {
    const std::string_view piece = streaming_->output.sole_piece();
    if (piece.empty() || piece.size() > Budget::small_bytes || stream_.session() != nullptr)
        return flush();
    const std::size_t count = send_without_waiting(stream_.socket(), boost::asio::buffer(piece));
    if (count == 0) return flush();
    streaming_->output.drop_from_sole_piece(count);
    progress_.end_write(count);
    on_flushed({}, count);
}

void StreamConnection::on_flushed(error_code error, std::size_t count) {
    if (phase_ == Phase::closed) return;
    if (error) return close();
    services.metrics.bytes_out.fetch_add(count, std::memory_order_relaxed);
    streaming_->output.on_written(count);
    deadline_ = steady_clock::time_point::max();
    if (streaming_->output.has_more() || streaming_->ending) return flush();
    if (count <= Budget::small_bytes) return tell_drained();
    // It may be catching up, and the next piece is as much work.
    worker_->in_turn(count, [me = self(), sent = progress_.written()] {
        if (me->phase_ == Phase::streaming && me->progress_.written() == sent &&
            me->streaming_->output.bytes() == 0)
            me->tell_drained();
    });
}

void StreamConnection::tell_drained() {
    // Taken out while it runs, for it may end the stream or close the connection.
    auto drained = std::exchange(streaming_->events.on_drained, {});
    if (!drained) return;
    drained();
    if (phase_ == Phase::streaming) streaming_->events.on_drained = std::move(drained);
}

}  // namespace gavel::api
