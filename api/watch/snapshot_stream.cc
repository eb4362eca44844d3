#include "api/watch/snapshot_stream.h"

#include <limits>
#include <optional>
#include <utility>

#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/history_stream.h"
#include "api/watch/latest_changes.h"

namespace gavel::api {

namespace {

// Catches up with what is there: the next piece is read when the client has taken the last one.
// What has changed of the pieces before goes with it, as it is then. Once everything has been read,
// a last round of such changes makes all of it the state of one revision, and the history goes on
// from there.
class SnapshotStream final : public HistoryStream {
public:
    SnapshotStream(NewStream& given, std::shared_ptr<const core::WatchSnapshot> snapshot,
                   const core::WatchSnapshot::Piece& piece)
        : HistoryStream(given, {}), snapshot_(std::move(snapshot)), first_(piece) {}

private:
    // Of changes of what a snapshot has sent, in one go: more than of what comes next, so that they
    // do not gather when a client is just fast enough.
    static constexpr std::size_t changed_bytes = 4 * replay_bytes;

    bool has_caught_up() const override { return is_closed_ && HistoryStream::has_caught_up(); }
    void begin() override { take(std::exchange(first_, {})); }

    void meanwhile(const Matched& matched) override {
        if (closes_at_) return HistoryStream::meanwhile(matched);
        for (const auto* event : matched.events()) {
            if (snapshot_->has_passed(at_, event->body)) changed_.record(*event);
        }
        if (changed_.bytes() > changes_max()) cut();
    }

    // What has changed of a snapshot cannot be had from the history.
    void on_passed_over() override { closes_at_ ? HistoryStream::on_passed_over() : on_end(); }

    void go_on() override {
        if (is_closed_) return HistoryStream::go_on();
        if (gone() || reading_) return;
        is_read() ? take({.events = {}, .next = at_}) : read_on();
    }

    void read_on() {
        reading_ = true;
        auto self = std::static_pointer_cast<SnapshotStream>(shared_from_this());
        query(
            call(), {.stale = true, .timeout = call()->services.options.request_timeout},
            [snapshot = snapshot_, from = at_](const statemachine::Machine& state) {
                return snapshot->read(state, from);
            },
            [self](const CallPtr& back, const core::WatchSnapshot::Piece& piece,
                   statemachine::Revision applied) {
                self->reading_ = false;
                // Positions that come next are not before the one that closes it.
                back->services.hub.advance(applied);
                self->take(piece);
            },
            // Without a position: whoever comes back begins anew.
            [self](const CallPtr&, core::Failure) {
                if (!self->gone()) self->finish();
            });
    }

    void take(const core::WatchSnapshot::Piece& piece) {
        if (gone()) return;
        at_ = piece.next;
        if (is_read() && !closes_at_) try_to_close();
        if (gone()) return;
        std::string text;
        for (; changed_.size() > 0 && text.size() < changed_bytes; ++retold_) {
            text += snapshot_event(changed_.take(), values());
        }
        for (const auto& event : piece.events) text += snapshot_event(event, values());
        if (closes_at_ && changed_.size() == 0) text += closing_bookmark();
        // A piece that shows nothing, of free locks only, goes unnoticed, and no drain follows it.
        if (text.empty()) return go_on();
        send_own(std::move(text));
        if (is_closed_) HistoryStream::go_on();
    }

    // From here on nothing is added to what has changed, so that its values are soon no longer
    // those of the state: they must not be too many. They become fewer from round to round, unless
    // the client takes them more slowly than they change.
    void try_to_close() {
        const auto bytes = changed_.value_bytes();
        if (bytes <= changes_max()) {
            closes_at_ = hub().position();
            return go_on_behind(*closes_at_);
        }
        if (retold_ < round_end_) return;
        if (bytes >= std::exchange(round_bytes_, bytes)) return cut();
        round_end_ = retold_ + changed_.size();
    }

    std::string closing_bookmark() {
        is_closed_ = true;
        note_bookmark(std::chrono::steady_clock::now());
        JsonWriter json;
        json.open('{').number("revision", *closes_at_).flag("snapshot", true).close('}');
        return stream_event("bookmark", json.take(), Position{*closes_at_, history_id()});
    }

    bool is_read() const { return at_.part == core::WatchSnapshot::Place::Part::end; }
    std::size_t changes_max() const { return call()->services.options.snapshot_changes_max; }

    std::shared_ptr<const core::WatchSnapshot> snapshot_;
    core::WatchSnapshot::Piece first_;
    core::WatchSnapshot::Place at_{};
    bool reading_{};
    LatestChanges changed_{};  // Of what has been read.
    std::size_t retold_{};     // How many of these have been sent.
    std::size_t round_end_{};  // How many will have been when all have that there were.
    std::size_t round_bytes_ = std::numeric_limits<std::size_t>::max();  // Of their values.
    std::optional<statemachine::Revision>
        closes_at_{};  // All changes up to there are in `changed_`, or sent.
    bool is_closed_{};
};

}  // namespace

void begin_stream(NewStream stream, std::shared_ptr<const core::WatchSnapshot> snapshot,
                  const core::WatchSnapshot::Piece& piece) {
    auto made = std::make_shared<SnapshotStream>(stream, std::move(snapshot), piece);
    made->start(std::move(stream));
}

}  // namespace gavel::api
