#include <algorithm>
#include <chrono>
#include <numeric>
#include <utility>

#include "api/access/authorisation.h"
#include "api/access/limits.h"
#include "api/cluster_contact.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/filters.h"
#include "api/watch/history_stream.h"
#include "api/watch/snapshot_stream.h"

namespace gavel::api {
namespace {

using statemachine::Event;
using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::size_t poll_events_max = 1'000;  // In one answer of a long poll, about.

// What is left of the time that a request may wait. That begins with the request, and not once this
// member has come as far as it asks. Rounded up: nobody is answered before his time.
milliseconds left_until(steady_clock::time_point end) {
    return std::max(std::chrono::ceil<milliseconds>(end - steady_clock::now()), milliseconds(0));
}

struct WatchRequest {
    core::WatchFilter filter{};
    std::optional<Position> since{};     // None: from now on.
    std::optional<Point> since_point{};  // A time or a tag, which becomes `since`.
    bool resumed{};  // By Last-Event-ID: an EventSource that lost its connection.
    std::optional<milliseconds> wait{};                     // A long poll instead of a stream.
    steady_clock::time_point wait_end{};                    // When that is over.
    std::shared_ptr<const core::WatchSnapshot> snapshot{};  // What is there is to come first.
    bool wants_snapshot{};
    WatchHub::Attention attention{};
    std::shared_ptr<void> place{};  // Of a stream, among the bounded number of them.
    bool begins_anew{};             // It resumed too late, and is to get the snapshot after all.
    bool is_linearizable{};         // It must see every write completed before it.
    bool is_confirmed{};            // Its first read was linearizable, so later ones need not be.
    bool accepts_stale{};           // It is served even by a member that is cut off.
    std::optional<milliseconds> heartbeat{};

    Revision revision() const { return since ? since->revision : 0; }
};

// What a watch starts from, copied out of the state.
struct Start {
    Revision applied{};
    Revision floor{};
    bool foreign{};         // `since` counts in another history.
    bool precedes_grant{};  // `since` is before the caller was allowed to read the keys.
    HistoryPiece piece{};   // What came above `since`.
    std::optional<core::WatchSnapshot::Piece> there{};

