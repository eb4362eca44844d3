#include <bit>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <cstring>
#include <optional>
#include <utility>

#include "api/access/audit_line.h"
#include "api/access/gate.h"
#include "api/consul/answers.h"
#include "api/consul/wishes.h"
#include "api/router.h"
#include "api/server/door.h"
#include "api/server/output.h"
#include "api/server/request_parser.h"
#include "api/server/response_head.h"
#include "api/server/transport.h"
#include "api/server/worker.h"
#include "base/let_go.h"

namespace gavel::api {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::steady_clock;

constexpr std::size_t input_bytes_idle = 1'024;    // Of a connection that waits for a request.
constexpr std::size_t input_bytes_streaming = 15;  // That the client has gone is all to be read.
constexpr std::size_t input_bytes_body = 32'768;   // While a body comes in.
constexpr std::size_t linger_bytes_max = 4 << 20;
constexpr std::size_t progress_bytes = OutputProgress::stride_bytes;  // Of a body that comes in.
constexpr std::size_t write_bytes_max = 256 << 10;                    // In one round of the loop.

Problem no_room_for_request() {
    return {ProblemCode::overloaded,
            "as many large requests as may be are under way; nothing was done"};
}

// One client's connection: reads a request, has it answered, writes the answer, and so on; requests
// that are sent ahead wait their turn. It is also the Call of the request that it is at.
//
// On its worker's thread. Kept alive by the worker, by the operation under way, and by whoever owes
// the answer.
class StreamConnection final : public Call, public Connection {
public:
    StreamConnection(std::shared_ptr<Worker> worker, Worker::Socket socket, Arrival arrival,
                     std::shared_ptr<void> place)
        : Call(worker->services(arrival)),
          worker_(std::move(worker)),
          stream_(std::move(socket), arrival, services.options.tls, services.metrics),
          place_(std::move(place)) {
        speaks_consul = arrival.speaks_consul;
    }

    // Connection.
    void start() override {
        configure(stream_.socket());
        if (!stream_.may_speak_tls()) return serve();
        set_deadline(place_ ? services.options.idle_time : services.options.linger_time);
        stream_.async_listen_in([me = self()](bool is_tls) {
            if (me->phase_ != Phase::closed) is_tls ? me->shake_hands() : me->serve();
        });
    }

    void sweep(steady_clock::time_point now) override {
        if (is_sending()) note_progress(now);
        if (lingers_until_taken_ && bytes_unacknowledged(stream_.socket()) == 0) return close();
        if (now >= deadline_ || is_in_the_way(now)) return on_deadline();
        stream_.keep_caller_known(now);
        if (phase_ == Phase::streaming) witness_.keep_known(*this, now);
        if (stream_.is_to_be_judged_again()) judge_in_turn();
        // A wait that goes on: find out if the client has gone. Short ones need not ask.
        if (phase_ != Phase::handling) return;
        if (half_closed_) return send_ahead();
        skip_empty_lines();
        if (filled_ == 0) return read();
        // What was sent ahead stays unread, so the end behind it has to be asked for.
        const Presence client = presence_of(stream_.socket());
        if (client == Presence::gone) return close();
        if (client == Presence::may_have_gone) send_ahead();
    }

    void drain() override {
        if (phase_ == Phase::reading && parser_ == nullptr && !has_begun()) return end_idle();
        if (phase_ == Phase::handling && waiting != nullptr) {
            fail({ProblemCode::shutting_down,
                  "the wait is over here; ask another member, a place in the queue is kept"});
        }
    }

    void close() override {
        const Phase was = std::exchange(phase_, Phase::closed);
        if (was == Phase::closed) return;
        if (was == Phase::reading && stream_.session() != nullptr) stream_.session()->say_goodbye();
        close_now(stream_.socket());
        if (streaming_ != nullptr) {
            auto gone = std::move(streaming_->events.on_gone);
            streaming_->events = {};
            if (gone) worker_->post(std::move(gone));
        }
        place_.reset();
        waiting.reset();
        watching.reset();
        pass.place.reset();
        worker_->remove(this);
    }

    // Call.
    bool is_gone() const override { return phase_ == Phase::closed; }

