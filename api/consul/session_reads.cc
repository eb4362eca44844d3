// This file implements GET /v1/session/info, list and node.
#include <algorithm>

#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_json.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/consul/responses.h"
#include "api/resources/resources.h"

namespace gavel::api::consul {
namespace {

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
    run_blocking_query(
        call, read_params,
        {.needed_to_wait = permission_to_see_sessions(*call->auth.principal.rights),
         .is_large =
             [scans_all](const statemachine::Machine& state) {
                 return scans_all && state.sessions().size() >= large_list_sessions;
             },
         .indexes =
             [](const statemachine::Machine& state) {
                 return Indexes{state.globals().sessions_changed, state.globals().sessions_changed};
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
