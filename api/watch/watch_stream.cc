#include "api/watch/watch_stream.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "api/metrics.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/watch_latest.h"
#include "statemachine/history.h"

namespace gavel::api {
namespace {

using statemachine::Change;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;
using std::chrono::steady_clock;

constexpr std::size_t replay_bytes = 64 * 1024;  // Of history, rendered at a time.
constexpr std::size_t piece_changes = 1'024;     // Of history, read at a time.
constexpr std::size_t piece_events = 2'048;
// Of changes of what a snapshot has sent, in one go: more than of what comes next, so that they do
// not gather when a client is just fast enough.
constexpr std::size_t changed_bytes = 4 * replay_bytes;

// A stream of events that catches up first, in its own way, and then is sent each batch as it
// comes. Kept alive by the hub and its call.
class Stream : public WatchHub::Watcher, public std::enable_shared_from_this<Stream> {
public:
    explicit Stream(NewStream& given)
        : call_(std::move(given.call)),
          filter_(std::move(given.filter)),
          place_(std::move(given.place)) {}

    void start(NewStream given) {
        auto self = shared_from_this();
        Response head = stream_head();
        head.applied = given.revision;
        hub().add(filter_, self, std::move(given.attention));
        call_->start_stream(std::move(head), {.on_gone = [self] { self->leave(); },
                                              .on_drained = [self] { self->on_drained(); },
                                              .idle_piece = ":\n"});
        last_bookmark_ = steady_clock::now();
        if (!given.first.empty()) send(std::move(given.first));
        if (!gone_) begin();
    }

    void on_changes(const Matched& matched) override {
        if (gone_) return;
        if (!has_caught_up()) return meanwhile(matched);
        is_quiet_ = false;
        send(matched.text(budget()));
    }

    void on_aged() override {
        if (gone_ || !has_caught_up() || !std::exchange(is_quiet_, true)) return;
        note_bookmark(steady_clock::now());
        bookmark();
    }

    void on_tick(steady_clock::time_point now) override {
        if (gone_ || !has_caught_up()) return;
        if (now - last_bookmark_ < call_->services.options.bookmark_interval) return;
        note_bookmark(now);
        bookmark();
    }

    void on_end() override {
        if (gone_) return;
        auto& metrics = call_->services.metrics;
        if (!hub().stopped()) metrics.watches_overrun.fetch_add(1, std::memory_order_relaxed);
        if (has_caught_up()) bookmark();
        if (!gone_) finish();
    }

protected:
    virtual bool has_caught_up() const = 0;
    virtual void begin() = 0;
    // Changes that come before it has caught up.
    virtual void meanwhile(const Matched& matched) = 0;
    // The client has taken all that it was sent.
    virtual void on_drained() = 0;

    const CallPtr& call() const { return call_; }
    const WatchFilter& filter() const { return filter_; }
    bool gone() const { return gone_; }
    WatchHub& hub() const { return call_->services.hub; }
    Budget& budget() const { return call_->services.answers; }
    HistoryId history_id() const { return call_->services.gateway.history_id(); }

    void note_bookmark(steady_clock::time_point at) { last_bookmark_ = at; }
    void send(std::string text) { send(std::make_shared<const std::string>(std::move(text))); }
    void send(std::shared_ptr<const std::string> text) {
        if (text == nullptr || !call_->write_stream(std::move(text))) cut();
    }

    // Never skipped: what it got is whole up to its last id, where it may resume.
    void cut() {
        if (gone_) return;
        call_->services.metrics.watches_cut.fetch_add(1, std::memory_order_relaxed);
        finish();
    }

    void finish() {
        leave();
        call_->end_stream();
    }

    void bookmark() {
        const Position position{hub().position(), history_id()};
        send(stream_event("bookmark", position_data(position.revision), position));
    }

private:
    void leave() {
        if (std::exchange(gone_, true)) return;
        place_.reset();
        hub().remove(this);
    }

    CallPtr call_;
    WatchFilter filter_;
    std::shared_ptr<void> place_;
    steady_clock::time_point last_bookmark_{};
    bool is_quiet_ = true;  // No event came for it since the last on_aged().
    bool gone_{};
};

// Catches up with the history: the next piece is read when the client has taken the last one.
//
// A piece may be large, and take its time to leave. What comes meanwhile is not held against the
// client: it is kept, or, when that is too much, read from the history in its turn.
class HistoryStream : public Stream {
public:
    HistoryStream(NewStream& given, HistoryPiece piece)
        : Stream(given), piece_(std::move(piece)), owes_bookmark_(given.is_far_behind) {}

protected:
    bool has_caught_up() const override {
        return piece_.is_last && next_ >= piece_.changes.size() && kept_.empty() && !is_leaving();
    }
    void begin() override { catch_up(); }
    void on_drained() final {
        leaving_bytes_ = 0;
        catch_up();
    }