    void respond(Response response) override {
        if (phase_ != Phase::handling) return tell_witness(response.status);
        phase_ = Phase::writing;
        waiting.reset();
        // A query gives its turn back now, and not with the next request on this connection.
        if (speaks_consul) watching.reset();
        pass.place.reset();
        note(response);
        let_go_of_body();
        closing_ = closing_ || response.close || !request.keep_alive || worker_->draining();
        std::string& head = output_.begin_head();
        append_head(head, response, common(response, response.streamed));
        head.erase(0, std::exchange(sent_ahead_, 0));
        probes_due_ = 0;
        const bool has_body = request.method != Method::head && !response.content().empty() &&
                              response.status != 304 && response.status != 204;
        if (has_body) output_.take_body(response, services.answers);
        if (may_write_at_once()) return has_sent_whole_answer() ? next_request() : write();
        worker_->in_turn(
            0, [me = self()] { me->stream_.is_still_trusted() ? me->write() : me->close(); });
    }

    void start_stream(Response head, StreamEvents events) override {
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
        append_head(*text, head, common(head, true));
        text->erase(0, sent_ahead_);
        streaming_->output.add(std::move(text));
        flush();
        let_go_of_request();
        read();
    }

    bool write_stream(std::shared_ptr<const std::string> piece) override {
        if (phase_ != Phase::streaming || streaming_->ending) return false;
        const auto& options = services.options;
        const auto most = streaming_->awaits_turn
                              ? options.change_bytes_max
                              : options.stream_bytes_max + streaming_->output.excused();
        if (streaming_->output.bytes() > most) return false;
        // One large value must not make a quick client look slow while it is on its way.
        const bool is_large = piece->size() > options.stream_bytes_max / 2;
        streaming_->output.add(std::move(piece));
        if (is_large) streaming_->output.excuse_once();
        flush();
        return true;
    }

    void end_stream() override {
        if (phase_ != Phase::streaming) return;
        streaming_->ending = true;
        flush();
    }

private:
    enum class Phase : std::uint8_t { reading, handling, writing, streaming, lingering, closed };

    struct Streaming {
        StreamEvents events{};
        StreamOutput output{};
        bool ending{};
        bool awaits_turn{};
    };

    std::shared_ptr<StreamConnection> self() {
        return std::static_pointer_cast<StreamConnection>(shared_from_this());
    }

    void set_deadline(std::chrono::milliseconds time) {
        progressed_at_ = steady_clock::now();
        deadline_ = progressed_at_ + time;
    }

    // It holds bytes that others are refused for, and does not get on.
    bool is_in_the_way(steady_clock::time_point now) const {
        if (now - progressed_at_ < services.options.pressed_time) return false;
        if (shaking_ != nullptr) return worker_->handshakes().is_crowded();
        if (phase_ == Phase::reading) return body_share_ && worker_->shared().bodies.is_spent();
        if (!is_sending() || has_own_limit() || !services.answers.is_spent()) return false;
        return streaming_ ? streaming_->output.bytes() > Budget::small_bytes
                          : output_.holds_a_share();
    }

    bool is_sending() const { return phase_ != Phase::closed && progress_.is_writing(); }

    bool has_own_limit() const {
        return streaming_ && streaming_->events.has_own_limit && !streaming_->ending;
    }

    // --- TLS ---

    void shake_hands() {
        if (place_ != nullptr) set_deadline(services.options.header_time);
        worker_->handshakes().enter([me = self()](HandshakeLine::Place place) {
            if (me->phase_ == Phase::closed) return;
            me->shaking_ = std::move(place);
            me->progressed_at_ = steady_clock::now();
            me->stream_.shake_hands([me](bool is_shaken) {
                me->shaking_.reset();
                if (me->phase_ != Phase::closed) is_shaken ? me->serve() : me->linger();
            });
        });
    }

    // A new revocation list is about all connections at once, and each check takes its time.
    void judge_in_turn() {
        if (std::exchange(awaits_judgement_, true)) return;
        worker_->in_turn(0, [me = self()] {
            me->awaits_judgement_ = false;
            if (!me->stream_.is_still_trusted()) me->close();
        });
    }

    // --- Reading ---

