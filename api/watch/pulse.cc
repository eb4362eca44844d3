// This file implements GET /v1/pulse, a stream for user interfaces. It reports that something
// changed, but not what, so its size does not depend on the write rate.

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "api/access/authorisation.h"
#include "api/access/limits.h"
#include "api/durations.h"
#include "api/numbers.h"
#include "api/resources/health.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/filters.h"
#include "api/watch/watch_stream.h"
#include "statemachine/locks/lock_activity.h"
#include "statemachine/rows/digest.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::Revision;
using statemachine::SessionId;

constexpr int samples_per_beat = 5;
constexpr std::size_t pulse_leases_max = 16;
// A sample runs on the core thread and reads the history of each named key.
constexpr std::size_t named_keys_max = 16;

// The keys, lock and session that the request names individually and that the caller may read.
struct NamedTargets {
    std::vector<std::string> keys{};
    std::string lock{};  // This is empty if no lock is named.
    // This is 0 if no session is named. Each sample checks the caller's right to it.
    SessionId session{};
};

// A sample of the state that watch events do not cover. The stream does not report a schema or a
// session key that appears and disappears within one interval, a new leader_start, or that a free
// lock was forgotten. It closes when the member installs a snapshot.
struct PulseSample {
    bool is_touched{};  // A lock has changed since the previous sample.
    std::uint64_t digest{};
    // The stream reports the leases of these sessions.
    std::map<SessionId, statemachine::DurationMs> ttls{};
};

// Hashes the schemas that govern the keys, and the length of their retained history.
void hash_key_metadata(const Machine& state, const std::vector<std::string>& keys,
                       statemachine::Digest& digest) {
    if (keys.empty()) return;
    const auto schemas = state.schemas();
    for (const std::string& key : keys) {
        digest.number(state.key_changes(key, state.revision() + 1, SIZE_MAX).changes.size());
        for (const auto& schema : schemas) {
            if (key.starts_with(schema->prefix)) digest.number(schema->revision);
        }
    }
}

// This reveals no more than GET /v1/sessions/{id} would.
void add_session(const Machine& state, const AuthContext& auth, SessionId id, Revision since,
                 PulseSample& sample) {
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    const Principal principal = identify(*state.access(), auth.credentials);
    const bool sees_all = principal.rights->allows_all(Realm::locks, verb::read, {});
    const auto session = state.session(id);
    if (session == nullptr || (!sees_all && state.denial_of_keep_alive(principal.caller, id)))
        return;
    sample.ttls[id] = session->ttl;
    // Other callers may use an anonymous session for names that this caller may not see.
    const bool is_fully_visible = sees_all || session->owner != statemachine::anonymous_id;
    sample.digest += 1 + (is_fully_visible ? state.key_count_of(id) : 0);
    sample.is_touched =
        sample.is_touched ||
        state.lock_activity().any_since(since, [&](std::string_view lock, SessionId by) {
            return by == id &&
                   (is_fully_visible ||
                    principal.rights->allows(Realm::locks, verb::read | verb::acquire, lock));
        });
}

void add_holders(const Machine& state, const std::string& name, PulseSample& sample) {
    const auto lock = state.lock(name, {.holders = pulse_leases_max, .waiters = 0});
    if (!lock) return;
    for (const auto& holder : lock->holders) {
        if (const auto session = state.session(holder->session))
            sample.ttls[session->id] = session->ttl;
    }
}

// This runs on the core thread.
PulseSample take_pulse_sample(const Machine& state, const AuthContext& auth,
                              const core::WatchFilter& filter, const NamedTargets& targets,
                              Revision since) {
    statemachine::Digest digest;
    hash_key_metadata(state, targets.keys, digest);
    const auto is_watched = [&](std::string_view lock, SessionId) {
        return filter.matches_lock(lock);
    };
    const bool has_locks = !filter.locks.empty() || !filter.lock_names.empty();
    PulseSample sample{
        .is_touched = has_locks && state.lock_activity().any_since(since, is_watched),
        .digest = digest.value()};
    if (targets.session != 0) add_session(state, auth, targets.session, since, sample);
    add_holders(state, targets.lock, sample);
    return sample;
}

class Pulse final : public Stream {
public:
    Pulse(NewStream& stream, NamedTargets targets) : Stream(stream), targets_(std::move(targets)) {}

    void on_passed_over() override { has_changes_ = true; }
    void on_access_changed() override {
        Stream::on_access_changed();
        has_changes_ = true;
    }

private:
    // A pulse has no position, so it never receives events or bookmarks.
    bool has_caught_up() const override { return false; }
    void meanwhile(const Matched&) override { has_changes_ = true; }
    void on_drained() override {}
    void begin() override { tick(); }

    std::shared_ptr<Pulse> self() { return std::static_pointer_cast<Pulse>(shared_from_this()); }
    void send_event(std::string_view name, std::string_view data) {
        if (!gone()) send(stream_event(name, data, std::nullopt));
    }

    void tick() {
        if (gone()) return;
        if (ticks_++ % samples_per_beat == 0) {
            request_status();
            request_leases();
        }
        request_sample();
        timer_ = call()->services.mailbox.after(
            call()->services.options.beat_interval / samples_per_beat,
            [weak = std::weak_ptr(self())] {
                if (const auto pulse = weak.lock()) pulse->tick();
            });
    }

