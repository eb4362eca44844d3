// GET /v1/pulse: a stream for those who show the state to people. It says that something has
// changed and not what, so it costs the same few bytes however much is written.

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "api/durations.h"
#include "api/numbers.h"
#include "api/resources/health.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/filter_asked_for.h"
#include "api/watch/watch_rights.h"
#include "api/watch/watch_stream.h"
#include "statemachine/locks/touches.h"
#include "statemachine/rows/digest.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::Revision;
using statemachine::SessionId;

constexpr int looks_per_beat = 5;
constexpr std::size_t leases_of_a_pulse_max = 16;
// A look runs on the core thread, and goes through the past of each.
constexpr std::size_t singled_keys_max = 16;

// What was named one by one, and may be read.
struct Singled {
    std::vector<std::string> keys{};
    std::string lock{};   // Empty: none.
    SessionId session{};  // 0: none. Each look judges the right to it.
};

// What a look finds, of which no event tells.
// The stream does not report a schema or a session key that appears and disappears within one
// interval, a new leader_start, or that a free lock was forgotten. It closes when the member
// installs a snapshot.
struct Sighting {
    bool is_touched{};  // A lock, since the last look.
    std::uint64_t digest{};
    std::map<SessionId, statemachine::DurationMs> ttls{};  // Of those whose leases are told.
};

// What governs the keys, and how much of their past is kept.
void add_surroundings(const Machine& state, const std::vector<std::string>& keys,
                      statemachine::Digest& digest) {
    if (keys.empty()) return;
    const auto schemas = state.schemas();
    for (const std::string& key : keys) {
        digest.number(state.key_changes(key, state.applied() + 1, SIZE_MAX).changes.size());
        for (const auto& schema : schemas) {
            if (key.starts_with(schema->prefix)) digest.number(schema->revision);
        }
    }
}

// As much as GET /v1/sessions/{id} would tell.
void add_session(const Machine& state, const Pass& pass, SessionId id, Revision since,
                 Sighting& sighting) {
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    const Identified who = identify(*state.access(), pass.shown);
    const bool sees_all = who.rights->allows_all(Realm::locks, verb::read, {});
    const auto session = state.session(id);
    if (session == nullptr || (!sees_all && state.denial_of_keep_alive(who.caller, id))) return;
    sighting.ttls[id] = session->ttl;
    // Others may use a session of anonymous, for names that this caller may not know.
    const bool is_whole = sees_all || session->owner != statemachine::anonymous_id;
    sighting.digest += 1 + (is_whole ? state.key_count_of(id) : 0);
    sighting.is_touched =
        sighting.is_touched ||
        state.touches().any_since(since, [&](std::string_view lock, SessionId by) {
            return by == id &&
                   (is_whole || who.rights->allows(Realm::locks, verb::read | verb::acquire, lock));
        });
}

void add_holders(const Machine& state, const std::string& name, Sighting& sighting) {
    const auto lock = state.lock(name, {.holders = leases_of_a_pulse_max, .waiters = 0});
    if (!lock) return;
    for (const auto& holder : lock->holders) {
        if (const auto session = state.session(holder->session))
            sighting.ttls[session->id] = session->ttl;
    }
}

// On the core thread.
Sighting sight(const Machine& state, const Pass& pass, const WatchFilter& filter,
               const Singled& singled, Revision since) {
    statemachine::Digest digest;
    add_surroundings(state, singled.keys, digest);
    const auto is_meant = [&](std::string_view lock, SessionId) {
        return filter.matches_lock(lock);
    };
    const bool has_locks = !filter.locks.empty() || !filter.lock_names.empty();
    Sighting sighting{.is_touched = has_locks && state.touches().any_since(since, is_meant),
                      .digest = digest.value()};
    if (singled.session != 0) add_session(state, pass, singled.session, since, sighting);
    add_holders(state, singled.lock, sighting);
    return sighting;
}

class Pulse final : public Stream {
public:
    Pulse(NewStream& given, Singled singled) : Stream(given), singled_(std::move(singled)) {}

    void on_passed_over() override { has_news_ = true; }
    void on_access_changed() override {
        Stream::on_access_changed();
        has_news_ = true;
    }

private:
    // It has no position, so it never is sent events or bookmarks.
    bool has_caught_up() const override { return false; }
    void meanwhile(const Matched&) override { has_news_ = true; }
    void on_drained() override {}
    void begin() override { go_on(); }

    std::shared_ptr<Pulse> self() { return std::static_pointer_cast<Pulse>(shared_from_this()); }
    void tell(std::string_view name, std::string_view data) {
        if (!gone()) send(stream_event(name, data, std::nullopt));
    }

    void go_on() {
        if (gone()) return;
        if (turns_++ % looks_per_beat == 0) {
            beat();
            ask_for_leases();
        }
        look();
        timer_ =
            call()->services.mailbox.after(call()->services.options.beat_interval / looks_per_beat,
                                           [weak = std::weak_ptr(self())] {
                                               if (const auto pulse = weak.lock()) pulse->go_on();
                                           });
    }

    // It goes through the core thread, so a member whose core hangs falls silent.
    void beat() {
        if (std::exchange(awaits_status_, true)) return;
        look_at_status(call(), [pulse = self()](const CallPtr&, const core::Status& status) {
            pulse->awaits_status_ = false;
            pulse->tell_status(status);
        });
    }

