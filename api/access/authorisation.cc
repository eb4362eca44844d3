#include "api/access/authorisation.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <utility>
#include <variant>

#include "api/access/audit.h"
#include "api/access/limits.h"
#include "api/call.h"
#include "api/resources/resources.h"
#include "api/route.h"
#include "statemachine/rules/rules.h"

namespace gavel::api {
namespace {

// Checks the rights that were last looked up.
std::optional<Problem> precheck_rights(const AuthContext& auth) {
    return auth.is_enforced ? check_rights(auth.principal.rights, auth) : std::nullopt;
}

void refresh_caller(const CallPtr& call, std::function<void(bool is_confirmed)> then) {
    auto& services = call->services;
    services.auth_refresh.refresh(services.gateway, services.mailbox,
                                  [call, then = std::move(then)](bool is_confirmed) {
                                      call->auth.has_refreshed = true;
                                      identify_caller(*call);
                                      then(is_confirmed);
                                  });
}

// A member that has not yet learnt that access control is enabled ignores tokens, so "anonymous"
// would own whatever the request creates.
bool has_unknown_token(const Call& call) {
    return call.auth.credentials.token &&
           call.auth.principal.caller.by != statemachine::Caller::By::token;
}

void record_token_use(Call& call) {
    AuthContext& auth = call.auth;
    if (auth.received_at < auth.next_use_check) return;
    auth.next_use_check = auth.received_at + std::chrono::seconds(1);
    const Services& services = call.services;
    const auto token = services.gateway.access()->token(auth.principal.caller.token);
    if (token == nullptr) return;
    const std::chrono::milliseconds since(std::abs(services.gateway.time() - token->used_at));
    if (since < RateLimiter::use_precision ||
        !services.rate_limiter.record_token_use(token->id, auth.received_at)) {
        return;
    }
    const auto timer = std::make_shared<Timer>();  // The task keeps its own timer alive.
    *timer = services.mailbox.after(std::chrono::seconds(1), [services, timer] {
        for (auto uses = services.rate_limiter.take_token_uses(); !uses.empty();) {
            const auto count = std::min(uses.size(), statemachine::noted_tokens_max);
            const auto first = uses.end() - static_cast<std::ptrdiff_t>(count);
            services.gateway.submit({.command = statemachine::NoteTokenUses{{first, uses.end()}},
                                     .timeout = services.options.request_timeout},
                                    [](const core::SubmitResult&) {});
            uses.erase(first, uses.end());
        }
    });
}

Problem rate_limit_error(const statemachine::Rights& rights) {
    // Released versions of `gavel import` match on "requests a second".
    return identity_limit_error(rights.identity().name, rights.allowance().rate,
                                "requests a second", "rate");
}

// Returns whether a release, or the end of a session, would change anything.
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

std::optional<Problem> apply_limits(Call& call, const Route& route) {
    const statemachine::Rights& rights = *call.auth.principal.rights;
    const std::uint64_t rate = rights.allowance().rate;
    // Operator routes are exempt, so that an operator can always raise its own limits.
    const bool has_rate =
        rate != 0 && route.right.kind != statemachine::Permission::Kind::operators;
    if (has_rate && !call.services.rate_limiter.try_acquire_request(
                        rights.id(), rate, std::chrono::steady_clock::now())) {
        return rate_limit_error(rights);
    }
    return count_stream(call);
}

void run_if_auditable(const CallPtr& call, const Route& route, RouteRunner run) {
    const auto& audit_failed = call->services.options.access.audit_stops_service;
    if (audit_failed && !audit_event_of(*call).empty() && audit_failed()) {
        // The record of this denial detects when the audit log is writable again.
        return deny_request(call, {ProblemCode::audit_failed,
                                   "this member cannot write to its audit log; nothing was done"});
    }
    run(call, route);
}

// A client that signs in may still send its expired token. The header is removed as well, because
// the connection's next request reuses these credentials if its header is the same.
void discard_credentials(Call& call) {
    call.auth.renewed_token = call.auth.credentials.token;
    std::erase_if(call.request.headers,
                  [](const Header& field) { return field.name == "authorization"; });
    call.auth.credentials = {};
    call.auth.access_state.reset();
    identify_caller(call);
}

// Applies the caller's limits to an authorised request, and runs the handler.
void run_within_limits(const CallPtr& call, const Route& route, RouteRunner run) {
    AuthContext& auth = call->auth;
    auth.is_authorised = !auth.needs.empty();
    if (auth.principal.caller.by == statemachine::Caller::By::token) record_token_use(*call);
    if (route.right.mode == RouteRight::Mode::releases && !is_forced_release(*call)) {
        const bool is_limited = auth.is_enforced && !is_keep_alive(route);
        auth.exceeds_rate = is_limited && apply_limits(*call, route).has_value();
        return run(call, route);
    }
    if (auth.is_enforced) {
        if (const auto problem = apply_limits(*call, route)) return deny_request(call, *problem);
    }
    run_if_auditable(call, route, run);
}

// Adds the rights that the route requires. Returns false if the request is public.
bool add_route_needs(Call& call, const Route& route) {
    using statemachine::Permission;
    using statemachine::Realm;
    using Mode = RouteRight::Mode;
    const RouteRight& right = route.right;
    if (right.mode == Mode::open) {
        // A verbose probe reveals details of the cluster.
        if (!RequestReader(call).flag("verbose")) return false;
        call.auth.needs.push_back(
            {Permission::Kind::name, Realm::members, statemachine::verb::read});
    } else if (right.mode == Mode::needs || right.mode == Mode::confirmed) {
        const bool is_named =
            route.capture == Route::Capture::rest || route.capture == Route::Capture::prefix;
        call.auth.needs.push_back(
            {right.kind, right.realm, right.verbs, is_named ? call.name : ""});
    }
    return true;
}

bool is_release(const statemachine::Command& command) {
    const auto* release = std::get_if<statemachine::ReleaseLock>(&command);
    return release != nullptr ? !release->force
                              : std::holds_alternative<statemachine::EndSession>(command);
}

// Returns whether the caller's certificate now proves another identity, or none. A request that
// began anonymously continues, whichever identity its certificate has gained.
bool has_lost_its_certificate(const Call& call) {
    const Principal& who = call.auth.principal;
    return who.caller.by == statemachine::Caller::By::certificate &&
           who.rights->id() != statemachine::anonymous_id &&
           call.services.gateway.access()->rights_of(who.caller)->id() != who.rights->id();
}

std::optional<Problem> denial_of_outcome(Call& call, const core::Executed& executed) {
    const auto& outcome = executed.outcome;
    if (const auto* denied = std::get_if<statemachine::Denied>(&outcome))
        return problem_of(call, *denied);
    // A lock wait that loses its permission ends with the same outcome as one that times out.
    const bool may_have_waited = std::holds_alternative<statemachine::LockHeld>(outcome) ||
                                 std::holds_alternative<statemachine::SessionNotFound>(outcome);
    if (may_have_waited && has_lost_its_certificate(call))
        return problem_of(call, {.why = statemachine::Denied::Why::unproved});
    // The command that found a repeat may have needed fewer permissions than the request does.
    if (executed.repeated || may_have_waited) return recheck_access(call);
    if (!call.auth.is_enforced || !std::holds_alternative<statemachine::LockGranted>(outcome))
        return std::nullopt;
    // A retry with another access token may have kept the wait alive. The caller is checked as it
    // was submitted, because the lock is granted to that caller.
    const auto rights = call.services.gateway.access()->rights_of(call.auth.principal.caller);
    if (rights != nullptr && !rights->denial(call.auth.needs)) return std::nullopt;
    return recheck_access(call);
}

}  // namespace

void authenticate(Call& call, const TransportCredentials& transport, const Request& previous,
                  std::chrono::steady_clock::time_point now) {
    AuthContext& auth = call.auth;
    auth.needs.clear();  // This keeps the vector's capacity for the new request.
    if (has_same_credentials(call.request, transport, previous, auth.credentials)) {
        auth = {.credentials = std::move(auth.credentials),
                .principal = std::move(auth.principal),
                .access_state = std::move(auth.access_state),
                .needs = std::move(auth.needs),
                .next_use_check = auth.next_use_check};
    } else {
        auth = {.credentials = credentials_of(call.request, transport),
                .needs = std::move(auth.needs)};
    }
    auth.received_at = now;
    identify_caller(call);
}

void identify_caller(Call& call) {
    const auto access_state = call.services.gateway.access();
    call.auth.is_enforced = access_state->is_on();
    if (call.auth.is_identified_by(access_state)) return;
    call.auth.principal = identify(*access_state, call.auth.credentials);
    call.auth.access_state = access_state;
}

void admit_request(const CallPtr& call, const Route& route, RouteRunner run) {
    if (route.handle == sign_in) {
        discard_credentials(*call);
        return run_if_auditable(call, route, run);
    }
    if (!add_route_needs(*call, route)) return run(call, route);
    const AuthContext& auth = call->auth;
    const bool is_by_socket = auth.principal.caller.by == statemachine::Caller::By::socket;
    if (!is_by_socket && auth.is_identified_by(statemachine::closed_access_state())) {
        return respond(
            call, {ProblemCode::not_ready,
                   "this member has not loaded the access control state yet; nothing was done"});
    }
    const bool must_be_confirmed =
        auth.is_enforced && !is_by_socket && route.right.mode == RouteRight::Mode::confirmed;
    const auto problem = precheck_rights(auth);
    const bool may_be_outdated = auth.principal.rights == nullptr
                                     ? auth.credentials.token.has_value()
                                     : problem.has_value() || has_unknown_token(*call);
    if (!must_be_confirmed && !may_be_outdated) {
        return problem ? deny_request(call, *problem) : run_within_limits(call, route, run);
    }
    refresh_caller(call, [call, &route, run, must_be_confirmed](bool is_confirmed) {
        if (const auto remaining = precheck_rights(call->auth))
            return deny_request(call, *remaining);
        if (must_be_confirmed && !is_confirmed) {
            return respond_to_failure(call, {core::Failure::Kind::no_leader});
        }
        run_within_limits(call, route, run);
    });
}

void require_rights(const CallPtr& call, statemachine::Permissions needs,
                    const std::function<void(const CallPtr&)>& then) {
    call->auth.needs = std::move(needs);
    const auto problem = precheck_rights(call->auth);
    call->auth.is_authorised = !problem;
    if (!problem) return then(call);
    if (call->auth.has_refreshed) return deny_request(call, *problem);
    refresh_caller(call, [call, then](bool) { require_rights(call, call->auth.needs, then); });
}

bool precheck_command(Call& call, const statemachine::Command& command) {
    AuthContext& auth = call.auth;
    if (!auth.is_enforced && !call.services.options.access.audits_writes) return true;
    auth.needs = required_permissions(command);
    if (auth.subject.empty() && !audit_event_of(call).empty())
        auth.subject = audit_subject_of(auth.needs);
    auth.is_authorised = !precheck_rights(auth) && !auth.exceeds_rate;
    if (is_release(command)) auth.needs.clear();
    return auth.is_authorised;
}

void recheck_command(const CallPtr& call, const statemachine::Command& command,
                     std::function<void(const CallPtr&)> then) {
    if (!is_release(command)) return require_rights(call, call->auth.needs, then);
    refresh_caller(call, [call, command, then = std::move(then)](bool) {
        query(
            call, {.stale = true, .timeout = call->services.options.request_timeout},
            [call, command](const statemachine::Machine& state) {
                const auto caller = identify(*state.access(), call->auth.credentials).caller;
                return std::pair(state.denial(caller, command),
                                 has_something_to_free(state, command));
            },
            [then](const CallPtr& current, const auto& found, std::uint64_t) {
                const auto& [denied, frees] = found;
                AuthContext& auth = current->auth;
                if (denied) return deny_request(current, problem_of(*current, *denied));
                // Without this check, releases that change nothing could fill the log at any rate.
                if (auth.exceeds_rate && !frees && auth.principal.rights != nullptr) {
                    return deny_request(current, rate_limit_error(*auth.principal.rights));
                }
                auth.is_authorised = true;
                then(current);
            });
    });
}

std::optional<Problem> recheck_access(Call& call) {
    const auto access_state = call.services.gateway.access();
    if (access_state == call.auth.authorised_by.lock()) return std::nullopt;
    auto problem = check_access(access_state, call.auth);
    if (!problem) call.auth.authorised_by = access_state;
    return problem;
}

Problem problem_of(const Call& call, const statemachine::Denied& denied) {
    const auto& rights = call.auth.principal.rights;
    return problem_of(denied, rights != nullptr ? rights->identity().name : std::string());
}

void AuthRefresh::refresh(core::Gateway& gateway, Mailbox& mailbox, Callback callback) {
    if (gateway.leader() == 0) return callback(false);
    waiting_.push_back(std::move(callback));
    if (!is_reading_) start_read(gateway, mailbox);
}

void AuthRefresh::start_read(core::Gateway& gateway, Mailbox& mailbox) {
    is_reading_ = true;
    const auto batch = std::make_shared<std::vector<Callback>>(std::exchange(waiting_, {}));
    const auto done = [this, &gateway, &mailbox, batch](const statemachine::Machine* state,
                                                        std::optional<core::Failure>) {
        mailbox.post([this, &gateway, &mailbox, batch, is_confirmed = state != nullptr] {
            for (const Callback& callback : std::exchange(*batch, {})) callback(is_confirmed);
            is_reading_ = false;
            if (!waiting_.empty()) start_read(gateway, mailbox);
        });
    };
    gateway.read({.timeout = std::chrono::seconds(1)}, done);
}

std::optional<Problem> reauthorise(Call& call, const core::Executed& executed) {
    if (auto denial = denial_of_outcome(call, executed)) return denial;
    const auto* reached = std::get_if<statemachine::LimitReached>(&executed.outcome);
    using What = statemachine::LimitReached::What;
    if (reached != nullptr && reached->what >= What::own_sessions &&
        reached->what <= What::own_tokens)
        call.auth.denial_reason = to_problem(executed.outcome).detail;
    return std::nullopt;
}

}  // namespace gavel::api
