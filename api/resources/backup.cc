#include <ctime>
#include <utility>

#include "api/access/authorisation.h"
#include "api/access/limits.h"
#include "api/metrics.h"
#include "api/resources/resources.h"
#include "base/hex.h"

namespace gavel::api {
namespace {

Response head() {
    Response response;
    response.add("Content-Type", "application/vnd.gavel.backup").add("Cache-Control", "no-store");
    response.add("X-Accel-Buffering", "no");  // nginx would keep a copy of the state on its disk.
    response.streamed = true;
    return response;
}

// Only a complete backup gets the final chunk, so every HTTP client notices a cut download.
std::shared_ptr<const std::string> as_http_chunk(const core::Backup::Piece& piece) {
    std::string chunk;
    if (!piece.bytes->empty()) chunk = hex(piece.bytes->size(), 8) + "\r\n" + *piece.bytes + "\r\n";
    if (piece.last) chunk += "0\r\n\r\n";
    return std::make_shared<const std::string>(std::move(chunk));
}

// One copy on its way to a client: the next piece is read when the last one has left, so a slow
// client holds no more than one.
class Copy : public std::enable_shared_from_this<Copy> {
public:
    Copy(CallPtr call, std::shared_ptr<core::Backup> backup, std::shared_ptr<void> place)
        : call_(std::move(call)), backup_(std::move(backup)), place_(std::move(place)) {}

    // The head waits for the first piece: after it, a failure can have no explanation.
    void start() { read(); }

private:
    void begin_stream() {
        Response response = head();
        response.add("Transfer-Encoding", "chunked");
        response.applied = backup_->applied();
        auto me = shared_from_this();
        call_->start_stream(std::move(response), {.on_gone = [me] { me->end(); },
                                                  .on_drained = [me] { me->read(); },
                                                  .has_own_limit = true});
    }

    void read() {
        if (backup_ == nullptr || std::exchange(reading_, true)) return;
        if (was_last_) return end();
        auto& mailbox = call_->services.mailbox;
        // It holds pages of the state: not for ever, however patient the client is.
        timer_ = mailbox.after(call_->services.options.backup_time,
                               [me = shared_from_this()] { me->end(); });
        backup_->read([&mailbox, me = shared_from_this()](core::Backup::Piece piece) {
            mailbox.post([me, piece = std::move(piece)] { me->write(piece); });
        });
    }

    void write(const core::Backup::Piece& piece) {
        reading_ = false;
        if (backup_ == nullptr) return;
        if (piece.bytes != nullptr && !std::exchange(has_begun_, true)) begin_stream();
        if (piece.bytes == nullptr || recheck_access(*call_) ||
            !call_->write_stream(as_http_chunk(piece)))
            end();
        was_last_ = piece.last;
    }

    void end() {
        if (backup_ == nullptr) return;
        backup_.reset();
        place_.reset();
        timer_.reset();
        if (has_begun_) return call_->end_stream();
        respond(call_, {ProblemCode::overloaded,
                        "the state could not be read; retry, or use another member"});
    }

    CallPtr call_;
    std::shared_ptr<core::Backup> backup_;  // Null: it has ended.
    std::shared_ptr<void> place_;
    Timer timer_{};
    bool has_begun_{};
    bool reading_{};
    bool was_last_{};
};

void copy(const CallPtr& call, Slot least, std::chrono::milliseconds timeout,
          std::shared_ptr<void> place) {
    auto& mailbox = call->services.mailbox;
    call->services.gateway.backup(
        least, timeout, [call, &mailbox, place](core::BackupResult result) {
            mailbox.post([call, place, result = std::move(result)] {
                if (const auto* failure = std::get_if<core::Failure>(&result)) {
                    return respond_to_failure(call, *failure);
                }
                std::make_shared<Copy>(call, std::get<std::shared_ptr<core::Backup>>(result), place)
                    ->start();
            });
        });
}

}  // namespace

// What was acknowledged before it was asked for is in it, unless `stale` says that this does not
// matter: that needs no leader.
void get_backup(const CallPtr& call) {
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    const bool needs_read = !options->stale || options->min_revision != 0;
    const auto slot_of = [](const statemachine::Machine& state) { return state.slot(); };
    if (call->request.method == Method::head) {
        // It needs a leader where GET does, but makes no copy.
        if (!needs_read) return call->respond(head());
        return query(call, *options, slot_of,
                     [](const CallPtr& back, Slot, std::uint64_t) { back->respond(head()); });
    }
    // The CLI verifies the digest, so it also notices a cut download behind an HTTP/1.0 proxy.
    const std::string* agent = call->request.header("user-agent");
    if (call->request.http_1_0 && (agent == nullptr || !agent->starts_with("gavel/"))) {
        return respond(call, {ProblemCode::bad_header,
                              "a backup requires HTTP/1.1, because HTTP/1.0 cannot report a cut "
                              "download; with nginx, set proxy_http_version 1.1"});
    }
    auto taken = take_slot(*call);
    if (!taken) return respond(call, taken.error());
    RequestSlot place = *std::move(taken);
    if (!needs_read) return copy(call, {}, options->timeout, std::move(place));
    query(call, *options, slot_of,
          [place, timeout = options->timeout](const CallPtr& back, Slot slot, std::uint64_t) {
              copy(back, slot, timeout, place);
          });
}

// Only the client knows whether a backup has reached a disk.
void confirm_backup(const CallPtr& call) {
    call->services.metrics.backup_ended_at = static_cast<std::uint64_t>(std::time(nullptr));
    call->respond(Response{.status = 204});
}

}  // namespace gavel::api
