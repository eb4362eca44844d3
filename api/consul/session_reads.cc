// GET /v1/session/info, list and node
#include <algorithm>

#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_json.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/resources/resources.h"

namespace gavel::api::consul {
namespace {

using SessionList = std::vector<statemachine::Ptr<statemachine::Session>>;
using FindSessions = std::function<SessionList(const statemachine::Machine&)>;

Response sessions_answer(const Call& call, const SessionList& sessions) {
    std::vector<std::pair<std::string, const statemachine::Session*>> by_id;
    by_id.reserve(sessions.size());
    for (const auto& session : sessions) by_id.emplace_back(uuid_of(session->id), session.get());
    std::ranges::sort(by_id);
    JsonWriter json;
    json.open('[');
    for (const auto& [id, session] : by_id) write_entry(json, *session);
    return json_answer(call, json.close(']').take());
}

// As in Gavel's own API: the caller's own sessions, or all with the right to read all locks.
Answering take_visible(const statemachine::Machine& state, const Call& call, SessionList sessions,
                       bool is_listing) {
    const Identified who = identify(*state.access(), call.pass.shown);
    const bool is_partial =
        !who.rights->allows_all(statemachine::Realm::locks, statemachine::verb::read, {});
    if (is_listing && is_partial && !may_list_own_sessions(*who.rights)) sessions.clear();
    std::erase_if(sessions, [&](const auto& session) {
        return !session || !session->consul ||
               (is_partial && state.denial_of_keep_alive(who.caller, session->id));
    });
    std::size_t bytes = 0;
    for (const auto& session : sessions)
        bytes += 2 * item_bytes + written_bytes(session->name) + session->consul->ttl.size();
    return rendered(bytes, [sessions = std::move(sessions), is_partial](const Call& back) {
        return filtered_if(is_partial, sessions_answer(back, sessions));
    });
}

void answer_sessions(const CallPtr& call, const ReadWish& wish, bool walks_all,
                     const FindSessions& find) {
    if (const auto refusal = other_datacenter(*call)) return refuse_query(call, *refusal);
    constexpr std::size_t few_sessions = 64;
    answer_blocking(
        call, wish,
        {.is_large =
             [walks_all](const statemachine::Machine& state) {
                 return walks_all && state.sessions().size() >= few_sessions;
             },
         .indexes =
             [](const statemachine::Machine& state) {
                 return Indexes{state.globals().sessions_changed, state.globals().sessions_changed};
             },
         .take =
             [call, find, walks_all](const statemachine::Machine& state) {
                 return take_visible(state, *call, find(state), walks_all);
             }});
}

// `node` in lower case; empty: of all nodes.
FindSessions sessions_at(std::string node) {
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
    const auto wish = wish_or_refuse(call);
    if (!wish) return;
    if (call->name.empty()) return refuse(call, {400, "Missing session"});
    const auto id = session_in(call->name);
    if (!id)
        return refuse_query(call, other_datacenter(*call).value_or(Refusal{500, id.error().why}));
    answer_sessions(call, *wish, false, [id = *id](const statemachine::Machine& state) {
        return SessionList{state.session(id)};
    });
}

void show_sessions(const CallPtr& call) {
    if (const auto wish = wish_or_refuse(call)) answer_sessions(call, *wish, true, sessions_at(""));
}

void show_sessions_of_node(const CallPtr& call) {
    const auto wish = wish_or_refuse(call);
    if (!wish) return;
    if (call->name.empty()) return refuse(call, {400, "Missing node name"});
    answer_sessions(call, *wish, true, sessions_at(lower(call->name)));
}

}  // namespace gavel::api::consul