    bool is_broken() const { return piece.compacted || foreign || precedes_grant; }
};

// On the core thread.
Start start_at(const Machine& state, const WatchRequest& asked, core::HistoryId history,
               const AuthContext& auth) {
    Start start{.applied = state.revision(), .floor = state.globals().history_floor};
    start.foreign = asked.since && asked.since->contradicts(history);
    const Revision granted = asked.since ? readable_from(asked.filter, *rights_in(state, auth)) : 0;
    start.precedes_grant = asked.revision() < granted;
    const Revision after = asked.since && !start.is_broken()
                               ? std::min(asked.revision(), start.applied)
                               : start.applied;
    start.piece = HistoryPiece::read(
        state, asked.filter, after, asked.wait ? page_bytes_max : HistoryPiece::bytes_for_a_stream);
    if (start.piece.compacted) start.floor = asked.filter.history_floor(state);
    if (start.precedes_grant) start.floor = std::max(granted, asked.filter.history_floor(state));
    if (asked.snapshot != nullptr && (!asked.since || start.is_broken())) {
        start.there = asked.snapshot->read(state, {});
    }
    return start;
}

// These two parameters let a client detect a member that is frozen or cut off.
void read_liveness(const Call& call, RequestReader& request, WatchRequest& asked) {
    if (call.parameters.find("consistency") != nullptr) {
        asked.accepts_stale = request.take(read_options(call)).stale;
        asked.is_linearizable = !asked.accepts_stale;
    }
    asked.heartbeat = request.duration("heartbeat", {}, call.services.options.wait_max);
    if (asked.heartbeat && (asked.wait || *asked.heartbeat < std::chrono::seconds(1)))
        request.reject("heartbeat", "applies only to streams, and must be at least 1s");
}

void read_since_point(const std::string& text, RequestReader& request, WatchRequest& asked) {
    asked.since_point = read_point(text);
    const core::WatchFilter& filter = asked.filter;
    if (!asked.since_point) {
        request.reject("since", "must be a revision, an event ID, a time, an age or a tag");
    } else if (filter.names() != 1 || !filter.locks.empty() || filter.members) {
        request.reject("since", "can be a time or a tag only in a watch of one prefix or key");
    }
}

Result<WatchRequest, Problem> parse_watch(const Call& call) {
    RequestReader request(call);
    WatchRequest asked{.filter = request.take(parse_watch_filter(call))};
    if (asked.filter == core::WatchFilter{}) {
        request.reject("prefix",
                       "one of prefix, key, locks or members is required; use an empty prefix= to "
                       "watch all keys");
    }
    const auto* since = call.parameters.find("since");
    if (since != nullptr) asked.since = parse_position(*since);
    if (since != nullptr && !asked.since) read_since_point(*since, request, asked);
    asked.wait = request.duration("wait", {}, call.services.options.wait_max);
    if (request.problem()) return *request.problem();
    asked.wait_end = steady_clock::now() + asked.wait.value_or(milliseconds(0));
    const auto* last = call.request.header("last-event-id");
    // An EventSource that is made anew cannot set the field.
    const bool is_in_header = last != nullptr && !last->empty();
    if (!is_in_header) last = call.parameters.find("last_event_id");
    if (last != nullptr && !last->empty()) {
        asked.since = parse_position(*last);
        if (!asked.since && !is_in_header)
            return bad_parameter("last_event_id", "must be the ID of a previous event");
        if (!asked.since) {
            return Problem{ProblemCode::bad_header,
                           "Last-Event-ID must be the ID of a previous event"};
        }
        asked.resumed = true;
        asked.since_point.reset();
    }
    asked.wants_snapshot = request.flag("snapshot");
    if (asked.wants_snapshot && (asked.wait || since != nullptr))
        request.reject("snapshot",
                       "applies only to streams and cannot be combined with since or wait");
    read_liveness(call, request, asked);
    return request.result(std::move(asked));
}

Problem broken(const Start& start) {
    const auto oldest = std::to_string(start.floor);
    const std::string members =
        ",\"oldest_revision\":" + oldest + ",\"revision\":" + std::to_string(start.applied);
    if (start.foreign) {
        return {ProblemCode::other_cluster,
                "since refers to another cluster, or to this cluster before it was restored or "
                "recreated",
                members};
    }
    if (start.precedes_grant) {
        return {ProblemCode::compacted,
                "without the permission history, the caller may see changes only after revision " +
                    oldest,
                members};
    }
    return {ProblemCode::compacted, "changes are retained only after revision " + oldest + "",
            members};
}

// Answers with the first batch that holds something for it, or when its time is up. Leaves as soon
// as its client has gone: who asks again and again must not take a place for each time.
class OnceWatcher : public WatchHub::Watcher, public std::enable_shared_from_this<OnceWatcher> {
public:
    // Sees to the answer. False: what matched is not what is waited for. Without a match time is
    // up.
    using Answer = std::function<bool(const CallPtr& call, const Matched* matched)>;

    OnceWatcher(CallPtr call, Answer answer, std::shared_ptr<void> place, bool accepts_stale)
        : call_(std::move(call)),
          answer_(std::move(answer)),
          place_(std::move(place)),
          accepts_stale_(accepts_stale) {}

    // Before the query that shows whether there is anything to wait for.
    static void announce(Call& call) {
        call.asks_to_wait = true;
        call.watching = std::make_shared<bool>();
    }

    void start(const core::WatchFilter& filter, milliseconds wait, WatchHub::Attention attention) {
        if (call_->watching == nullptr) return;  // The client has gone meanwhile.
        call_->services.hub.add(filter, shared_from_this(), std::move(attention));
        call_->watching = {this, [weak = weak_from_this()](void*) {
                               if (const auto self = weak.lock()) self->leave();
                           }};
        timer_ = call_->services.mailbox.after(wait, [weak = weak_from_this()] {
            if (const auto self = weak.lock()) self->finish(nullptr);
        });
        on_access_changed();
    }

