#include "api/access/gate.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "api/access/audit_line.h"
#include "api/access/ledger.h"
#include "api/access/second_look.h"
#include "api/access/words.h"
#include "api/conditions.h"
#include "api/resources/resources.h"
#include "api/router.h"
#include "statemachine/access/needs.h"

namespace gavel::api {
namespace {

// By the rights that were last looked up. The book does not know how far back watches can resume,
// so the query or the command judges what reaches into the past.
std::optional<Problem> early_objection(const Pass& pass) {
    using statemachine::Denied;
    if (!pass.is_judged) return std::nullopt;
    if (pass.who.rights == nullptr) return problem_of(Denied{Denied::Why::unproved}, {});
    const auto denied = pass.who.rights->denial(pass.needs, 0);
    if (!denied) return std::nullopt;
    return problem_of(*denied, pass.who.rights->identity().name);
}

void look_once_more(const CallPtr& call, std::function<void(bool is_confirmed)> then) {
    auto& services = call->services;
    services.second_look.take(services.gateway, services.mailbox,
                              [call, then = std::move(then)](bool is_confirmed) {
                                  call->pass.has_looked_again = true;
                                  look_at_book(*call);
                                  then(is_confirmed);
                              });
}

// Until the first narrowing it would count as anonymous, and so would all that it makes.
bool has_unknown_token(const Call& call) {
    return call.pass.shown.token && call.pass.who.caller.by != statemachine::Caller::By::token &&
           call.services.gateway.level() >= statemachine::access_level;
}

void note_token_use(Call& call) {
    Pass& pass = call.pass;
    if (pass.came_at < pass.use_known_until) return;
    pass.use_known_until = pass.came_at + std::chrono::seconds(1);
    const Services& services = call.services;
    const auto token = services.gateway.access()->token(pass.who.caller.token);
    if (token == nullptr) return;
    const std::chrono::milliseconds since(std::abs(services.gateway.time() - token->used_at));
    if (since < Ledger::use_precision || !services.ledger.note_use(token->id, pass.came_at)) {
        return;
    }
    const auto timer = std::make_shared<Timer>();  // Its own task keeps it.
    *timer = services.mailbox.after(std::chrono::seconds(1), [services, timer] {
        for (auto uses = services.ledger.take_uses(); !uses.empty();) {
            const auto count = std::min(uses.size(), statemachine::noted_tokens_max);
            const auto first = uses.end() - static_cast<std::ptrdiff_t>(count);
            services.gateway.submit({.command = statemachine::NoteTokenUses{{first, uses.end()}},
                                     .timeout = services.options.request_timeout},
                                    [](const core::SubmitResult&) {});
            uses.erase(first, uses.end());
        }
    });
}

bool is_stream_or_poll(const Call& call, const Route& route) {
    if (route.stream != Route::Stream::when_it_waits) return route.stream == Route::Stream::always;
    return call.speaks_consul ? call.asks_to_wait : call.parameters.find("wait") != nullptr;
}

Problem too_many(const statemachine::Identity& identity, std::uint64_t most, std::string_view of,
                 std::string_view limit) {
    return {ProblemCode::limit_reached,
            identity.name + " is limited to " + std::to_string(most) + ' ' + std::string(of) +
                " on each member; nothing was done",
            R"(,"limit":"identity_)" + std::string(limit) + '"'};
}

Problem too_fast(const statemachine::Identity& identity) {
    // Released versions of `gavel import` match on "requests a second".
    return too_many(identity, identity.allowance.rate, "requests a second", "rate");
}

// Whether a release, or the end of a session, meets something.
bool has_something_to_free(const statemachine::Machine& state,
                           const statemachine::Command& command) {
    if (const auto* end = std::get_if<statemachine::EndSession>(&command)) {
        return state.session(end->session) != nullptr ||
               state.ending_sessions().contains(end->session);
    }
    const auto& release = std::get<statemachine::ReleaseLock>(command);
    if (release.session) {
        const auto holder = state.holder(release.name, *release.session);
        if (holder != nullptr) return release.token.value_or(holder->token) == holder->token;
        return !release.token && state.place(release.name, *release.session) != 0;
    }
    const auto lock = state.lock(release.name, {.waiters = 0});
    return lock &&
           std::ranges::count(lock->holders, release.token, &statemachine::Holder::token) == 1;
}

std::optional<Problem> beyond_allowance(Call& call, const Route& route) {
    const statemachine::Identity& identity = call.pass.who.rights->identity();
    Ledger& ledger = call.services.ledger;
    // An operator can always raise its own limits.
    const bool has_rate =
        identity.allowance.rate != 0 && route.right.kind != statemachine::Need::Kind::operators;
    if (has_rate && !ledger.takes_request(identity, std::chrono::steady_clock::now())) {
        return too_fast(identity);
    }
    if (!is_stream_or_poll(call, route)) return std::nullopt;
    call.pass.place = ledger.take_stream(identity);
    if (call.pass.place != nullptr) return std::nullopt;
    return too_many(identity, identity.allowance.streams, "watches", "streams");
}

// It has met no objection.
void let_through(const CallPtr& call, const Route& route) {
    Pass& pass = call->pass;
    pass.is_admitted = !pass.needs.empty();
    if (pass.who.caller.by == statemachine::Caller::By::token) note_token_use(*call);
    if (route.right.way == RouteRight::Way::lets_go && !breaks_a_lock(*call)) {
        const bool counts = pass.is_judged && !renews(route);
        pass.is_beyond_rate = counts && beyond_allowance(*call, route).has_value();
        return handle(call, route);
    }
    if (pass.is_judged) {
        if (const auto problem = beyond_allowance(*call, route))
            return refuse_caller(call, *problem);
    }
    const auto& stops = call->services.options.access.audit_stops_service;
    if (stops && !audited_as(*call).empty() && stops()) {
        // Its own line finds out when the audit can be written again.
        return refuse_caller(call, {ProblemCode::audit_failed,
                                    "this member cannot write to its audit log; nothing was done"});
    }
    handle(call, route);
}

// False: anybody may ask that.
bool name_needs(Call& call, const Route& route) {
    using statemachine::Need;
    using statemachine::Realm;
    using Way = RouteRight::Way;
    const RouteRight& right = route.right;
    if (right.way == Way::open) {
        // A probe tells more than yes or no if it is asked to.
        const auto verbose = call.parameters.flag("verbose");
        if (!verbose || !*verbose) return false;
        call.pass.needs.push_back({Need::Kind::name, Realm::members, statemachine::verb::read});
    } else if (right.way == Way::needs || right.way == Way::confirmed) {
        const bool is_named =
            route.capture == Route::Capture::rest || route.capture == Route::Capture::prefix;
        call.pass.needs.push_back(
            {right.kind, right.realm, right.verbs, is_named ? call.name : ""});
    }
    return true;
}

bool is_letting_go(const statemachine::Command& command) {
    const auto* release = std::get_if<statemachine::ReleaseLock>(&command);
    return release != nullptr ? !release->force
                              : std::holds_alternative<statemachine::EndSession>(command);
}

}  // namespace

void begin_pass(Call& call, const WireProofs& wire, const Request& before,
                std::chrono::steady_clock::time_point now) {
    Pass& pass = call.pass;
    pass.needs.clear();  // Its room serves again.
    if (shows_the_same(call.request, wire, before, pass.shown)) {
        pass = {.shown = std::move(pass.shown),
                .who = std::move(pass.who),
                .book = std::move(pass.book),
                .needs = std::move(pass.needs),
                .use_known_until = pass.use_known_until};
    } else {
        pass = {.shown = shown_by(call.request, wire), .needs = std::move(pass.needs)};
    }
    pass.came_at = now;
    look_at_book(call);
}

void look_at_book(Call& call) {
    const auto book = call.services.gateway.access();
    call.pass.is_judged = book->is_on();
    if (call.pass.is_identified_by(book)) return;
    call.pass.who = identify(*book, call.pass.shown);
    call.pass.book = book;
}

void admit(const CallPtr& call, const Route& route) {
    if (!name_needs(*call, route)) return handle(call, route);
    const Pass& pass = call->pass;
    const bool is_by_socket = pass.who.caller.by == statemachine::Caller::By::socket;
    if (!is_by_socket && pass.is_identified_by(statemachine::closed_book())) {
        return respond(
            call, {ProblemCode::not_ready,
                   "this member has not loaded the access control state yet; nothing was done"});
    }
    const bool must_be_confirmed =
        pass.is_judged && !is_by_socket && route.right.way == RouteRight::Way::confirmed;
    const auto problem = early_objection(pass);
    const bool is_in_doubt = pass.who.rights == nullptr
                                 ? pass.shown.token.has_value()
                                 : problem.has_value() || has_unknown_token(*call);
    if (!must_be_confirmed && !is_in_doubt) {
        return problem ? refuse_caller(call, *problem) : let_through(call, route);
    }
    look_once_more(call, [call, &route, must_be_confirmed](bool is_confirmed) {
        if (const auto still = early_objection(call->pass)) return refuse_caller(call, *still);
        if (must_be_confirmed && !is_confirmed) {
            return respond(call, to_problem(core::Failure{core::Failure::Kind::no_leader}, false));
        }
        let_through(call, route);
    });
}

void require(const CallPtr& call, statemachine::Needs needs,
             const std::function<void(const CallPtr&)>& then) {
    call->pass.needs = std::move(needs);
    const auto problem = early_objection(call->pass);
    call->pass.is_admitted = !problem;
    if (!problem) return then(call);
    if (call->pass.has_looked_again) return refuse_caller(call, *problem);
    look_once_more(call, [call, then](bool) { require(call, call->pass.needs, then); });
}

bool may_submit_at_once(Call& call, const statemachine::Command& command) {
    Pass& pass = call.pass;
    if (!pass.is_judged && !call.services.options.access.audits_writes) return true;
    pass.needs = needs_of(command);
    if (pass.subject.empty() && !audited_as(call).empty()) pass.subject = subject_of(pass.needs);
    pass.is_admitted = !early_objection(pass) && !pass.is_beyond_rate;
    if (is_letting_go(command)) pass.needs.clear();
    return pass.is_admitted;
}

void submit_on_second_look(const CallPtr& call, const statemachine::Command& command,
                           std::function<void(const CallPtr&)> then) {
    if (!is_letting_go(command)) return require(call, call->pass.needs, then);
    look_once_more(call, [call, command, then = std::move(then)](bool) {
        query(
            call, {.stale = true, .timeout = call->services.options.request_timeout},
            [call, command](const statemachine::Machine& state) {
                const auto caller = identify(*state.access(), call->pass.shown).caller;
                return std::pair(state.denial(caller, command),
                                 has_something_to_free(state, command));
            },
            [then](const CallPtr& back, const auto& found, std::uint64_t) {
                const auto& [denied, frees] = found;
                Pass& pass = back->pass;
                if (denied) return refuse_caller(back, problem_of(*back, *denied));
                // Else releases of nothing would fill the log at any rate.
                if (pass.is_beyond_rate && !frees && pass.who.rights != nullptr) {
                    return refuse_caller(back, too_fast(pass.who.rights->identity()));
                }
                pass.is_admitted = true;
                then(back);
            },
            [](const CallPtr& back, core::Failure failure) {
                respond(back, to_problem(failure, false));
            });
    });
}

std::optional<Problem> objection_now(Call& call) {
    auto book = call.services.gateway.access();
    if (book == call.pass.passed) return std::nullopt;
    auto problem = objection(book, 0, call.pass);
    if (!problem) call.pass.passed = std::move(book);
    return problem;
}

Problem problem_of(const Call& call, const statemachine::Denied& denied) {
    const auto& rights = call.pass.who.rights;
    return problem_of(denied, rights != nullptr ? rights->identity().name : std::string());
}

Response refusal_of_caller(Call& call, const Problem& problem) {
    if (problem.code != ProblemCode::rights_changed) call.pass.refusal = problem.detail;
    return problem_response(call, problem);
}

void refuse_caller(const CallPtr& call, const Problem& problem) {
    if (call->pass.on_refused) return std::exchange(call->pass.on_refused, {})(problem);
    call->respond(refusal_of_caller(*call, problem));
}

}  // namespace gavel::api
