// Locks: what there is to see of them. How they are acquired and released is in lock_changes.cc.

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/numbers.h"
#include "api/resources/holders.h"
#include "api/resources/resources.h"
#include "api/resources/session_match.h"
#include "api/watch/event_text.h"
#include "base/exhaustive.h"
#include "statemachine/clocks.h"
#include "statemachine/lock_pause.h"

namespace gavel::api {
namespace {

using statemachine::Holder;
using statemachine::LockMode;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::SessionId;
using statemachine::Token;
using std::chrono::milliseconds;

// Whoever looks at a lock must not hold up everybody else.
constexpr std::size_t shown_of_one_max = 1'000;
constexpr statemachine::LockShown shown_in_a_list{.holders = 16, .waiters = 1};

// A lock with the names of the sessions around it, copied out of the state.
struct LockView {
    statemachine::LockView lock{};  // Without holders and queue: never held, or forgotten.
    std::vector<Ptr<statemachine::Session>> holder_sessions{};  // Null: it is ending.
    std::vector<std::string> queue_names{};
    statemachine::TimeMs now{};
    statemachine::Revision revision{};  // Of the state.
    statemachine::TimeMs logged{};  // The date of the latest command, or `now` if that is earlier.
    statemachine::TimeMs age_clock{};  // At that command.
    statemachine::DurationMs pause_left{};
    std::vector<std::size_t> queue_positions{};  // These two are set only by view_of_lock().
    std::size_t next_position{};                 // This is 0 on the last page.