    void meanwhile(const Matched& matched) override {
        if (!piece_.is_last) return;  // The next piece will have it.
        const auto& text = matched.text(budget());
        if (text == nullptr) return cut();
        kept_bytes_ += text->size();
        kept_.push_back(text);
        if (kept_bytes_ <= room()) return;
        forget_kept();
        piece_.is_last = false;
    }

    void on_passed_over() override {
        if (gone() || !piece_.is_last) return;
        const bool was_live = has_caught_up();
        if (was_live) piece_.through = hub().position();
        forget_kept();
        piece_.is_last = false;
        if (was_live) catch_up();
    }

    // Sends what comes next, when nothing is on its way.
    virtual void go_on() {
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
            text += matched.text();
        }
        // Of a piece that shows nothing no drain follows.
        const bool shows = !text.empty();
        if (shows) send_own(std::move(text));
        if (gone() || next_ < piece_.changes.size()) return;
        piece_.changes = {};
        next_ = 0;
        if (piece_.is_last) return send_kept();
        if (!shows) read_on();
    }

    void send_own(std::string text) {
        if (text.size() > Budget::small_bytes && budget().is_overdrawn()) return cut();
        send_own(budget().hold(std::move(text)));
    }
    void send_own(std::shared_ptr<const std::string> text) {
        leaving_bytes_ += text->size();
        send(std::move(text));
    }

    // What there was up to that revision has been sent, or will be before anything else.
    void go_on_behind(Revision revision) { piece_ = {.through = revision, .is_last = true}; }

private:
    // Both fit into what may be on its way to the client.
    std::size_t room() const { return call()->services.options.stream_bytes_max / 2; }
    bool is_leaving() const { return leaving_bytes_ > room(); }

    // One revision may have thousands of events or megabytes, and thousands of streams may resume
    // over it.
    void await_turn(std::size_t weight) {
        reading_ = true;
        call()->services.mailbox.in_turn(weight, [self = shared_from_this(), this, weight] {
            reading_ = false;
            turn_ = weight;
            catch_up();
        });
    }

    void catch_up() {
        go_on();
        if (!gone() && has_caught_up() && std::exchange(owes_bookmark_, false)) bookmark();
    }

    void forget_kept() {
        kept_ = {};
        kept_bytes_ = 0;
    }

    void send_kept() {
        if (is_leaving()) return;
        const auto kept = std::exchange(kept_, {});
        forget_kept();
        piece_.through = hub().position();
        for (const auto& text : kept) {
            if (!gone()) send_own(text);
        }
    }

    void read_on() {
        reading_ = true;
        hub().start_line().enter(call(), [self = shared_from_this(), this] { read_now(); });
    }

    void read_now() {
        auto self = std::static_pointer_cast<HistoryStream>(shared_from_this());
        query(
            call(), {.stale = true, .timeout = call()->services.options.request_timeout},
            [after = piece_.through, &index = hub().index(),
             wanted = filter()](const Machine& state) {
                return HistoryPiece::read(state, index.skip(state, wanted, after),
                                          HistoryPiece::bytes_for_a_stream);
            },
            [self](const CallPtr& back, HistoryPiece piece, Revision applied) {
                self->reading_ = false;
                // Positions that come next are not before the end of this piece.
                back->services.hub.advance(applied);
                if (piece.compacted) return self->cut();
                self->piece_ = std::move(piece);
                self->catch_up();
            },
            [self](const CallPtr&, Failure) {
                if (!self->gone()) self->finish();
            });
    }

    HistoryPiece piece_;
    bool owes_bookmark_;
    std::size_t next_{};           // In the changes of piece_.
    bool reading_{};               // Or waiting for its turn.
    std::size_t turn_{};           // The weight that it has waited for.
    std::size_t leaving_bytes_{};  // Sent since the client had taken everything.
    // What came behind piece_.through, the last piece there was.
    std::vector<std::shared_ptr<const std::string>> kept_{};
    std::size_t kept_bytes_{};
};

// Catches up with what is there: the next piece is read when the client has taken the last one.
// What has changed of the pieces before goes with it, as it is then. Once everything has been read,
// a last round of such changes makes all of it the state of one revision, and the history goes on
// from there.
class SnapshotStream final : public HistoryStream {
public:
    SnapshotStream(NewStream& given, std::shared_ptr<const Snapshot> snapshot,
                   const Snapshot::Piece& piece)
        : HistoryStream(given, {}), snapshot_(std::move(snapshot)), first_(piece) {}

private:
    bool has_caught_up() const override { return is_closed_ && HistoryStream::has_caught_up(); }
    void begin() override { take(std::exchange(first_, {})); }

