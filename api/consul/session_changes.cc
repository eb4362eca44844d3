// PUT /v1/session/create, renew and destroy
#include "api/access/gate.h"
#include "api/consul/entries.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/consul/session_body.h"
#include "api/consul/wishes.h"
#include "api/resources/resources.h"

namespace gavel::api::consul {
namespace {

// None: the call is answered.
std::optional<statemachine::SessionId> session_in_path(const CallPtr& call) {
    const auto id = session_in(call->name);
    auto refusal = call->name.empty() ? Refusal{400, "Missing session"} : other_datacenter(*call);
    if (!refusal && !id) refusal = {500, id.error().why};
    if (!refusal) return *id;
    refuse(call, *refusal);
    return std::nullopt;
}

void refuse_renewal(const CallPtr& call) {
    refuse(call, {404, "Session id '" + call->name + "' not found"});
}

// The leader has confirmed the session, which this member may not know yet.
void answer_renewed(const CallPtr& call, statemachine::SessionId id, bool is_stale) {
    query(
        call, {.stale = is_stale, .timeout = call->services.options.request_timeout},
        [id](const statemachine::Machine& state) { return state.session(id); },
        [id, is_stale](const CallPtr& back, const auto& session, std::uint64_t) {
            if (session == nullptr && is_stale) return answer_renewed(back, id, false);
            if (session == nullptr || !session->consul) return refuse_renewal(back);
            JsonWriter json;
            write_entry(json.open('['), *session);
            back->respond(json_answer(*back, json.close(']').take()));
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, false));
        });
}

void on_renewal(const CallPtr& call, statemachine::SessionId id,
                const core::KeepAliveResult& result) {
    if (const auto* failure = std::get_if<core::Failure>(&result))
        return respond(call, to_problem(*failure, true));
    if (const auto* denied = std::get_if<statemachine::Denied>(&result))
        return refuse_caller(call, problem_of(*call, *denied));
    std::get<core::KeptAlive>(result).found ? answer_renewed(call, id, true) : refuse_renewal(call);
}

// A session with many keys takes several commands. If one fails, the leader sees to the rest.
void answer_once_freed(const CallPtr& call, statemachine::SessionId id,
                       const core::SubmitResult& result) {
    const auto* executed = std::get_if<core::Executed>(&result);
    if (executed == nullptr ||
        !std::holds_alternative<statemachine::SessionEnding>(executed->outcome))
        return call->respond(json_answer(*call, "true"));
    execute_further(call, statemachine::EndSession{id},
                    [id](const CallPtr& back, const core::SubmitResult& next) {
                        answer_once_freed(back, id, next);
                    });
}

}  // namespace

void create_session(const CallPtr& call) {
    look_at_status(call, [](const CallPtr& known, const core::Status& status) {
        if (status.lacks_state) return respond(known, lack_of_state());
        auto command = read_session(*known, status);
        if (!command) return refuse(known, command.error());
        execute(
            known, *std::move(command), [](const CallPtr& back, const core::Executed& executed) {
                const auto* opened = std::get_if<statemachine::SessionOpened>(&executed.outcome);
                if (opened == nullptr) return respond(back, refusal(*back, executed));
                back->respond(
                    json_answer(*back, R"({"ID":")" + uuid_of(opened->session) + R"("})"));
            });
    });
}

void renew_session(const CallPtr& call) {
    const auto id = session_in_path(call);
    if (!id) return;
    call->services.gateway.keep_alive(
        *id, call->pass.who.caller, call->services.options.request_timeout,
        [call, id = *id](const core::KeepAliveResult& result) {
            call->services.mailbox.post([call, id, result] { on_renewal(call, id, result); });
        });
}

void destroy_session(const CallPtr& call) {
    const auto id = session_in_path(call);
    if (!id) return;
    execute(call, statemachine::EndSession{*id},
            [id = *id](const CallPtr& back, const core::Executed& executed) {
                if (std::holds_alternative<statemachine::RequestTooOld>(executed.outcome))
                    return respond(back, refusal(*back, executed));
                answer_once_freed(back, id, executed);
            });
}

}  // namespace gavel::api::consul
