// This file implements /v1/session/.

#include <algorithm>
#include <charconv>

#include "api/access/authorisation.h"
#include "api/consul/agent.h"
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_formats.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/resources/holders.h"
#include "api/resources/resources.h"
#include "api/write/write.h"

namespace gavel::api::consul {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

constexpr std::chrono::seconds lock_delay_default{15};
// Consul accepts any lock-delay, but waits no longer than this.
constexpr std::chrono::seconds effective_lock_delay_max{60};
constexpr std::chrono::hours session_ttl_max{24};

nanoseconds parse_lock_delay(GoObject& body) {
    const JsonField* field = body.find("LockDelay");
    if (field == nullptr) return lock_delay_default;
    nanoseconds delay{};
    if (field->kind == JsonField::Kind::text) {
        const auto parsed = parse_go_duration(field->text);
        parsed ? void(delay = *parsed) : body.fail(parsed.error().why);
    } else {
        double number = 0;
        const auto read = std::from_chars(field->raw.begin(), field->raw.end(), number);
        if (read.ec != std::errc{} || number < -1e9 || number > 9e18) {
            body.fail("LockDelay must be a duration or a number within the valid range");
            return {};
        }
        delay = nanoseconds(static_cast<std::int64_t>(number));
        // Such a small number means seconds, because no client wants so few nanoseconds.
        if (delay.count() < 1'000) delay = std::chrono::seconds(delay.count());
    }
    return delay;
}

// Returns the node checks and service checks that the body names.
std::vector<std::string> parse_session_checks(GoObject& body) {
    std::vector<std::string> checks;
    for (const char* name : {"Checks", "NodeChecks"}) {
        for (const JsonField& check : body.list(name, JsonField::Kind::text, "types.CheckID"))
            checks.push_back(check.text);
    }
    if (!body.contains("Checks") && !body.contains("NodeChecks")) checks.emplace_back("serfHealth");
    for (const JsonField& check :
         body.list("ServiceChecks", JsonField::Kind::object, "structs.ServiceCheck")) {
        GoObject named(check.raw, "structs.ServiceCheck", "ServiceCheck.ServiceChecks");
        checks.push_back(named.text("ID").value_or(""));
        if (named.error()) body.fail(*named.error());
    }
    return checks;
}

// Returns twice the TTL, because clients rely on that grace period. The result is 0 without a TTL.
Result<milliseconds, ErrorReply> parse_session_lifetime(const std::string& ttl,
                                                        std::chrono::seconds ttl_min) {
    if (ttl.empty()) return milliseconds(0);
    const auto parsed = parse_go_duration(ttl);
    if (!parsed) return ErrorReply{500, "Session TTL '" + ttl + "' invalid: " + parsed.error().why};
    if (parsed->count() != 0 && (*parsed < ttl_min || *parsed > session_ttl_max)) {
        return ErrorReply{500, "Invalid Session TTL '" + std::to_string(parsed->count()) +
                                   "', must be between [" + format_go_duration(ttl_min) + '=' +
                                   format_go_duration(session_ttl_max) + ']'};
    }
    return std::chrono::ceil<milliseconds>(2 * *parsed);
}

ErrorReply reject_session_check(const Call& call, const std::string& check) {
    if (!call.services.agent.has_check(prepare_registrant(call), check))
        return {500, "Missing check '" + check + "' registration"};
    return {500, "Gavel does not support binding a session to check '" + check +
                     "'; use serfHealth or a session TTL"};
}

std::optional<ErrorReply> bind_to_node(const Call& call, statemachine::ConsulTerms& terms,
                                       const std::vector<std::string>& checks,
                                       const core::Status& status) {
    const auto node = std::ranges::find_if(
        status.members, [name = lower(terms.node)](const core::MemberView& view) {
            return view.member.name == name;
        });
    if (node == status.members.end()) return ErrorReply{500, "Missing node registration"};
    for (const std::string& check : checks) {
        if (check != "serfHealth") return reject_session_check(call, check);
        if (!is_alive(status, *node))
            return ErrorReply{500, "Check 'serfHealth' is in critical state"};
        terms.member = node->member.id;
    }
    return std::nullopt;
}

Result<statemachine::OpenSession, ErrorReply> parse_session_body(const Call& call,
                                                                 const core::Status& status) {
    const std::string& text = call.request.body;
    GoObject body(text.empty() ? std::string_view("{}") : text,
                  "struct { LockDelay interface {}; *structs.Alias }", "");
    statemachine::OpenSession command{.name = body.text("Name").value_or("")};
    const std::string behavior = body.text("Behavior").value_or("");
    const nanoseconds delay = parse_lock_delay(body);
    statemachine::ConsulTerms terms{.node = body.text("Node").value_or(status.name),
                                    .deletes_keys = behavior == "delete",
                                    .ttl = body.text("TTL").value_or(""),
                                    .lock_delay_ns = delay.count()};
    const auto checks = parse_session_checks(body);
    if (std::max(command.name.size(), terms.ttl.size()) > statemachine::label_bytes_max)
        body.fail("Name and TTL must not exceed 256 bytes each");
    if (body.error()) return ErrorReply{400, "Request decode failed: " + *body.error()};
    if (auto error = check_datacenter(call)) return *std::move(error);

    if (terms.node.empty()) return ErrorReply{500, "Must provide Node"};
    if (!behavior.empty() && behavior != "release" && behavior != "delete")
        return ErrorReply{500, "Invalid Behavior setting '" + behavior + "'"};
    const auto lifetime =
        parse_session_lifetime(terms.ttl, call.services.options.consul.session_ttl_min);
    if (!lifetime) return lifetime.error();
    if (auto error = bind_to_node(call, terms, checks, status)) return *std::move(error);

    command.ttl = lifetime->count();
    command.lock_delay = std::chrono::ceil<milliseconds>(
                             std::clamp<nanoseconds>(delay, {}, effective_lock_delay_max))
                             .count();
    command.consul = std::move(terms);
    return command;
}

// If the request is invalid, this sends the error and returns nothing.
std::optional<statemachine::SessionId> session_in_path(const CallPtr& call) {
    const auto id = parse_session_uuid(call->name);
    auto error = call->name.empty() ? ErrorReply{400, "Missing session"} : check_datacenter(*call);
    if (!error && !id) error = {500, id.error().why};
    if (!error) return *id;
    send_error(call, *error);
    return std::nullopt;
}

void send_session_not_found(const CallPtr& call) {
    send_error(call, {404, "Session id '" + call->name + "' not found"});
}

// The leader has confirmed the session, which this member may not know yet.
void send_renewed_session(const CallPtr& call, statemachine::SessionId id, bool is_stale) {
    query(
        call, {.stale = is_stale, .timeout = call->services.options.request_timeout},
        [id](const statemachine::Machine& state) { return state.session(id); },
        [id, is_stale](const CallPtr& current, const auto& session, std::uint64_t) {
            if (session == nullptr && is_stale) return send_renewed_session(current, id, false);
            if (session == nullptr || !session->consul) return send_session_not_found(current);
            JsonWriter json;
            write_entry(json.open('['), *session);
            current->respond(go_json_response(*current, json.close(']').take()));
        });
}

void on_renewal(const CallPtr& call, statemachine::SessionId id, const core::KeptAlive& answer) {
    answer.found ? send_renewed_session(call, id, true) : send_session_not_found(call);
}

void on_destroyed(const CallPtr& call, statemachine::Revision) {
    call->respond(go_json_response(*call, "true"));
}

using SessionList = std::vector<statemachine::Ptr<statemachine::Session>>;
using FindSessions = std::function<SessionList(const statemachine::Machine&)>;

Response sessions_response(const Call& call, const SessionList& sessions) {
    std::vector<std::pair<std::string, const statemachine::Session*>> by_id;
    by_id.reserve(sessions.size());
    for (const auto& session : sessions) by_id.emplace_back(uuid_of(session->id), session.get());
    std::ranges::sort(by_id);
    JsonWriter json;
    json.open('[');
    for (const auto& [id, session] : by_id) write_entry(json, *session);
    return go_json_response(call, json.close(']').take());
}

// As in Gavel's own API, a caller sees its own sessions, or all of them if it may read all locks.
Responder visible_sessions(const statemachine::Machine& state, const Call& call,
                           SessionList sessions, bool is_listing) {
    const Principal principal = identify(*state.access(), call.auth.credentials);
    const bool is_partial =
        !principal.rights->allows_all(statemachine::Realm::locks, statemachine::verb::read, {});
    if (is_listing && is_partial && !may_list_own_sessions(*principal.rights)) sessions.clear();
    std::erase_if(sessions, [&](const auto& session) {
        return !session || !session->consul ||
               (is_partial && state.denial_of_keep_alive(principal.caller, session->id));
    });
    std::size_t bytes = 0;
    for (const auto& session : sessions)
        bytes += 2 * item_bytes + escaped_size(session->name) + session->consul->ttl.size();
    return make_responder(bytes, [sessions = std::move(sessions), is_partial](const Call& current) {
        return mark_filtered_if(is_partial, sessions_response(current, sessions));
    });
}

// Either permission suffices, so this returns the one that the caller has, if any.
statemachine::Permission permission_to_see_sessions(const statemachine::Rights& rights) {
    using statemachine::Permission;
    Permission all{Permission::Kind::prefix, statemachine::Realm::locks, statemachine::verb::read};
    if (rights.allows(all)) return all;
    return {.kind = Permission::Kind::sessions};
}

void serve_sessions(const CallPtr& call, const ReadParameters& read_params, bool scans_all,
                    const FindSessions& find) {
    if (const auto error = check_datacenter(*call)) return send_query_error(call, *error);
    constexpr std::size_t large_list_sessions = 64;
    run_blocking_query(call, read_params,
                       {.needed_to_wait = permission_to_see_sessions(*call->auth.principal.rights),
                        .is_large =
                            [scans_all](const statemachine::Machine& state) {
                                return scans_all && state.sessions().size() >= large_list_sessions;
                            },
                        .indexes =
                            [](const statemachine::Machine& state) {
                                return Indexes{state.globals().sessions_changed,
                                               state.globals().sessions_changed};
                            },
                        .read_result =
                            [call, find, scans_all](const statemachine::Machine& state) {
                                return visible_sessions(state, *call, find(state), scans_all);
                            }});
}

// `node` must be in lower case. An empty name selects all nodes.
FindSessions sessions_of_node(std::string node) {
    return [node = std::move(node)](const statemachine::Machine& state) {
        SessionList sessions;
        for (const auto& [id, session] : state.sessions()) {
            if (session->consul && (node.empty() || lower(session->consul->node) == node))
                sessions.push_back(session);
        }
        return sessions;
    };
}

}  // namespace

void create_session(const CallPtr& call) {
    look_at_status(call, [](const CallPtr& ready, const core::Status& status) {
        if (status.lacks_state) return respond(ready, lack_of_state());
        auto command = parse_session_body(*ready, status);
        if (!command) return send_error(ready, command.error());
        execute(
            ready, *std::move(command), [](const CallPtr& current, const core::Executed& executed) {
                const auto* opened = std::get_if<statemachine::SessionOpened>(&executed.outcome);
                if (opened == nullptr) return respond(current, refusal(*current, executed));
                current->respond(
                    go_json_response(*current, R"({"ID":")" + uuid_of(opened->session) + R"("})"));
            });
    });
}

void renew_session(const CallPtr& call) {
    if (const auto id = session_in_path(call)) renew_lease(call, *id, on_renewal);
}

void destroy_session(const CallPtr& call) {
    const auto id = session_in_path(call);
    if (!id) return;
    execute(call, statemachine::EndSession{*id},
            [id = *id](const CallPtr& current, const core::Executed& executed) {
                if (std::holds_alternative<statemachine::RequestTooOld>(executed.outcome))
                    return respond(current, refusal(*current, executed));
                finish_ending(current, id, executed, on_destroyed);
            });
}

void show_session(const CallPtr& call) {
    const auto read_params = read_parameters_or_fail(call);
    if (!read_params) return;
    if (call->name.empty()) return send_error(call, {400, "Missing session"});
    const auto id = parse_session_uuid(call->name);
    if (!id)
        return send_query_error(call,
                                check_datacenter(*call).value_or(ErrorReply{500, id.error().why}));
    serve_sessions(call, *read_params, false, [id = *id](const statemachine::Machine& state) {
        return SessionList{state.session(id)};
    });
}

void show_sessions(const CallPtr& call) {
    if (const auto read_params = read_parameters_or_fail(call))
        serve_sessions(call, *read_params, true, sessions_of_node(""));
}

void show_sessions_of_node(const CallPtr& call) {
    const auto read_params = read_parameters_or_fail(call);
    if (!read_params) return;
    if (call->name.empty()) return send_error(call, {400, "Missing node name"});
    serve_sessions(call, *read_params, true, sessions_of_node(lower(call->name)));
}

}  // namespace gavel::api::consul