    void serve() {
        is_of_a_stranger = stream_.is_of_a_stranger();
        if (place_ == nullptr) return turn_away();
        // A first request is read even when the server stops: a probe is to learn just that.
        set_deadline(services.options.idle_time);
        read();
    }

    void next_request() {
        phase_ = Phase::reading;
        parser_.reset();
        continued_ = false;
        skip_empty_lines();
        if (!has_begun()) {
            if (worker_->draining()) return end_idle();
            if (filled_ == 0) give_back_room();
            set_deadline(services.options.idle_time);
            return read_after_the_others();
        }
        parse();
    }

    // Right behind an answer a read finds nothing, and costs a system call all the same. Behind the
    // other answers of this round it often finds the next request.
    void read_after_the_others() {
        if (reading_) return;
        asio::post(worker_->context(), [me = self()] {
            if (me->phase_ == Phase::reading) me->read();
        });
    }

    // An idle connection holds little.
    void give_back_room() {
        output_.give_back_room(false);
        if (!reading_ && input_.size() > input_bytes_idle) let_go_of(input_);
    }

    // Streams are many and long, and nothing more is asked on this connection.
    void let_go_of_request() {
        let_go_of(request.target);
        let_go_of(request.headers);
        parameters = {};
        output_.give_back_room(true);
        filled_ = 0;
        if (reading_) return;
        let_go_of(input_);
        input_.resize(input_bytes_streaming);
    }

    void read() {
        if (reading_) return;
        if (half_closed_) return owes_an_answer() ? void() : close();
        if (filled_ == input_.size()) input_.resize(std::max(input_bytes_idle, 2 * input_.size()));
        const auto so_far = parser_ != nullptr ? parser_->body_bytes() : lingered_;
        input_.resize(std::max(input_.size(), std::min(2 * so_far, input_bytes_body)));
        reading_ = true;
        stream_.async_read_some(
            asio::buffer(input_.data() + filled_, input_.size() - filled_),
            [me = self()](error_code error, std::size_t count) { me->on_read(error, count); });
    }

    void on_read(error_code error, std::size_t count) {
        reading_ = false;
        if (phase_ == Phase::closed) return;
        // No more is sent, but an answer may yet be read.
        if (error == asio::error::eof && phase_ == Phase::reading && parser_ != nullptr) {
            return refuse_part({ProblemCode::malformed_request, "the request ends too early"});
        }
        if (error == asio::error::eof && owes_an_answer()) return on_half_close();
        if (error) return close();
        services.metrics.bytes_in.fetch_add(count, std::memory_order_relaxed);
        if (phase_ == Phase::lingering) {
            lingered_ += count;
            return lingered_ > linger_bytes_max ? close() : read();
        }
        if (phase_ == Phase::streaming) return read();  // Nothing more is asked on this connection.
        filled_ += count;
        if (phase_ == Phase::reading) parse();
    }

    bool owes_an_answer() const {
        return phase_ == Phase::handling || phase_ == Phase::writing || phase_ == Phase::streaming;
    }

    // A client that sends no more may still read (RFC 9112, section 9.6). One that has gone looks
    // the same until it is sent something: then its system resets the connection.
    void on_half_close() {
        half_closed_ = true;
        stream_.socket().async_wait(asio::socket_base::wait_error,
                                    [me = self()](error_code) { me->close(); });
        if (phase_ == Phase::handling) {
            send_ahead();
        } else if (phase_ == Phase::streaming && !streaming_->events.idle_piece.empty()) {
            write_stream(std::make_shared<const std::string>(streaming_->events.idle_piece));
        }
    }

    // Every answer begins alike. A relay may have to be sent several bytes before it resets.
    void send_ahead() {
        constexpr std::string_view beginning = "HTTP/1.";
        if (sent_ahead_ == beginning.size() || !std::has_single_bit(++probes_due_)) return;
        sent_ahead_ += send_if_there_is_room(stream_, beginning.substr(sent_ahead_, 1));
    }

    // RFC 9112, section 2.2: some clients end a body with an empty line that does not belong to it.
    void skip_empty_lines() {
        constexpr std::string_view empty_line = "\r\n";
        std::string_view rest(input_.data(), filled_);
        while (rest.starts_with(empty_line)) rest.remove_prefix(empty_line.size());
        if (rest.size() < filled_) std::memmove(input_.data(), rest.data(), rest.size());
        filled_ = rest.size();
    }