    std::size_t bytes() const {
        std::size_t sum = lock.name.size();
        for (const auto& holder : lock.holders) sum += item_bytes + holder->details.metadata.size();
        for (const auto& waiter : lock.queue) sum += item_bytes + waiter->details.metadata.size();
        return sum;
    }
};

std::string session_name(const Machine& state, SessionId id) {
    const auto session = state.session(id);
    return session != nullptr ? session->name : std::string();
}

// `now` may be a little behind the leaders' stamps, which stand in the state.
LockView named(const Machine& state, statemachine::LockView lock, statemachine::TimeMs now) {
    LockView view{.lock = std::move(lock),
                  .now = date_at(state.globals(), now),
                  .revision = state.revision(),
                  .logged = std::min(state.globals().time, date_at(state.globals(), now)),
                  .age_clock = age_clock(state.globals()),
                  .pause_left = lock_pause_left(state.globals())};
    for (const auto& holder : view.lock.holders) {
        view.holder_sessions.push_back(state.session(holder->session));
    }
    for (const auto& waiter : view.lock.queue) {
        view.queue_names.push_back(session_name(state, waiter->session));
    }
    return view;
}

// A page covers the same positions among a lock's holders and in its queue.
struct ClaimPage {
    std::size_t skipped;
    std::size_t limit;
    SessionMatch match;
};

ClaimPage read_claim_page(RequestReader& request) {
    const auto position = request.number("from_position").value_or(1);
    const auto limit = request.number("limit").value_or(shown_of_one_max);
    if (position == 0) request.reject("from_position", "must be at least 1");
    if (limit == 0 || limit > shown_of_one_max)
        request.reject("limit", "must be from 1 to " + std::to_string(shown_of_one_max));
    return {position - 1, limit, SessionMatch(request)};
}

LockView view_of_lock(const Machine& state, const std::string& name, const ClaimPage& page,
                      statemachine::TimeMs now) {
    const std::size_t most = page.match.examined_for(page.limit);
    auto lock = state.lock(name, {.holders = most, .waiters = most, .skipped = page.skipped})
                    .value_or(statemachine::LockView{.name = name});
    const auto holders = std::exchange(lock.holders, {});
    const auto waiters = std::exchange(lock.queue, {});
    const auto selects = [&](const auto& claims, std::size_t i) {
        return i < claims.size() &&
               page.match.selects(claims[i]->session, state.session(claims[i]->session).get());
    };
    std::vector<std::size_t> positions;
    std::size_t i = 0;
    for (; i < std::max(holders.size(), waiters.size()) &&
           std::max(lock.holders.size(), lock.queue.size()) < page.limit;
         ++i) {
        if (selects(holders, i)) lock.holders.push_back(holders[i]);
        if (!selects(waiters, i)) continue;
        lock.queue.push_back(waiters[i]);
        positions.push_back(page.skipped + i + 1);
    }
    const bool has_more = page.skipped + i < std::max(lock.holder_count, lock.queue_length);
    LockView view = named(state, std::move(lock), now);
    view.queue_positions = std::move(positions);
    view.next_position = has_more ? page.skipped + i + 1 : 0;
    return view;
}

bool is_held(const LockView& view) { return view.lock.holder_count > 0; }

std::string_view word_for(LockMode mode) {
    return mode == LockMode::shared ? "shared" : "exclusive";
}

// Whose leases are asked for: of a long list not all.
std::vector<SessionId> holders_of(std::span<const LockView> views) {
    std::set<SessionId> holders;
    for (const auto& view : views) {
        for (const auto& holder : view.lock.holders) {
            if (holders.size() < core::Gateway::leases_max) holders.insert(holder->session);
        }
    }
    return {holders.begin(), holders.end()};
}

// Name, whether it is held, under which limit, and by whom.
void write_head(JsonWriter& json, const LockView& view, const core::Leases& leases) {
    static_assert(fields_of<statemachine::LockView> == 8);
    static_assert(fields_of<Holder> == 7);
    json.open('{').text("name", view.lock.name).flag("held", is_held(view));
    if (view.lock.limit > 0) json.number("limit", view.lock.limit);
    json.key("holders").open('[');
    for (std::size_t i = 0; i < view.lock.holders.size(); ++i) {
        const Holder& holder = *view.lock.holders[i];
        json.open('{').text("session", session_id(holder.session));
        const auto& session = view.holder_sessions[i];
        json.text("session_name", session ? session->name : "").text("mode", word_for(holder.mode));
        if (session) write_dismissal(json, *session);
        json.number("token", holder.token).text("since", format_time(holder.since));
        const auto held_for = std::max<std::int64_t>(view.now - holder.since, 0);
        json.text("held_for", format_duration(milliseconds(held_for)));
        write_expires_in(json, leases, holder.session);
        write_lock_details(json, holder.details);
        json.close('}');
    }
    json.close(']').number("holder_count", view.lock.holder_count);
}

std::string_view word_for(statemachine::ReleaseReason reason) {
    switch (reason) {
        case statemachine::ReleaseReason::released:
            return "released";
        case statemachine::ReleaseReason::session_ended:
            return "ended";
        case statemachine::ReleaseReason::session_expired:
            return "expired";
        case statemachine::ReleaseReason::forced:
            break;
    }
    return "forced";
}

void write_last_release(JsonWriter& json, const statemachine::LastRelease& last) {
    static_assert(fields_of<statemachine::LastRelease> == 9);
    json.key("last_release").open('{').text("session", session_id(last.session));
    if (!last.session_name.empty()) json.text("session_name", last.session_name);
    json.number("token", last.token).text("at", format_time(last.at));
    json.text("reason", word_for(last.reason));
    if (last.reason == statemachine::ReleaseReason::forced) {
        json.text("author", last.author).text("comment", last.comment);
        write_identity(json, last.identity);
    }
    json.close('}');
}

// A leader that takes over may let it last longer. Of a delay that began at level 1 only the date
// of its beginning is known, and dates may have gone back since.
void write_delay(JsonWriter& json, const statemachine::Lock& lock, const LockView& view) {
    const statemachine::TimeMs now = view.now;
    const auto until = lock.delay_ends != 0 ? view.logged + delay_left(lock, view.age_clock)
                                            : std::min(lock.delayed_since, now) + lock.delay;
    json.key("delay").open('{');
    json.text("remaining", format_duration(milliseconds(std::max<std::int64_t>(until - now, 0))));
    json.text("since", format_time(lock.delayed_since)).text("until", format_time(until));
    json.close('}');
}

Response explained(const LockView& view, const core::Leases& leases) {
    static_assert(fields_of<statemachine::Lock> == 7);
    static_assert(fields_of<statemachine::Waiter> == 14);
    JsonWriter json;
    write_head(json, view, leases);
    json.key("queue").open('[');
    for (std::size_t i = 0; i < view.lock.queue.size(); ++i) {
        const auto& waiter = *view.lock.queue[i];
        json.open('{').text("session", session_id(waiter.session));
        json.text("session_name", view.queue_names[i]).number("position", view.queue_positions[i]);
        json.text("mode", word_for(waiter.mode)).text("since", format_time(waiter.since));
        if (waiter.leave_after > 0)
            json.text("leave_after", format_duration(milliseconds(waiter.leave_after)));
        write_lock_details(json, waiter.details);
        json.close('}');
    }
    json.close(']').number("queue_length", view.lock.queue_length);
    if (view.next_position != 0) json.number("next_position", view.next_position);
    json.number("revision", view.revision);
    if (view.pause_left > 0)
        json.text("paused_for", format_duration(milliseconds(view.pause_left)));
    const auto& record = view.lock.lock;
    if (record != nullptr && record->delay > 0) write_delay(json, *record, view);
    if (record != nullptr && record->last_release) write_last_release(json, *record->last_release);
    return json_response(200, json.close('}').take());
}

// Who holds a lock with a token, and the latest token there is.
struct TokenView {
    Ptr<Holder> holder{};  // Null: nobody does.
    Token latest{};
};

// `session` 0: of whoever.
TokenView look_for(const Machine& state, std::string_view name, Token token, SessionId session) {
    const auto lock = state.lock(name, {.holders = 0, .waiters = 0});
    TokenView view{nullptr, lock ? lock->latest_token : 0};
    if (!state.is_live(name, token, session)) return view;
    view.holder = session == 0 ? state.holder_with(name, token) : state.holder(name, session);
    return view;
}

// For services that guard a resource: does this token count now?
Response checked(const Call& call, const TokenView& view, Token token, SessionId session) {
    static_assert(fields_of<statemachine::Holder> == 7);
    if (view.holder != nullptr) {
        JsonWriter json;
        json.open('{').flag("held", true).text("name", call.name).number("token", token);
        json.text("mode", word_for(view.holder->mode));
        json.text("session", session_id(view.holder->session));
        json.number("revision", call.revision).close('}');
        return json_response(200, json.take());
    }
    Problem stale = to_problem(statemachine::StaleToken{view.latest});
    if (session != 0 && view.latest != 0 && view.latest == token)
        stale.detail += ", but it does not belong to session " + session_id(session);
    return problem_response(call, redact(call, statemachine::StaleToken{}, stale));
}

void check_token(const CallPtr& call, Token token, SessionId session) {
    read(
        call,
        [call, token, session](const Machine& state) {
            return look_for(state, call->name, token, session);
        },
        [token, session](const Call& back, const TokenView& view) {
            return checked(back, view, token, session);
        });
}

void show_lock(const CallPtr& call, const ClaimPage& page) {
    read_with_leases(
        call,
        [call, page](const Machine& state) {
            return view_of_lock(state, call->name, page, call->services.gateway.time());
        },
        [](const LockView& view) { return holders_of({&view, 1}); },
        [](const Call&, const LockView& view, const core::Leases& leases) {
            return explained(view, leases);
        });
}

struct LockList {
    std::vector<LockView> views{};  // One more than the page has, if there are more.
    bool is_partial{};

