#include "api/watch/watch_stream.h"

#include <algorithm>
#include <utility>

#include "api/access/authorisation.h"
#include "api/metrics.h"
#include "api/watch/event_text.h"

namespace gavel::api {
namespace {

using Text = std::shared_ptr<const std::string>;

// Watchers of the same text are told one after the other, and share its other form, too. That
// keeps the text, which has the share of the budget.
Text as_asked(const Call& call, Text text) {
    if (!call.has_unnamed_events) return text;
    struct Both {
        Text named;
        std::string unnamed;
    };
    thread_local std::weak_ptr<const Both> latest;
    auto both = latest.lock();
    if (both == nullptr || both->named != text)
        latest = both = std::make_shared<const Both>(Both{text, without_names(*text)});
    return {both, &both->unnamed};
}

}  // namespace

Response stream_head() {
    Response head;
    head.add("Content-Type", "text/event-stream").add("Cache-Control", "no-store");
    // Some proxies hold a response back to fill a buffer.
    head.add("X-Accel-Buffering", "no");
    head.streamed = true;
    return head;
}

std::string position_data(statemachine::Revision revision) {
    JsonWriter json;
    return json.open('{').number("revision", revision).close('}').take();
}

void Stream::start(NewStream given) {
    auto self = shared_from_this();
    Response head = stream_head();
    head.applied = given.revision;
    hub().add(filter_, self, std::move(given.attention));
    call_->start_stream(std::move(head), {.on_gone = [self] { self->leave(); },
                                          .on_drained = [self] { self->on_drained(); },
                                          .on_stalled = [self] { self->cut(); },
                                          .idle_piece = ":\n"});
    last_bookmark_ = std::chrono::steady_clock::now();
    call_->auth.on_denied = [weak = weak_from_this()](const Problem& problem) {
        if (const auto stream = weak.lock()) stream->end_with(problem);
    };
    // The access state may have changed since its query, and the hub has told only those who were
    // there.
    if (!is_still_allowed()) return;
    if (!given.first.empty()) send(std::move(given.first));
    if (given.is_confirmed) {
        confirmed_.emplace(0);
        hub().confirmer().add(self, call_->services.gateway, call_->services.mailbox);
    }
    if (!gone_) begin();
}

void Stream::confirm(std::chrono::steady_clock::time_point as_of, statemachine::Revision applied) {
    if (gone_) return;
    hub().advance(applied);
    confirmed_ = std::chrono::floor<std::chrono::milliseconds>(as_of - call_->auth.received_at);
    if (!has_caught_up()) return;
    note_bookmark(as_of);
    bookmark();
}

void Stream::on_changes(const Matched& matched) {
    if (gone_) return;
    if (!has_caught_up()) return meanwhile(matched);
    is_quiet_ = false;
    send(matched.text(values_, budget()));
}

void Stream::on_aged() {
    if (gone_ || !has_caught_up() || !std::exchange(is_quiet_, true)) return;
    note_bookmark(std::chrono::steady_clock::now());
    bookmark();
}

void Stream::on_tick(std::chrono::steady_clock::time_point now) {
    if (gone_) return;
    const core::Gateway& gateway = call_->services.gateway;
    if (gateway.is_cut_off() && !accepts_stale_) return finish();
    if (!has_caught_up()) return;
    // Only the head of a new stream can tell the client of other members.
    if (follows_endpoints_ && gateway.endpoints() != endpoints_) {
        bookmark();
        return gone_ ? void() : finish();
    }
    const auto usual = call_->services.options.bookmark_interval;
    if (now - last_bookmark_ < std::min(usual, heartbeat_.value_or(usual))) return;
    note_bookmark(now);
    bookmark();
}

void Stream::on_end() {
    if (gone_) return;
    auto& metrics = call_->services.metrics;
    if (!hub().stopped()) metrics.watches_overrun.fetch_add(1, std::memory_order_relaxed);
    if (has_caught_up()) bookmark();
    if (!gone_) finish();
}

void Stream::send(std::shared_ptr<const std::string> text) {
    if (!is_still_allowed()) return;
    if (text == nullptr || !call_->write_stream(as_asked(*call_, std::move(text)))) cut();
}

bool Stream::is_still_allowed() {
    const auto problem = recheck_access(*call_);
    if (problem) end_with(*problem);
    return !problem;
}

// Without a position: the stream may have passed what other rights would show.
void Stream::end_with(const Problem& problem) {
    if (gone_) return;
    JsonWriter json;
    json.open('{').text("reason", problem.code.slug).text("detail", problem.detail).close('}');
    call_->write_stream(as_asked(*call_, std::make_shared<const std::string>(
                                             stream_event("access", json.take(), std::nullopt))));
    finish();
}

void Stream::cut() {
    if (gone_) return;
    call_->services.metrics.watches_cut.fetch_add(1, std::memory_order_relaxed);
    finish();
}

void Stream::finish() {
    leave();
    call_->end_stream();
}

void Stream::bookmark() {
    const Position position{hub().position(), history_id()};
    JsonWriter json;
    json.open('{').number("revision", position.revision);
    if (const auto confirmed = std::exchange(confirmed_, std::nullopt))
        json.number("confirmed_ms", static_cast<std::uint64_t>(confirmed->count()));
    send(stream_event("bookmark", json.close('}').take(), position));
}

void Stream::leave() {
    if (std::exchange(gone_, true)) return;
    place_.reset();
    hub().remove(this);
}

}  // namespace gavel::api