    void meanwhile(const Matched& matched) override {
        if (closes_at_) return HistoryStream::meanwhile(matched);
        for (const auto* event : matched.events()) {
            if (snapshot_->has_passed(at_, event->body)) changed_.note(*event);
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
            [snapshot = snapshot_, from = at_](const Machine& state) {
                return snapshot->read(state, from);
            },
            [self](const CallPtr& back, const Snapshot::Piece& piece, Revision applied) {
                self->reading_ = false;
                // Positions that come next are not before the one that closes it.
                back->services.hub.advance(applied);
                self->take(piece);
            },
            // Without a position: whoever comes back begins anew.
            [self](const CallPtr&, Failure) {
                if (!self->gone()) self->finish();
            });
    }

    void take(const Snapshot::Piece& piece) {
        if (gone()) return;
        at_ = piece.next;
        if (is_read() && !closes_at_) try_to_close();
        if (gone()) return;
        std::string text;
        for (; changed_.size() > 0 && text.size() < changed_bytes; ++retold_) {
            text += snapshot_event(changed_.take());
        }
        for (const auto& event : piece.events) text += snapshot_event(event);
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
        note_bookmark(steady_clock::now());
        JsonWriter json;
        json.open('{').number("revision", *closes_at_).flag("snapshot", true).close('}');
        return stream_event("bookmark", json.take(), Position{*closes_at_, history_id()});
    }

    bool is_read() const { return at_.part == Snapshot::Place::Part::end; }
    std::size_t changes_max() const { return call()->services.options.snapshot_changes_max; }

    std::shared_ptr<const Snapshot> snapshot_;
    Snapshot::Piece first_;
    Snapshot::Place at_{};
    bool reading_{};
    LatestChanges changed_{};  // Of what has been read.
    std::size_t retold_{};     // How many of these have been sent.
    std::size_t round_end_{};  // How many will have been when all have that there were.
    std::size_t round_bytes_ = std::numeric_limits<std::size_t>::max();  // Of their values.
    std::optional<Revision> closes_at_{};  // All changes up to there are in `changed_`, or sent.
    bool is_closed_{};
};

}  // namespace

Response stream_head() {
    Response head;
    head.add("Content-Type", "text/event-stream").add("Cache-Control", "no-store");
    // Some proxies hold a response back to fill a buffer.
    head.add("X-Accel-Buffering", "no");
    head.streamed = true;
    return head;
}

std::string position_data(Revision revision) {
    JsonWriter json;
    return json.open('{').number("revision", revision).close('}').take();
}

HistoryPiece HistoryPiece::read(const Machine& state, Revision after, std::size_t bytes) {
    HistoryPiece piece{.through = state.applied(), .is_last = true};
    piece.compacted = after < state.globals().history_floor;
    if (piece.compacted) return piece;
    auto& changes = piece.changes;
    changes = state.history(after, piece_changes);
    std::size_t count = 0;
    for (std::size_t events = 0, taken = 0;
         count < changes.size() && events < piece_events && taken < bytes; ++count) {
        events += changes[count]->events.size();
        if (events < piece_events) taken += statemachine::footprint(*changes[count]);
    }
    if (count < changes.size() || count == piece_changes) {
        changes.resize(count);
        piece.through = changes.back()->revision;
        piece.is_last = false;
    }
    return piece;
}

std::size_t HistoryPiece::weight_from(std::size_t first, const WatchFilter& filter) const {
    constexpr std::size_t few_events = 256;
    std::size_t events = 0;
    for (std::size_t at = first; at < changes.size(); ++at)
        events = std::max(events, changes[at]->events.size());
    // Large revisions are mostly of keys, and who watches none compares no names there.
    const std::size_t each = filter.keys.empty() && filter.prefixes.empty() ? 1 : 16;
    return events <= few_events ? 0 : events * each;
}

void begin_stream(NewStream stream, HistoryPiece piece) {
    auto made = std::make_shared<HistoryStream>(stream, std::move(piece));
    made->start(std::move(stream));
}

void begin_stream(NewStream stream, std::shared_ptr<const Snapshot> snapshot,
                  const Snapshot::Piece& piece) {
    auto made = std::make_shared<SnapshotStream>(stream, std::move(snapshot), piece);
    made->start(std::move(stream));
}

}  // namespace gavel::api