    // A request, and not only half of an empty line.
    bool has_begun() const { return filled_ > 1 || (filled_ == 1 && input_.front() != '\r'); }

    void parse() {
        const auto& options = services.options;
        if (parser_ == nullptr) {
            skip_empty_lines();
            if (!has_begun()) return read();
            parser_ =
                std::make_unique<RequestParser>(options.header_bytes_max, options.body_bytes_max);
            set_deadline(options.header_time);
        }
        const bool in_header = !parser_->header_complete();
        const auto before = parser_->body_bytes();
        const auto taken = parser_->feed({input_.data(), filled_});
        filled_ -= taken;
        if (taken > 0 && filled_ > 0) std::memmove(input_.data(), input_.data() + taken, filled_);
        if (parser_->state() == RequestParser::State::failed)
            return refuse_part(parser_->problem());
        if (!make_room_for_body(before)) return refuse_part(no_room_for_request());
        if (parser_->state() == RequestParser::State::complete) return handle();
        // Its body would take room from the others.
        if (is_of_a_stranger && parser_->header_complete()) return refuse_part(stream_.refusal());
        if (in_header && parser_->header_complete()) set_deadline(options.body_time);
        if (parser_->wants_continue() && !std::exchange(continued_, true)) return say_continue();
        read();
    }

    // A body counts as it comes: to announce one costs a client nothing.
    bool make_room_for_body(std::size_t before) {
        const auto bytes = parser_->body_bytes();
        if (bytes / progress_bytes > before / progress_bytes)
            set_deadline(services.options.body_time);
        Budget& bodies = worker_->shared().bodies;
        body_share_.reset();
        if (!bodies.has_room_for(bytes)) return false;
        body_share_ = bodies.take(bytes);
        return true;
    }

    void say_continue() {
        static constexpr std::string_view text = "HTTP/1.1 100 Continue\r\n\r\n";
        asio::async_write(stream_, asio::buffer(text),
                          [me = self()](error_code error, std::size_t) {
                              if (me->phase_ == Phase::closed) return;
                              if (error) return me->close();
                              me->read();
                          });
    }

    // --- Handling ---

    void begin() {
        const Request before = parser_ ? std::exchange(request, parser_->take()) : Request{};
        parser_.reset();
        started_ = steady_clock::now();
        phase_ = Phase::handling;
        deadline_ = steady_clock::time_point::max();
        revision = services.gateway.applied();
        name.clear();
        parameters = {};
        waiting.reset();
        watching.reset();
        asks_to_wait = false;
        has_unnamed_events = false;
        route = routes().size();
        request_id = given_request_id(request);
        if (request_id.empty()) worker_->append_request_id(request_id);
        if (speaks_consul) consul::adopt(request);
        begin_pass(*this, stream_.proofs(), before, started_);
        is_untold_ = true;
        if (!witness_.knows_address()) witness_.set_address(stream_.address());
    }

    void handle() {
        if (!stream_.is_still_trusted()) return close();
        begin();
        if (const auto problem = stream_.admit(request)) return fail(*problem);
        if (const auto problem = refuse(request, door_rules())) {
            if (problem->code == ProblemCode::malformed_request) return fail(*problem);
            return respond(answer_to(*problem));
        }
        if (body_share_ == nullptr) return dispatch(shared_from_this());
        worker_->in_turn(request.body.size(), [me = self()] { me->handle_large_body(); });
    }

    void handle_large_body() {
        if (is_gone()) return;
        if (steady_clock::now() - started_ >= services.options.request_timeout / 2) {
            return respond(answer_to(no_room_for_request()));
        }
        look_at_book(*this);
        dispatch(shared_from_this());
        // A wait may take minutes, and its command has all that it needs.
        if (waiting != nullptr) let_go_of_body();
    }

    void let_go_of_body() {
        let_go_of(request.body);
        body_share_.reset();
    }

    DoorRules door_rules() const {
        return {stream_.is_for_this_machine(), services.options.hosts, services.options.origins};
    }

    Response answer_to(const Problem& problem) const {
        return speaks_consul ? consul::answer_to(problem) : to_response(problem, request_id);
    }

