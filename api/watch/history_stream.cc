#include "api/watch/history_stream.h"

#include <algorithm>

#include "api/resources/resources.h"
#include "base/free_memory.h"

namespace gavel::api {

bool HistoryStream::has_caught_up() const {
    return piece_.is_last && next_ >= piece_.changes.size() && kept_.empty() && !is_leaving();
}

void HistoryStream::on_drained() {
    leaving_bytes_ = 0;
    catch_up();
}

void HistoryStream::meanwhile(const Matched& matched) {
    if (!piece_.is_last) return;  // The next piece will have it.
    const auto& text = matched.text(values(), budget());
    if (text == nullptr) return cut();
    kept_bytes_ += text->size();
    kept_.push_back(text);
    if (kept_bytes_ <= room()) return;
    forget_kept();
    piece_.is_last = false;
}

void HistoryStream::on_passed_over() {
    if (gone() || !piece_.is_last) return;
    const bool was_live = has_caught_up();
    if (was_live) piece_.through = hub().position();
    forget_kept();
    piece_.is_last = false;
    if (was_live) catch_up();
}

void HistoryStream::go_on() {
    if (gone() || reading_ || is_leaving() || has_caught_up()) return;
    const std::size_t turn = std::exchange(turn_, 0);
    const std::size_t search = piece_.weight_from(next_, filter());
    if (search > 0 && turn == 0) return await_turn(search);
    // Whole revisions, for a piece may be the last one sent.
    std::string text;
    for (; next_ < piece_.changes.size() && text.size() < replay_bytes; ++next_) {
        const Matched matched(select(filter(), {piece_.changes[next_]}), history_id());
        const std::size_t bytes = bytes_of(matched.events());
        if (bytes > replay_bytes && !text.empty()) break;
        if (bytes > replay_bytes && budget().is_overdrawn()) return cut();
        if (bytes > std::max(turn, replay_bytes)) return await_turn(bytes);
        text += matched.text(values());
    }
    // Of a piece that shows nothing no drain follows.
    const bool shows = !text.empty();
    if (shows) send_own(std::move(text));
    if (gone() || next_ < piece_.changes.size()) return;
    free_memory(piece_.changes);
    next_ = 0;
    if (piece_.is_last) return send_kept();
    if (!shows) read_on();
}

void HistoryStream::send_own(std::string text) {
    if (text.size() > Budget::small_bytes && budget().is_overdrawn()) return cut();
    send_own(budget().hold(std::move(text)));
}

void HistoryStream::send_own(std::shared_ptr<const std::string> text) {
    leaving_bytes_ += text->size();
    send(std::move(text));
}

void HistoryStream::await_turn(std::size_t weight) {
    reading_ = true;
    call()->services.mailbox.in_turn(weight, [self = shared_from_this(), this, weight] {
        reading_ = false;
        turn_ = weight;
        catch_up();
    });
}

void HistoryStream::catch_up() {
    go_on();
    if (gone() || !has_caught_up()) return;
    if (std::exchange(owes_bookmark_, false) || owes_confirmation()) bookmark();
}

void HistoryStream::forget_kept() {
    free_memory(kept_);
    kept_bytes_ = 0;
}

void HistoryStream::send_kept() {
    if (is_leaving()) return;
    const auto kept = std::exchange(kept_, {});
    forget_kept();
    piece_.through = hub().position();
    for (const auto& text : kept) {
        if (!gone()) send_own(text);
    }
}

void HistoryStream::read_on() {
    reading_ = true;
    hub().start_limiter().schedule(call(), [self = shared_from_this(), this] { read_now(); });
}

void HistoryStream::read_now() {
    auto self = std::static_pointer_cast<HistoryStream>(shared_from_this());
    query(
        call(), {.stale = true, .timeout = call()->services.options.request_timeout},
        [after = piece_.through, wanted = filter()](const statemachine::Machine& state) {
            return HistoryPiece::read(state, wanted, after, HistoryPiece::bytes_for_a_stream);
        },
        [self](const CallPtr& back, HistoryPiece piece, statemachine::Revision applied) {
            self->reading_ = false;
            // Positions that come next are not before the end of this piece.
            back->services.hub.advance(applied);
            if (piece.compacted) return self->cut();
            self->piece_ = std::move(piece);
            self->catch_up();
        },
        [self](const CallPtr&, core::Failure) {
            if (!self->gone()) self->finish();
        });
}

void begin_stream(NewStream stream, HistoryPiece piece) {
    auto made = std::make_shared<HistoryStream>(stream, std::move(piece));
    made->start(std::move(stream));
}

}  // namespace gavel::api
