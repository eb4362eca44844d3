// StreamConnection: a batch, whose parts are calls of their own.

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <format>
#include <utility>

#include "api/access/authorisation.h"
#include "api/router.h"
#include "api/server/connection.h"
#include "base/free_memory.h"
#include "base/invariant.h"

namespace gavel::api {
namespace {

// No route of these resources streams, and all of them keep large responses within the budget.
bool may_be_batched(const Request& request) {
    static constexpr std::array<std::string_view, 4> resources{"/v1/config", "/v1/locks",
                                                               "/v1/sessions", "/v1/transactions"};
    return request.method != Method::head && std::ranges::any_of(resources, [&](auto path) {
               return request.target.starts_with(path);
           });
}

}  // namespace

class StreamConnection::BatchPart final : public Call {
public:
    BatchPart(std::shared_ptr<StreamConnection> connection, std::size_t index, Request&& given)
        : Call(connection->services), connection_(std::move(connection)), index_(index) {
        const AuthContext& caller = connection_->auth;
        auth = {.credentials = caller.credentials,
                .principal = caller.principal,
                .access_state = caller.access_state,
                .received_at = caller.received_at,
                .is_enforced = caller.is_enforced};
        request = std::move(given);
        request_id = given_request_id(request);
        if (request_id.empty()) connection_->worker_->append_request_id(request_id);
        revision = connection_->revision;
        route = routes().size();
        is_in_batch = true;
    }

    bool is_gone() const override { return connection_->is_gone(); }
    std::string client_address() const override { return connection_->client_address(); }
    void respond(Response response) override {
        if (std::exchange(is_answered_, true)) return;
        auth.stream_slot.reset();
        connection_->on_part_answered(*this, index_, response);
    }
    void start_stream(Response, StreamEvents) override { invariant(false, "a part never streams"); }
    bool write_stream(std::shared_ptr<const std::string>) override { return false; }
    void end_stream() override {}
    void run_batch(std::vector<Request>) override { invariant(false, "batches do not nest"); }

private:
    std::shared_ptr<StreamConnection> connection_;
    std::size_t index_;
    bool is_answered_{};
};

void StreamConnection::run_batch(std::vector<Request> parts) {
    free_memory(request.body);  // Its share of the budget now covers the bodies of the parts.
    batch_ = std::make_unique<Batch>(Batch{.unanswered = parts.size()});
    for (std::size_t index = 0; index < parts.size(); ++index) {
        const auto part = std::make_shared<BatchPart>(self(), index, std::move(parts[index]));
        if (may_be_batched(part->request)) {
            dispatch(part);
        } else {
            part->respond(to_response({ProblemCode::malformed_request,
                                       "a batch takes requests for keys, transactions, locks and "
                                       "sessions, except HEAD"},
                                      part->request_id));
        }
    }
}

void StreamConnection::on_part_answered(const Call& part, std::size_t index,
                                        const Response& response) {
    auditor_.record(part, response.status);
    if (is_gone()) return;
    count_and_log(part, response);
    closing_ = closing_ || shows_lost_leader(response);

    // The responses that the core has delivered together leave in one write.
    auto& unsent = batch_->unsent;
    if (unsent.empty()) {
        boost::asio::post(worker_->context(), [me = self()] { me->flush_batch(); });
        unsent.emplace_back();
    }
    CommonFields fields = common(part, response, false);
    fields.part = index;
    fields.keep_alive = true;
    fields.http_1_0 = fields.depends_on_origin = false;
    fields.origin = {};
    Response& text = unsent.back();
    append_head(text.body, response, fields);
    if (response.shared_body.size() > Budget::small_bytes) {
        unsent.push_back({.shared_body = response.shared_body, .share = response.share});
        unsent.emplace_back();
    } else if (response.status != 304 && response.status != 204) {
        text.body += response.content();
    }
    text.share = services.answers.take(text.body.size());
    --batch_->unanswered;
}

void StreamConnection::flush_batch() {
    if (is_gone() || batch_ == nullptr || batch_->unsent.empty() || progress_.is_writing()) return;
    if (!stream_.is_still_trusted()) return close();
    Response piece = std::move(batch_->unsent.front());
    batch_->unsent.pop_front();
    const bool is_value = !piece.shared_body.empty();
    const bool was_chunk_open = std::exchange(batch_->is_chunk_open, is_value);
    const bool is_last = batch_->unanswered == 0 && batch_->unsent.empty();
    if (phase_ == Phase::handling) piece.add("Content-Type", "application/http");
    if (is_last) {
        batch_.reset();
        if (phase_ == Phase::handling) return respond(std::move(piece));
        let_go_of_body();
    }

    // HTTP/1.0 has no chunks, so there the end of the connection ends the response.
    const bool is_chunked = !request.http_1_0;
    if (phase_ == Phase::handling) {
        piece.add("X-Accel-Buffering", "no");
        if (is_chunked) piece.add("Transfer-Encoding", "chunked");
        piece.streamed = true;
        piece.close = !is_chunked;
        start_writing(piece);
    } else {
        output_.begin_head();
    }
    if (is_chunked) {
        const std::size_t size = piece.content().size();
        if (was_chunk_open) output_.append_to_head("\r\n");
        if (size > 0) output_.append_to_head(std::format("{:x}\r\n", size));
        if (size > 0 && !is_value) piece.body += "\r\n";
        if (is_last) piece.body += "0\r\n\r\n";
    }
    output_.take_body(piece, services.answers);
    write();
}

}  // namespace gavel::api