    void fail(const Problem& problem) {
        auto response = answer_to(problem);
        response.close = true;
        respond(std::move(response));
    }

    // What was sent cannot be understood, or is too much, or not all: where the next request starts
    // is not known, so the connection ends with the answer.
    void refuse_part(const Problem& problem) {
        begin();
        fail(problem);
    }

    void turn_away() {
        services.metrics.refused.fetch_add(1, std::memory_order_relaxed);
        begin();
        fail({ProblemCode::overloaded, "too many connections"});
    }

    void on_deadline() {
        if (phase_ == Phase::reading && parser_ != nullptr) {
            return refuse_part({ProblemCode::request_timeout, "the request did not come in time"});
        }
        if (phase_ == Phase::streaming && streaming_->events.on_stalled)
            std::exchange(streaming_->events.on_stalled, {})();
        close();
    }

    CommonFields common(const Response& response, bool streamed) {
        const auto& origins = services.options.origins;
        const bool hides = is_of_a_stranger || pass.is_outsider();
        return {.date = worker_->date(),
                .request_id = request_id,
                .applied = hides ? 0 : response.applied.value_or(revision),
                .leader = hides ? std::uint16_t{0} : services.gateway.leader(),
                .http_1_0 = request.http_1_0,
                .keep_alive = !closing_,
                .streamed = streamed,
                .origin = listed_origin(request, origins),
                .depends_on_origin = !origins.empty(),
                .depends_on_caller = pass.is_judged,
                .is_partial = pass.is_partial && response.status == 200};
    }

    // Also when the client has gone: what it asked for may have been done.
    void tell_witness(unsigned status) {
        if (std::exchange(is_untold_, false)) witness_.tell(*this, status);
    }

    void note(const Response& response) {
        const unsigned status = response.status;
        const auto took = steady_clock::now() - started_;
        services.metrics.count(route, status, took, asks_to_wait);
        tell_witness(status);
        const auto& log = services.options.access_log;
        if (!log) return;
        const auto* trace = request.header("traceparent");
        const std::string discreet = speaks_consul ? consul::without_token(request.target) : "";
        log({.method = to_string(request.method),
             .target = speaks_consul ? discreet : request.target,
             .status = status,
             .took = std::chrono::duration_cast<std::chrono::microseconds>(took),
             .revision = response.applied.value_or(revision),
             .request_id = request_id,
             .traceparent = trace != nullptr ? std::string_view(*trace) : std::string_view()});
    }

    // --- Writing ---

    // What has happened since a new revocation list waits until the client is judged by it.
    bool may_write_at_once() {
        return worker_->may_write_at_once() && !stream_.is_to_be_judged_again();
    }

    // A write has its time for as long as the client takes anything.
    void note_progress(steady_clock::time_point now) {
        const auto made = progress_.look(bytes_unacknowledged(stream_.socket()));
        if (made.any || has_own_limit()) deadline_ = now + services.options.write_time;
        if (made.a_stride) progressed_at_ = now;
    }

    template <class Buffers, class Done>
    void send(const Buffers& buffers, Done done) {
        set_deadline(services.options.write_time);
        progress_.begin_write();
        const auto next_part = [this](error_code error, std::size_t count) {
            progress_.on_part(count);
            return error ? 0 : write_bytes_max;
        };
        asio::async_write(stream_, buffers, next_part,
                          [me = self(), done](error_code error, std::size_t count) {
                              me->progress_.end_write(count);
                              ((*me).*done)(error, count);
                          });
    }

    // Most answers fit into the kernel at once, and need no round of the loop. Nothing is read or
    // closed within the call that answers.
    bool has_sent_whole_answer() {
        if (closing_ || filled_ > 0 || half_closed_ || stream_.session() != nullptr) return false;
        const auto [head, body] = output_.buffers();
        if (body.size() > 0) return false;
        const std::size_t count = send_without_waiting(stream_.socket(), head);
        progress_.end_write(count);
        services.metrics.bytes_out.fetch_add(count, std::memory_order_relaxed);
        output_.drop_from_head(count);
        return count == head.size();
    }

    void write() {
        const auto buffers = output_.buffers();
        // In the kernel it would take as much memory, beside the budget.
        if (buffers.back().size() > write_bytes_max)
            bound_unsent(stream_.socket(), write_bytes_max);
        send(buffers, &StreamConnection::on_written);
    }

