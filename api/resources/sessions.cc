#include <algorithm>

#include "api/access/authorisation.h"
#include "api/consul/entries.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/legacy/ask_first.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/holders.h"
#include "api/resources/resources.h"
#include "api/resources/session_match.h"
#include "api/watch/event_text.h"
#include "api/write/deduplication.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Session;
using statemachine::SessionId;
using std::chrono::milliseconds;

// What a session's JSON is made of, copied out of the state.
struct SessionView {
    Ptr<Session> session{};  // Null: there is none.
    std::vector<std::string> held{};
    std::vector<std::string> waiting{};
    std::size_t held_count{};
    std::size_t waiting_count{};
    std::size_t keys{};
    statemachine::Revision leader_start{};
    statemachine::Revision revision{};  // Of the state.
    std::string identity{};             // Empty: anonymous, or gone.
    bool is_partial{};
    std::optional<statemachine::Denied> denied{};

    std::size_t bytes() const {
        return session ? session->metadata.size() + (held.size() + waiting.size()) * item_bytes : 0;
    }
};

// Whoever looks at many sessions must not hold up everybody else.
constexpr std::size_t names_shown_in_a_list = 16;

SessionView view(const Machine& state, SessionId id, std::size_t names = SIZE_MAX) {
    SessionView view{.session = state.session(id),
                     .leader_start = state.globals().leader_start,
                     .revision = state.revision()};
    if (view.session == nullptr) return view;
    view.held = state.held_by(id, names);
    view.waiting = state.waited_for_by(id, names);
    view.held_count = state.held_count_of(id);
    view.waiting_count = state.waited_for_count_of(id);
    view.keys = state.key_count_of(id);
    if (view.session->owner != statemachine::anonymous_id) {
        const auto owner = state.access()->rights_of(view.session->owner);
        if (owner != nullptr) view.identity = owner->identity().name;
    }
    return view;
}

// Locks show the sessions around them anyway.
bool sees_all_sessions(const statemachine::Rights& rights) {
    return rights.allows_all(statemachine::Realm::locks, statemachine::verb::read, {});
}

// Others may have used a session of anonymous, for names that this caller may not know.
SessionView view_for(const statemachine::Rights& rights, const Machine& state, SessionId id,
                     std::size_t names = SIZE_MAX) {
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    SessionView shown = view(state, id, names);
    if (shown.session == nullptr || sees_all_sessions(rights) ||
        shown.session->owner != statemachine::anonymous_id) {
        return shown;
    }
    const auto is_hidden = [&](const std::string& lock) {
        return !rights.allows(Realm::locks, verb::read | verb::acquire, lock);
    };
    std::erase_if(shown.held, is_hidden);
    std::erase_if(shown.waiting, is_hidden);
    shown.held_count = shown.held.size();
    shown.waiting_count = shown.waiting.size();
    shown.keys = 0;
    shown.is_partial = true;
    return shown;
}

SessionView take_session(const Machine& state, const Call& call, SessionId id) {
    const Principal who = identify(*state.access(), call.auth.credentials);
    const auto denied = state.denial_of_keep_alive(who.caller, id);
    if (denied && !sees_all_sessions(*who.rights)) return {.denied = denied};
    return view_for(*who.rights, state, id);
}

struct SessionList {
    std::vector<SessionView> views{};  // One more than the page has, if there are more.
    bool is_partial{};
    std::size_t total{};      // This is not counted for a partial list.
    SessionId examined_to{};  // A search stopped after this session; 0 if it did not stop early.

    std::size_t bytes() const { return bytes_to_tell(views); }
};

