// This file implements PUT /v1/session/create, renew and destroy.
#include "api/access/authorisation.h"
#include "api/consul/entries.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/consul/request.h"
#include "api/consul/responses.h"
#include "api/consul/session_body.h"
#include "api/resources/resources.h"
#include "api/write/deduplication.h"
#include "api/write/write.h"

namespace gavel::api::consul {
namespace {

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

void on_renewal(const CallPtr& call, statemachine::SessionId id,
                const core::KeepAliveResult& result) {
    if (const auto* failure = std::get_if<core::Failure>(&result))
        return respond(call, to_problem(*failure, true));
    if (const auto* denied = std::get_if<statemachine::Denied>(&result))
        return deny_request(call, problem_of(*call, *denied));
    std::get<core::KeptAlive>(result).found ? send_renewed_session(call, id, true)
                                            : send_session_not_found(call);
}

// Ending a session with many keys takes several commands. If one fails, the leader finishes the
// rest.
void finish_destroy(const CallPtr& call, statemachine::SessionId id,
                    const core::SubmitResult& result) {
    const auto* executed = std::get_if<core::Executed>(&result);
    if (executed == nullptr ||
        !std::holds_alternative<statemachine::SessionEnding>(executed->outcome))
        return call->respond(go_json_response(*call, "true"));
    submit_follow_up(call, statemachine::EndSession{id},
                     [id](const CallPtr& current, const core::SubmitResult& next) {
                         finish_destroy(current, id, next);
                     });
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
    const auto id = session_in_path(call);
    if (!id) return;
    call->services.gateway.keep_alive(
        *id, call->auth.principal.caller, call->services.options.request_timeout,
        [call, id = *id](const core::KeepAliveResult& result) {
            call->services.mailbox.post([call, id, result] { on_renewal(call, id, result); });
        });
}

void destroy_session(const CallPtr& call) {
    const auto id = session_in_path(call);
    if (!id) return;
    execute(call, statemachine::EndSession{*id},
            [id = *id](const CallPtr& current, const core::Executed& executed) {
                if (std::holds_alternative<statemachine::RequestTooOld>(executed.outcome))
                    return respond(current, refusal(*current, executed));
                finish_destroy(current, id, executed);
            });
}

}  // namespace gavel::api::consul