    void on_access_changed() override {
        if (recheck_access(*call_)) finish(nullptr);
    }
    std::optional<statemachine::TokenId> token() const override { return call_->auth.token_id(); }
    void on_changes(const Matched& matched) override { finish(&matched); }
    void on_tick(steady_clock::time_point) override {
        const auto self = shared_from_this();
        if (done_) return;
        if (call_->services.gateway.is_cut_off() && !accepts_stale_) {
            respond(call_, cut_off());
            leave();
        } else if (unknown_endpoints(*call_) != nullptr) {
            finish(nullptr);
        }
    }
    void on_passed_over() override { finish(nullptr); }
    void on_end() override { finish(nullptr); }

private:
    void finish(const Matched* matched) {
        const auto self = shared_from_this();  // The hub's may be the last one.
        if (done_) return;
        const auto problem = recheck_access(*call_);
        if (problem) deny_request(call_, *problem);
        if (problem || answer_(call_, matched)) leave();
    }

    void leave() {
        if (std::exchange(done_, true)) return;
        call_->services.hub.remove(this);
        timer_.reset();
        place_.reset();
        call_->watching.reset();
    }

    CallPtr call_;
    Answer answer_;
    std::shared_ptr<void> place_;
    bool accepts_stale_;
    Timer timer_{};
    bool done_{};
};

// Whole revisions, so that `since` is a place to go on from; the rest is had by asking again.
Response poll_response(const std::vector<const Event*>& events, Position position,
                       Values values = Values::with, bool is_behind = false) {
    JsonWriter json;
    json.open('{').key("events").open('[');
    std::size_t count = 0;
    for (const auto* event : events) {
        const bool is_full = count >= poll_events_max || json.size() >= page_bytes_max;
        if (is_full && event->revision != events[count - 1]->revision) break;
        write_event(json, *event, values);
        ++count;
    }
    if (count < events.size()) position.revision = events[count - 1]->revision;
    json.close(']').number("since", position.revision).text("position", to_string(position));
    if (is_behind || count < events.size()) json.flag("more", true);
    auto response = json_response(200, json.close('}').take());
    response.applied = position.revision;
    return response;
}

// A stream that ends is opened again by the EventSource, with the same Last-Event-ID; by any other
// code than 200 it is told to give up.
void come_again(const CallPtr& call) {
    if (call->request.method == Method::head) return call->respond(stream_head());
    call->start_stream(stream_head(), {});
    call->write_stream(std::make_shared<const std::string>("retry: 1000\n\n"));
    call->end_stream();
}

void stopping(const CallPtr& call, const WatchRequest& asked) {
    if (asked.resumed) return come_again(call);
    respond(call, {ProblemCode::shutting_down, "the member is shutting down; use another member"});
}

// Returns null if it has responded with an error.
RequestSlot take_slot_or_respond(const CallPtr& call) {
    if (call->services.hub.stopped()) {
        respond(call,
                {ProblemCode::shutting_down, "the member is shutting down; use another member"});
        return nullptr;
    }
    auto slot = take_slot(*call);
    if (slot) return *std::move(slot);
    respond(call, slot.error());
    return nullptr;
}

Problem too_many_names() {
    return {ProblemCode::overloaded,
            "the watches on this member have reached the limit on watched names; watch fewer keys, "
            "prefixes or locks"};
}

void ask(const CallPtr& call, WatchRequest asked);

// Thousands may wait for the same, and a value may have 1 MiB: they share one answer.
void answer_poll(const CallPtr& call, const Matched& matched, Position end) {
    Budget& budget = call->services.answers;
    const Response& answer = matched.answer([&] {
        if (!budget.has_room_for(bytes_of(matched.events()))) return Response{.status = 503};
        Response shared = poll_response(matched.events(), end);
        shared.share = budget.take(shared.body.size());
        shared.shared_body = std::exchange(shared.body, {});
        return shared;
    });
    if (answer.status == 503) return respond(call, no_room_for_answer());
    call->respond(answer);
}

// To a poll whose `since` this member has not reached.
void answer_nothing_yet(const CallPtr& call, Position since) {
    Response nothing = poll_response({}, since);
    nothing.applied.reset();
    call->respond(std::move(nothing));
}

// False: nothing of it is new to the poll, which may have been ahead of this member.
bool end_poll(const CallPtr& call, const Matched* matched, Position since) {
    const Position end{call->services.hub.position(), call->services.gateway.history_id()};
    if (matched == nullptr) {
        end.revision < since.revision ? answer_nothing_yet(call, since)
                                      : call->respond(poll_response({}, end));
        return true;
    }
    const auto& events = matched->events();
    const auto first = std::ranges::upper_bound(events, since.revision, {}, &Event::revision);
    if (first == events.end()) return false;
    const Values values = values_for(call->parameters);
    if (first == events.begin() && values == Values::with) {
        answer_poll(call, *matched, end);
        return true;
    }
    const std::vector<const Event*> rest(first, events.end());
    call->services.answers.has_room_for(bytes_of(rest))
        ? call->respond(poll_response(rest, end, values))
        : respond(call, no_room_for_answer());
    return true;
}

void search_for_poll(const CallPtr& call, const WatchRequest& asked, const Start& start) {
    const auto events = select(asked.filter, start.piece.changes);
    const Position position{start.piece.through, call->services.gateway.history_id()};
    if (!events.empty()) {
        return answer_in_turn(
            call, bytes_of(events),
            [events, position, values = values_for(call->parameters),
             is_behind = position.revision < start.applied, owners = start.piece.changes] {
                return poll_response(events, position, values, is_behind);
            });
    }
    if (call->is_gone()) return;
    if (!start.piece.is_last) {
        WatchRequest rest = asked;
        rest.since = position;
        rest.is_confirmed = true;
        return ask(call, std::move(rest));
    }
    const auto left = left_until(asked.wait_end);
    const Position since = asked.since.value_or(position);
    if (left.count() == 0 && since.revision > start.applied) return answer_nothing_yet(call, since);
    if (left.count() == 0) return call->respond(poll_response(events, position));
    if (!call->services.hub.has_room_for(asked.filter)) return respond(call, too_many_names());
    auto place = take_slot_or_respond(call);
    if (place == nullptr) return;
    const auto answer = [since](const CallPtr& back, const Matched* matched) {
        return end_poll(back, matched, since);
    };
    std::make_shared<OnceWatcher>(call, answer, std::move(place), asked.accepts_stale)
        ->start(asked.filter, left, asked.attention);
}

void start_poll(const CallPtr& call, const WatchRequest& asked, const Start& start) {
    if (start.is_broken()) return respond(call, broken(start));
    const std::size_t weight = start.piece.weight_from(0, asked.filter);
    if (weight == 0) return search_for_poll(call, asked, start);
    Start later = start;
    later.piece.is_last = false;  // Changes pass the hub until its turn comes.
    call->services.mailbox.in_turn(weight, [call, asked, later = std::move(later)] {
        if (!call->is_gone()) search_for_poll(call, asked, later);
    });
}

void start_stream(const CallPtr& call, const WatchRequest& asked, const Start& start) {
    std::string first;
    if (start.is_broken() && !asked.resumed) return respond(call, broken(start));
    // Behind `since` the stream begins, however far this member has come.
    const Revision revision = asked.since && !start.is_broken() ? asked.revision() : start.applied;
    if (call->request.method == Method::head) {
        Response head = stream_head();
        head.applied = revision;
        return call->respond(std::move(head));
    }
    const Position position{start.applied, call->services.gateway.history_id()};
    if (start.is_broken()) {
        // An EventSource gives up on other codes than 200, so it is told in the stream.
        JsonWriter json;
        json.open('{').number("revision", start.applied);
        json.number("oldest_revision", start.floor);
        json.text("reason", start.foreign ? "other-cluster" : "compacted").close('}');
        // What is there comes next, and only then is there a position to come back to.
        const auto id = start.there ? std::nullopt : std::optional(position);
        first = stream_event("reset", json.take(), id);
    } else if (!asked.since && !start.there) {
        first = stream_event("bookmark", position_data(start.applied), position);
    }
    // Browsers would wait three seconds before they come again.
    if (call->has_unnamed_events) first.insert(0, "retry: 500\n\n");
    if (call->services.hub.stopped()) return stopping(call, asked);
    if (!call->services.hub.has_room_for(asked.filter))
        return asked.resumed ? come_again(call) : respond(call, too_many_names());
    NewStream stream{
        .call = call,
        .filter = asked.filter,
        .place = asked.place,
        .attention = asked.attention,
        .revision = revision,
        .first = std::move(first),
        .is_far_behind = start.floor > 0 && revision < std::midpoint(start.floor, start.applied),
        .heartbeat = asked.heartbeat,
        .accepts_stale = asked.accepts_stale,
        .is_confirmed = asked.is_linearizable};
    if (start.there) return begin_stream(std::move(stream), asked.snapshot, *start.there);
    begin_stream(std::move(stream), start.piece);
}

// Most likely this member has not come as far as `since` in time.
void not_there_yet(const CallPtr& call, const WatchRequest& asked, core::Failure failure) {
    if (asked.resumed && !asked.wait) return come_again(call);
    if (!asked.wait || !asked.since || asked.is_linearizable ||
        failure.kind != core::Failure::Kind::timed_out) {
        return respond_to_failure(call, failure);
    }
    answer_nothing_yet(call, *asked.since);
}

void ask_now(const CallPtr& call, const WatchRequest& asked) {
    auto& gateway = call->services.gateway;
    // What counts in another history is nothing to wait for.
    const bool counts = asked.since && !asked.since->contradicts(gateway.history_id());
    const core::ReadOptions options{
        // What is there is to be what is there now; who resumes has seen it.
        .stale = (!asked.is_linearizable || asked.is_confirmed) &&
                 (asked.snapshot == nullptr || (counts && !asked.begins_anew)),
        // A poll may wait for minutes. It does so in the hub, where it leaves with its client.
        .min_revision = counts && !asked.wait ? asked.revision() : 0,
        .timeout = asked.wait && !asked.is_linearizable ? left_until(asked.wait_end)
                                                        : call->services.options.request_timeout,
        .watches = true};
    query(
        call, options,
        [call, asked, &gateway](const Machine& state) {
            return start_at(state, asked, gateway.history_id(), call->auth);
        },
        [asked, is_stale = options.stale](const CallPtr& back, const Start& start,
                                          Revision applied) {
            back->services.hub.advance(applied);
            if (asked.wait) return start_poll(back, asked, start);
            if (!start.there || !is_stale) return start_stream(back, asked, start);
            WatchRequest anew = asked;
            anew.begins_anew = true;
            ask_now(back, anew);
        },
        [asked](const CallPtr& back, core::Failure failure) {
            not_there_yet(back, asked, failure);
        });
}

void ask(const CallPtr& call, WatchRequest asked) {
    // "From now on" must not be overtaken by a write, and reads no history.
    if (!asked.since && asked.snapshot == nullptr) return ask_now(call, asked);
    call->services.hub.start_limiter().schedule(
        call, [call, asked = std::move(asked)] { ask_now(call, asked); });
}

void open_watch(const CallPtr& call, WatchRequest asked) {
    core::WatchFilter part = readable_part(asked.filter, *call->auth.principal.rights);
    // A second look may find the right, and then it begins again.
    if (part == core::WatchFilter{})
        return require_rights(call, {first_need_of(asked.filter)}, watch);
    bind_to_rights(*call, std::exchange(asked.filter, part), part);
    if (call->services.gateway.is_cut_off() && !asked.accepts_stale) {
        const bool is_event_source = !asked.wait && (asked.resumed || call->has_unnamed_events);
        return is_event_source ? come_again(call) : respond(call, cut_off());
    }
    if (asked.wants_snapshot)
        asked.snapshot = std::make_shared<const core::WatchSnapshot>(asked.filter);
    // Before it costs the core anything. A poll that finds something does not wait.
    if (!asked.wait && call->request.method != Method::head) {
        if (call->services.hub.stopped()) return stopping(call, asked);
        asked.place = take_slot_or_respond(call);
        if (asked.place == nullptr) return;
        Budget& filters = call->services.hub.filter_budget();
        const std::size_t bytes =
            call->request.body.size() + asked.filter.names() * sizeof(std::string);
        if (!filters.has_room_for(bytes)) return respond(call, too_many_names());
        if (auto share = filters.take(bytes))
            asked.place = std::make_shared<std::pair<RequestSlot, RequestSlot>>(asked.place, share);
    }
    if (asked.wait) OnceWatcher::announce(*call);
    asked.attention = call->services.hub.attend();
    ask(call, std::move(asked));
}

}  // namespace

void watch(const CallPtr& call) {
    auto parsed = parse_watch(*call);
    if (!parsed) return respond(call, parsed.error());
    if (!parsed->since_point) return open_watch(call, *std::move(parsed));
    const core::WatchFilter& filter = parsed->filter;
    const bool is_prefix = filter.keys.empty();
    resolve_points(call, {is_prefix ? filter.prefixes.front() : filter.keys.front(), is_prefix},
                   {parsed->since_point},
                   [asked = *parsed](const CallPtr& back, const ResolvedPoints& revisions) {
                       WatchRequest resolved = asked;
                       resolved.since = Position{*revisions[0]};
                       open_watch(back, std::move(resolved));
                   });
}

void stream_events(const CallPtr& call) {
    call->has_unnamed_events = true;
    watch(call);
}

namespace {

struct KeySeen {
    Ptr<KeyValue> value{};
    Revision revision{};
};

void tell_key(const CallPtr& call, const KeySeen& seen, const KeyConditions& conditions) {
    answer_in_turn(call, conditions.bytes_of(seen.value), [call, seen, conditions] {
        Response response = key_response(*call, seen.value, conditions);
        response.applied = seen.revision;
        return response;
    });
}

// Whether the key became something that its conditions let through. `seen` becomes the latest that
// they do, for one that was deleted may be back already; else what the key is now.
bool differs(const Matched& matched, const KeyConditions& conditions, KeySeen& seen) {
    bool has_differed = false;
    for (const Event* event : matched.events()) {
        const auto* put = std::get_if<statemachine::KeyPutEvent>(&event->body);
        const Ptr<KeyValue> value = put != nullptr ? put->value : nullptr;
        const bool is_other = !conditions.is_unchanged(value);
        if (is_other || !has_differed) seen = {value, event->revision};
        has_differed = has_differed || is_other;
    }
    return has_differed;
}

}  // namespace

void wait_for_key(const CallPtr& call, core::ReadOptions options, const KeyConditions& conditions,
                  milliseconds wait) {
    options.watches = true;
    OnceWatcher::announce(*call);
    query(
        call, options, [call](const Machine& state) { return state.key(call->name); },
        [conditions, wait_end = steady_clock::now() + wait, accepts_stale = options.stale,
         attention = call->services.hub.attend()](const CallPtr& back, const Ptr<KeyValue>& value,
                                                  Revision applied) {
            back->services.hub.advance(applied);
            const auto left = left_until(wait_end);
            if (!conditions.is_unchanged(value) || left.count() == 0)
                return tell_key(back, {value, applied}, conditions);
            auto place = take_slot_or_respond(back);
            if (place == nullptr) return;
            const auto answer = [conditions, seen = KeySeen{value, applied}](
                                    const CallPtr& asker, const Matched* matched) mutable {
                if (matched != nullptr && !differs(*matched, conditions, seen)) return false;
                if (matched == nullptr) seen.revision = asker->services.hub.position();
                tell_key(asker, seen, conditions);
                return true;
            };
            std::make_shared<OnceWatcher>(back, answer, std::move(place), accepts_stale)
                ->start(core::WatchFilter{.keys = {back->name}}, left, attention);
        });
}

}  // namespace gavel::api