SessionList take_sessions(const Machine& state, const Call& call, SessionId after,
                          std::size_t limit, const SessionMatch& match) {
    const auto rights = rights_in(state, call.auth);
    SessionList list{.is_partial = !sees_all_sessions(*rights)};
    std::size_t left = match.examined_for(limit + 1);
    // Returns whether to go on.
    const auto examine = [&](SessionId id, const Session* session) {
        if (match.selects(id, session))
            list.views.push_back(view_for(*rights, state, id, names_shown_in_a_list));
        if (--left == 0) list.examined_to = id;
        return left > 0 && list.views.size() <= limit;
    };
    if (list.is_partial) {
        if (!may_list_own_sessions(*rights)) return list;
        for (const SessionId id : state.sessions_of(rights->id(), after, left)) {
            if (!examine(id, state.session(id).get())) break;
        }
        return list;
    }
    const auto& sessions = state.sessions();
    list.total = sessions.size();
    for (auto at = sessions.upper_bound(after); at != sessions.end(); ++at) {
        if (!examine(at->first, at->second.get())) break;
    }
    return list;
}

void write_session(JsonWriter& json, const SessionView& view, const core::Leases& leases,
                   bool listed = false) {
    static_assert(fields_of<Session> == 14);
    const auto& session = *view.session;
    json.open('{').text("id", session_id(session.id)).text("name", session.name);
    json.text("ttl", format_duration(milliseconds(session.ttl)));
    json.text("lock_delay", format_duration(milliseconds(session.lock_delay)));
    json.raw("metadata", session.metadata.empty() ? "{}" : session.metadata);
    write_identity(json, view.identity);
    if (session.ends_with_locks) json.flag("ends_with_locks", true);
    if (session.consul) json.text("consul_id", consul::uuid_of(session.id));
    write_dismissal(json, session);
    json.text("created_at", format_time(session.created_at));
    write_expires_in(json, leases, session.id);
    json.number("leader_start", view.leader_start);
    json.texts("held", view.held);
    json.number("held_count", view.held_count);
    json.texts("waiting", view.waiting);
    json.number("waiting_count", view.waiting_count);
    json.number("keys", view.keys);
    if (!listed) json.number("revision", view.revision);  // A list says it once.
    json.close('}');
}

Response sessions_listed(const Call& call, const SessionList& list, const core::Leases& leases,
                         std::size_t limit) {
    const auto& views = list.views;
    JsonWriter json;
    json.open('{').number("revision", call.revision);
    if (!list.is_partial) json.number("total", list.total);
    json.key("sessions").open('[');
    std::size_t count = 0;
    for (; count < std::min(limit, views.size()) && json.size() < page_bytes_max; ++count) {
        write_session(json, views[count], leases, true);
    }
    const SessionId last = views.size() > count ? views[count - 1].session->id : list.examined_to;
    return mark_partial_if(list.is_partial,
                           end_page(json, call, last != 0 ? session_id(last) : ""));
}

Problem not_found(SessionId id) {
    return to_problem(statemachine::Outcome(statemachine::SessionNotFound{id}));
}

// The id in the path. What is no id at all names no session, and is answered so.
std::optional<SessionId> session_of(const CallPtr& call) {
    const auto id = parse_session_id(call->name);
    if (!id) {
        respond(call, {ProblemCode::session_not_found,
                       "a session ID must be 's' followed by a number, such as s123"});
    }
    return id;
}

Result<statemachine::OpenSession, Problem> parse_open(const Call& call) {
    static_assert(fields_of<statemachine::OpenSession> == 6);
    const auto& options = call.services.options;
    statemachine::OpenSession command{.ttl = options.ttl_default.count()};
    const BodyField table[] = {
        {"name", as::Text{command.name, check_label}},
        {"ttl", as::Duration{command.ttl, options.ttl_min, options.ttl_max}},
        {"lock_delay", as::Duration{command.lock_delay, {}, options.lock_delay_max}},
        {"metadata", as::Metadata{command.metadata}},
        {"ends_with_locks", as::Flag{command.ends_with_locks}},
    };
    const auto fields = read_body(call.request.body, table, {.may_be_empty = true});
    if (!fields) return fields.error();
    return command;
}

// Of a session that is gone, or could not be read, only the ID is known.
Response opened(SessionId id, const SessionView& view, const core::Leases& leases) {
    JsonWriter json;
    if (view.session != nullptr) {
        write_session(json, view, leases);
    } else {
        write_expires_in(json.open('{').text("id", session_id(id)), leases, id);
        json.close('}');
    }
    auto response = json_response(201, json.take());
    response.add("Location", "/v1/sessions/" + session_id(id));
    return response;
}