    void on_written(error_code error, std::size_t count) {
        if (phase_ == Phase::closed) return;
        if (error) return close();
        services.metrics.bytes_out.fetch_add(count, std::memory_order_relaxed);
        output_.on_written();
        if (count > write_bytes_max) bound_unsent(stream_.socket(), 0);
        if (!closing_) return next_request();
        if (worker_->draining() && has_unsent_bytes(stream_.socket())) return linger_until_taken();
        linger();
    }

    void flush() {
        auto& out = *streaming_;
        if (out.output.is_writing() || out.awaits_turn) return;
        if (!may_write_at_once()) {
            out.awaits_turn = true;
            return worker_->in_turn(std::min(out.output.bytes(), write_bytes_max), [me = self()] {
                me->streaming_->awaits_turn = false;
                me->streaming_->output.excuse();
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
    void flush_in_turn() {
        const std::string_view piece = streaming_->output.sole_piece();
        if (piece.empty() || piece.size() > Budget::small_bytes || stream_.session() != nullptr)
            return flush();
        const std::size_t count = send_without_waiting(stream_.socket(), asio::buffer(piece));
        if (count == 0) return flush();
        streaming_->output.drop_from_sole_piece(count);
        progress_.end_write(count);
        on_flushed({}, count);
    }

    void on_flushed(error_code error, std::size_t count) {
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

    void tell_drained() {
        // Taken out while it runs, for it may end the stream or close the connection.
        auto drained = std::exchange(streaming_->events.on_drained, {});
        if (!drained) return;
        drained();
        if (phase_ == Phase::streaming) streaming_->events.on_drained = std::move(drained);
    }

    // The rest of the last answer may still be in the kernel, and the next request on its way.
    void end_idle() {
        if (!has_unsent_bytes(stream_.socket())) return close();
        linger_until_taken();
    }

    void linger_until_taken() {
        linger();
        lingers_until_taken_ = true;
        deadline_ = steady_clock::time_point::max();  // The stop has a limit of its own.
    }

    // Closing while the client still sends would reset the connection and could take the answer
    // with it; so what comes is read and dropped for a while.
    void linger() {
        if (streaming_ != nullptr) {
            auto gone = std::move(streaming_->events.on_gone);
            streaming_->events = {};
            if (gone) worker_->post(std::move(gone));
        }
        phase_ = Phase::lingering;
        set_deadline(services.options.linger_time);
        shut_down_sending(stream_);
        filled_ = 0;
        read();
    }

    std::shared_ptr<Worker> worker_;  // Before the stream, which needs its loop to the end.
    Wire stream_;
    bool reading_{};      // A read is under way; it may be ahead of its time.
    bool closing_{};      // The connection ends with the present answer.
    bool continued_{};    // 100 was sent for the present request.
    bool half_closed_{};  // The client sends no more.
    bool lingers_until_taken_{};
    bool awaits_judgement_{};
    bool is_untold_{};
    Witness witness_{};
    std::size_t sent_ahead_{};  // Bytes of the next answer that left before it was made.
    unsigned probes_due_{};     // Ever fewer of them are sent.
    Phase phase_{Phase::reading};
    std::shared_ptr<void> place_;  // Among the bounded number of connections.
    HandshakeLine::Place shaking_{};
    std::unique_ptr<RequestParser> parser_{};
    std::string input_{};  // Its first `filled_` bytes are not parsed yet.
    std::size_t filled_{};
    std::size_t lingered_{};
    Budget::Share body_share_{};
    AnswerOutput output_{};
    OutputProgress progress_{};
    steady_clock::time_point progressed_at_{};
    std::unique_ptr<Streaming> streaming_{};
    steady_clock::time_point deadline_ = steady_clock::time_point::max();
    steady_clock::time_point started_{};
};

}  // namespace

std::shared_ptr<Connection> make_connection(std::shared_ptr<Worker> worker, Worker::Socket socket,
                                            Arrival arrival, std::shared_ptr<void> place) {
    return std::make_shared<StreamConnection>(std::move(worker), std::move(socket), arrival,
                                              std::move(place));
}

}  // namespace gavel::api