    void tell_status(const core::Status& status) {
        if (gone()) return;
        if (filter().members && !status.lacks_state) {
            std::string health = health_json(*call(), status);
            if (health != health_) tell("health", health_ = std::move(health));
        }
        const Services& services = call()->services;
        JsonWriter json;
        json.open('{').text("time", format_time(services.gateway.time()));
        json.text("cluster_id", status.cluster_id);
        if (const auto& name = services.options.cluster_name; !name.empty())
            json.text("cluster_name", name);
        json.number("leader_id", status.leader_id).flag("ready", status.ready);
        tell("beat", json.close('}').take());
    }

    void look() {
        const bool has_moved = call()->services.gateway.applied() != looked_at_;
        if ((!has_news_ && !has_moved) || std::exchange(awaits_look_, true)) return;
        query(
            call(), {.stale = true, .timeout = call()->services.options.request_timeout},
            [pulse = self(), since = looked_at_](const Machine& state) {
                return sight(state, pulse->call()->pass, pulse->filter(), pulse->singled_, since);
            },
            [pulse = self()](const CallPtr&, const Sighting& found, Revision applied) {
                pulse->on_sighting(found, applied);
            },
            [pulse = self()](const CallPtr&, core::Failure) { pulse->awaits_look_ = false; });
    }

    void on_sighting(const Sighting& found, Revision applied) {
        awaits_look_ = false;
        looked_at_ = applied;
        const Sighting before = std::exchange(last_, found);
        if (std::exchange(has_news_, false) || found.is_touched || before.digest != found.digest)
            tell("changed", position_data(applied));
        if (before.ttls != found.ttls) ask_for_leases();
    }

    void ask_for_leases() {
        if (gone() || last_.ttls.empty() || std::exchange(awaits_leases_, true)) return;
        std::vector<SessionId> sessions;
        sessions.reserve(last_.ttls.size());
        for (const auto& [session, ttl] : last_.ttls) sessions.push_back(session);
        with_leases(call(), std::move(sessions),
                    [pulse = self(), ttls = last_.ttls](const core::Leases& leases) {
                        pulse->awaits_leases_ = false;
                        JsonWriter json;
                        json.open('{').key("sessions").open('[');
                        for (const auto& [session, ttl] : ttls) {
                            json.open('{').text("id", session_id(session));
                            json.text("ttl", format_duration(std::chrono::milliseconds(ttl)));
                            write_expires_in(json, leases, session);
                            json.close('}');
                        }
                        pulse->tell("leases", json.close(']').close('}').take());
                    });
    }

    const Singled singled_;
    Timer timer_{};
    std::uint64_t turns_{};
    Revision looked_at_{};
    Sighting last_{};
    std::string health_{};
    bool has_news_ = true;  // Whoever reads after the first `changed` misses nothing.
    bool awaits_status_{};
    bool awaits_look_{};
    bool awaits_leases_{};
};

// A tidy filter has lost the names that a prefix covers.
Singled singled_out(const Call& call, const WatchFilter& readable, SessionId session) {
    Singled singled{.session = session};
    for (const std::string& key : call.parameters.all("key")) {
        const bool is_new = std::ranges::find(singled.keys, key) == singled.keys.end();
        if (is_new && singled.keys.size() < singled_keys_max &&
            readable.matches(statemachine::KeyDeletedEvent{.key = key}))
            singled.keys.push_back(key);
    }
    const auto* lock = call.parameters.find("lock");
    if (lock != nullptr && readable.matches_lock(*lock)) singled.lock = *lock;
    return singled;
}

// Its filter may be empty, and a beat is still not for everybody.
void bind_pulse_to_rights(Call& call, const WatchFilter& asked, const WatchFilter& part) {
    bind_to_rights(call, asked, part);
    call.pass.still_fits =
        [fits = std::move(call.pass.still_fits)](const statemachine::Rights& rights) {
            return fits(rights) && may_read_something(rights);
        };
}

}  // namespace

void get_pulse(const CallPtr& call) {
    const auto asked = filter_asked_for(*call);
    if (!asked) return respond(call, asked.error());
    const auto* named = call->parameters.find("session");
    const auto session = named != nullptr ? parse_session_id(*named) : std::optional<SessionId>(0);
    if (!session)
        return respond(call, bad_parameter("session", "must be a session ID such as s123"));
    // A second look may find a right, and then it begins again.
    if (!may_read_something(*call->pass.who.rights))
        return require(call, {first_need_of(all_there_is())}, get_pulse);

    const WatchFilter part = readable_part(*asked, *call->pass.who.rights);
    bind_pulse_to_rights(*call, *asked, part);
    if (call->request.method == Method::head) return call->respond(stream_head());
    WatchHub& hub = call->services.hub;
    if (hub.stopped())
        return respond(
            call, {ProblemCode::shutting_down, "the member is shutting down; use another member"});
    NewStream stream{.call = call,
                     .filter = part,
                     .place = call->services.watches.take(),
                     .attention = hub.attend(),
                     .revision = call->revision};
    if (stream.place == nullptr || !hub.has_room_for(part))
        return respond(
            call,
            {ProblemCode::overloaded,
             "too many event streams are open on this member; retry later or use another member"});
    const auto pulse = std::make_shared<Pulse>(stream, singled_out(*call, part, *session));
    pulse->start(std::move(stream));
}

}  // namespace gavel::api