    std::size_t bytes() const { return bytes_to_tell(views); }
};

LockList take_locks(const Machine& state, const Call& call, const std::string& prefix,
                    const Page& page, bool only_waited) {
    const auto locks_of = only_waited ? &Machine::waited_locks : &Machine::locks;
    constexpr auto locks = statemachine::Realm::locks;
    const auto rights = rights_in(state, call.auth);
    const auto now = call.services.gateway.time();
    LockList list{.is_partial = !rights->allows_all(locks, statemachine::verb::read, prefix)};
    for (const auto& [text, is_prefix] : rights->scope(locks, statemachine::verb::read, prefix)) {
        const std::size_t room = page.limit + 1 - list.views.size();
        if (room == 0) break;
        for (auto& lock :
             (state.*locks_of)(text, page.after, is_prefix ? room : 1, shown_in_a_list)) {
            if (is_prefix || lock.name == text)
                list.views.push_back(named(state, std::move(lock), now));
        }
    }
    return list;
}

Response locks_listed(const Call& call, const LockList& list, const core::Leases& leases,
                      std::size_t limit) {
    const auto& views = list.views;
    JsonWriter json;
    json.open('{').number("revision", call.revision).key("locks").open('[');
    std::size_t count = 0;
    for (; count < std::min(limit, views.size()) && json.size() < page_bytes_max; ++count) {
        write_head(json, views[count], leases);
        const statemachine::LockView& lock = views[count].lock;
        json.number("queue_length", lock.queue_length);
        if (lock.lock != nullptr && lock.lock->delay > 0)
            write_delay(json, *lock.lock, views[count]);
        if (!lock.queue.empty()) json.text("waited_since", format_time(lock.queue.front()->since));
        json.close('}');
    }
    const bool more = views.size() > count;
    return mark_partial_if(
        list.is_partial,
        end_page(json, call, more ? place_of_name(views[count - 1].lock.name) : ""));
}

}  // namespace

void explain_lock(const CallPtr& call) {
    RequestReader request(*call);
    const auto token = request.number("token");
    const SessionId session = request.session().value_or(0);
    if (session != 0 && !token) request.reject("session", "requires the token parameter");
    const ClaimPage page = read_claim_page(request);
    for (const char* name : {"from_position", "limit", "match"}) {
        if (token && call->parameters.find(name) != nullptr)
            request.reject(name, "cannot be combined with token");
    }
    if (request.problem()) return respond(call, *request.problem());
    // Whoever may hold a lock may ask whether it still does.
    const statemachine::Verbs verbs =
        statemachine::verb::read | (token ? statemachine::verb::acquire : 0);
    require_rights(
        call,
        {{statemachine::Permission::Kind::name, statemachine::Realm::locks, verbs, call->name}},
        [token, session, page](const CallPtr& allowed) {
            token ? check_token(allowed, *token, session) : show_lock(allowed, page);
        });
}

void list_locks(const CallPtr& call) {
    RequestReader request(*call);
    const std::string prefix = request.text("prefix", check_lock_prefix).value_or("");
    const Page page = request.take(page_of_names(*call, prefix));
    const bool waited = request.flag("waited");
    if (request.problem()) return respond(call, *request.problem());
    const auto list = [page, prefix, waited](const CallPtr& allowed) {
        const std::size_t limit = page.limit;
        read_with_leases(
            allowed,
            [=](const Machine& state) { return take_locks(state, *allowed, prefix, page, waited); },
            [limit](const LockList& taken) {
                return holders_of(
                    std::span(taken.views).first(std::min(limit, taken.views.size())));
            },
            [limit](const Call& back, const LockList& taken, const core::Leases& leases) {
                return locks_listed(back, taken, leases, limit);
            });
    };
    require_rights(call,
                   {{statemachine::Permission::Kind::some, statemachine::Realm::locks,
                     statemachine::verb::read, prefix}},
                   list);
}

}  // namespace gavel::api