// A session that was just made has its whole time before it; how much is left of it when the
// request is repeated the leader knows.
void answer_opened(const CallPtr& call, SessionId id, const core::Executed& executed) {
    const core::ReadOptions here{.stale = true,
                                 .min_revision = executed.revision,
                                 .timeout = call->services.options.request_timeout};
    query(
        call, here,
        [call, id](const Machine& state) {
            return view_for(*rights_in(state, call->auth), state, id);
        },
        [id, repeated = executed.repeated](const CallPtr& back, const SessionView& found,
                                           std::uint64_t applied) {
            const auto answer = [back, id, found, applied](const core::Leases& leases) {
                auto response = opened(id, found, leases);
                response.applied = applied;
                back->respond(std::move(response));
            };
            if (found.session == nullptr) return answer({{id, milliseconds(0)}});
            if (repeated) return with_leases(back, {id}, answer);
            answer({{id, milliseconds(found.session->ttl)}});
        },
        [id](const CallPtr& back, core::Failure) { back->respond(opened(id, {}, {})); });
}

// What a session holds, as far as this member has come.
struct Holds {
    std::vector<statemachine::Ptr<statemachine::Holder>> first{};
    std::size_t count{};
    statemachine::Revision revision{};
};

// None: this member does not know the session yet, or the caller may not see all of it.
std::optional<Holds> holds_of(const Machine& state, const Call& call, SessionId id) {
    // The list is never cut, because clients rely on it to detect a forced release.
    const SessionView view =
        view_for(*rights_in(state, call.auth), state, id, state.limits().locks_per_session);
    if (view.session == nullptr || view.is_partial) return std::nullopt;
    Holds holds{.count = view.held_count, .revision = view.revision};
    for (const std::string& lock : view.held) holds.first.push_back(state.holder(lock, id));
    return holds;
}

// What a keep-alive gives is the whole TTL.
Response kept(SessionId id, const core::KeptAlive& kept, const std::optional<Holds>& holds) {
    const auto whole = format_duration(kept.expires_in);
    JsonWriter json;
    json.open('{').text("id", session_id(id)).text("ttl", whole).text("expires_in", whole);
    json.number("leader_start", kept.leader_start);
    if (holds) {
        json.key("held").open('[');
        for (const auto& holder : holds->first)
            json.open('{').text("name", holder->lock).number("token", holder->token).close('}');
        json.close(']').number("held_count", holds->count).number("revision", holds->revision);
    }
    return json_response(200, json.close('}').take());
}

// The read is of this member's state: a keep-alive must not wait for a second round.
void answer_kept(const CallPtr& call, SessionId id, const core::KeptAlive& answer) {
    query(
        call, {.stale = true, .timeout = call->services.options.request_timeout},
        [call, id](const Machine& state) { return holds_of(state, *call, id); },
        [id, answer](const CallPtr& back, const std::optional<Holds>& holds, std::uint64_t) {
            back->respond(kept(id, answer, holds));
        },
        [id, answer](const CallPtr& back, core::Failure) { back->respond(kept(id, answer, {})); });
}

// A session that was asked to stop learns by whom and why. The read is linearizable, because the
// leader may have refused the keep-alive before this member applied the dismissal.
void answer_not_kept(const CallPtr& call, SessionId id) {
    query(
        call, {.timeout = std::chrono::milliseconds(500)},
        [id](const Machine& state) { return state.session(id); },
        [id](const CallPtr& back, const Ptr<Session>& session, std::uint64_t) {
            Problem problem = not_found(id);
            if (session != nullptr && session->dismissed != 0) {
                JsonWriter json;
                write_dismissal(json.open('{'), *session);
                problem.members += ',' + json.take().substr(1);
                problem.detail = "session " + session_id(id) +
                                 " was asked to stop: stop its work, then release its locks";
            }
            respond(back, problem);
        },
        [id](const CallPtr& back, core::Failure) { respond(back, not_found(id)); });
}

}  // namespace