    // The beat passes through the core thread, so it stops if that thread hangs.
    void request_status() {
        if (std::exchange(awaits_status_, true)) return;
        look_at_status(call(), [pulse = self()](const CallPtr&, const core::Status& status) {
            pulse->awaits_status_ = false;
            pulse->send_status(status);
        });
    }

    void send_status(const core::Status& status) {
        if (gone()) return;
        if (filter().members && !status.lacks_state) {
            std::string health = health_json(*call(), status);
            if (health != health_) send_event("health", health_ = std::move(health));
        }
        const Services& services = call()->services;
        JsonWriter json;
        json.open('{').text("time", format_time(services.gateway.time()));
        json.text("cluster_id", status.cluster_id);
        if (const auto& name = services.options.cluster_name; !name.empty())
            json.text("cluster_name", name);
        json.number("leader_id", status.leader_id).flag("ready", status.ready);
        send_event("beat", json.close('}').take());
    }

    void request_sample() {
        const bool has_advanced = call()->services.gateway.applied() != sampled_at_;
        if ((!has_changes_ && !has_advanced) || std::exchange(awaits_sample_, true)) return;
        query(
            call(), {.stale = true, .timeout = call()->services.options.request_timeout},
            [pulse = self(), since = sampled_at_](const Machine& state) {
                return take_pulse_sample(state, pulse->call()->auth, pulse->filter(),
                                         pulse->targets_, since);
            },
            [pulse = self()](const CallPtr&, const PulseSample& sample, Revision applied) {
                pulse->on_sample(sample, applied);
            },
            [pulse = self()](const CallPtr&, core::Failure) { pulse->awaits_sample_ = false; });
    }

    void on_sample(const PulseSample& sample, Revision applied) {
        awaits_sample_ = false;
        sampled_at_ = applied;
        const PulseSample before = std::exchange(last_, sample);
        if (std::exchange(has_changes_, false) || sample.is_touched ||
            before.digest != sample.digest)
            send_event("changed", position_data(applied));
        if (before.ttls != sample.ttls) request_leases();
    }

    void request_leases() {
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
                        pulse->send_event("leases", json.close(']').close('}').take());
                    });
    }

    const NamedTargets targets_;
    Timer timer_{};
    std::uint64_t ticks_{};
    Revision sampled_at_{};
    PulseSample last_{};
    std::string health_{};
    // This starts as true, so a client that reads after the first `changed` event misses nothing.
    bool has_changes_ = true;
    bool awaits_status_{};
    bool awaits_sample_{};
    bool awaits_leases_{};
};

// This reads the parameters again, because a tidy filter omits the names that a prefix covers.
NamedTargets named_targets_of(const Call& call, const core::WatchFilter& readable,
                              SessionId session) {
    NamedTargets targets{.session = session};
    for (const std::string& key : call.parameters.all("key")) {
        const bool is_new = !std::ranges::contains(targets.keys, key);
        if (is_new && targets.keys.size() < named_keys_max &&
            readable.matches(statemachine::KeyDeletedEvent{.key = key}))
            targets.keys.push_back(key);
    }
    const auto* lock = call.parameters.find("lock");
    if (lock != nullptr && readable.matches_lock(*lock)) targets.lock = *lock;
    return targets;
}

// The filter may be empty, but even beats require the right to read something.
void bind_pulse_to_rights(Call& call, const core::WatchFilter& requested,
                          const core::WatchFilter& part) {
    bind_to_rights(call, requested, part);
    call.auth.keeps_filter =
        [inner = std::move(call.auth.keeps_filter)](const statemachine::Rights& rights) {
            return inner(rights) && may_read_something(rights);
        };
}

}  // namespace

void get_pulse(const CallPtr& call) {
    RequestReader request(*call);
    const core::WatchFilter requested = request.take(parse_watch_filter(*call));
    const SessionId session = request.session(0).value_or(0);
    if (request.problem()) return respond(call, *request.problem());
    // The refresh may find a new right, and the handler then starts again.
    if (!may_read_something(*call->auth.principal.rights))
        return require_rights(call, {first_need_of(match_all_filter())}, get_pulse);

    const core::WatchFilter part = readable_part(requested, *call->auth.principal.rights);
    bind_pulse_to_rights(*call, requested, part);
    if (call->request.method == Method::head) return call->respond(stream_head());
    WatchHub& hub = call->services.hub;
    if (hub.stopped())
        return respond(
            call, {ProblemCode::shutting_down, "the member is shutting down; use another member"});
    auto slot = take_slot(*call);
    if (!slot) return respond(call, slot.error());
    NewStream stream{.call = call,
                     .filter = part,
                     .place = *std::move(slot),
                     .attention = hub.attend(),
                     .revision = call->revision,
                     .accepts_stale = true};
    if (!hub.has_room_for(part))
        return respond(
            call,
            {ProblemCode::overloaded,
             "too many event streams are open on this member; retry later or use another member"});
    const auto pulse = std::make_shared<Pulse>(stream, named_targets_of(*call, part, session));
    pulse->start(std::move(stream));
}

}  // namespace gavel::api