void open_session(const CallPtr& call) {
    static_assert(fields_of<statemachine::SessionOpened> == 1);
    auto command = parse_open(*call);
    if (!command) return respond(call, command.error());
    execute(call, *std::move(command), [](const CallPtr& back, const core::Executed& executed) {
        const auto* session = std::get_if<statemachine::SessionOpened>(&executed.outcome);
        if (session == nullptr) return respond(back, refusal(*back, executed));
        answer_opened(back, session->session, executed);
    });
}

void get_session(const CallPtr& call) {
    const auto id = session_of(call);
    if (!id) return;
    read_with_leases(
        call, [call, id = *id](const Machine& state) { return take_session(state, *call, id); },
        [](const SessionView& found) {
            return found.session != nullptr ? std::vector{found.session->id}
                                            : std::vector<SessionId>();
        },
        [id = *id](Call& back, const SessionView& found, const core::Leases& leases) {
            if (found.denied) return denial_response(back, problem_of(back, *found.denied));
            if (found.session == nullptr) return problem_response(back, not_found(id));
            JsonWriter json;
            write_session(json, found, leases);
            return mark_partial_if(found.is_partial, json_response(200, json.take()));
        });
}

void list_sessions(const CallPtr& call) {
    RequestReader request(*call);
    const Page asked = request.take(page(*call));
    const SessionMatch match(request);
    if (request.problem()) return respond(call, *request.problem());
    const auto after = asked.after.empty() ? 0 : parse_session_id(asked.after);
    if (!after) return respond(call, foreign_cursor());
    const auto limit = asked.limit;
    const auto list = [after = *after, limit, match](const CallPtr& allowed) {
        read_with_leases(
            allowed,
            [=](const Machine& state) {
                return take_sessions(state, *allowed, after, limit, match);
            },
            [limit](const SessionList& taken) {
                std::vector<SessionId> shown;
                for (std::size_t i = 0; i < std::min(limit, taken.views.size()); ++i) {
                    shown.push_back(taken.views[i].session->id);
                }
                return shown;
            },
            [limit](const Call& back, const SessionList& taken, const core::Leases& leases) {
                return sessions_listed(back, taken, leases, limit);
            });
    };
    if (sees_all_sessions(*call->auth.principal.rights)) return list(call);
    require_rights(call, {{.kind = statemachine::Permission::Kind::sessions}}, list);
}

void keep_session_alive(const CallPtr& call) {
    const auto id = session_of(call);
    if (!id) return;
    renew_lease(
        call, *id, [](const CallPtr& back, SessionId session, const core::KeptAlive& answer) {
            answer.found ? answer_kept(back, session, answer) : answer_not_kept(back, session);
        });
}

namespace {

void answer_ended(const CallPtr& call, std::uint64_t applied) {
    call->respond({.status = 204, .applied = applied});
}

void answer_end(const CallPtr& call, SessionId id, const core::Executed& executed) {
    if (std::holds_alternative<statemachine::LockHeld>(executed.outcome))
        return call->respond(asked_response(executed));
    if (!std::holds_alternative<statemachine::SessionEnding>(executed.outcome) &&
        !std::holds_alternative<statemachine::SessionEnded>(executed.outcome))
        return respond(call, refusal(*call, executed));
    finish_ending(call, id, executed, answer_ended);
}

}  // namespace

void end_session(const CallPtr& call) {
    static_assert(fields_of<statemachine::EndSession> == 2);
    const auto id = session_of(call);
    if (!id) return;
    auto intervention = forced_intervention_of(*call);
    if (!intervention) return respond(call, intervention.error());
    statemachine::EndSession command{*id, *std::move(intervention)};
    Finish finish = [id = *id](const CallPtr& back, const core::Executed& executed) {
        answer_end(back, id, executed);
    };
    if (call->services.gateway.level() < statemachine::one_holder_level)
        return level_8::end_session(call, std::move(command), std::move(finish));
    execute(call, std::move(command), std::move(finish));
}

}  // namespace gavel::api
