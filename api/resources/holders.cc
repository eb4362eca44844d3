#include "api/resources/holders.h"

#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "api/access/authorisation.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/write/deduplication.h"
#include "base/exhaustive.h"

namespace gavel::api {

using statemachine::Intervention;

void write_lock_details(JsonWriter& json, const statemachine::LockDetails& details) {
    static_assert(fields_of<statemachine::LockDetails> == 2);
    json.raw("metadata", details.metadata.empty() ? "{}" : details.metadata);
    if (details.run) json.text("label", details.run->label);
}

void write_dismissal(JsonWriter& json, const statemachine::Session& session) {
    if (session.dismissed == 0) return;
    json.key("asked_to_let_go").open('{').number("revision", session.dismissed);
    json.text("author", session.dismissed_by).text("reason", session.dismissed_for);
    write_identity(json, session.dismissed_identity);
    json.close('}');
}

Result<Intervention, Problem> intervention_of(const Call& call) {
    static_assert(fields_of<Intervention> == 3);
    RequestReader request(call);
    const Note note = request.take(note_of(call));
    Intervention intervention;
    intervention.is_immediate =
        call.parameters.find("ask_first") != nullptr && !request.flag("ask_first");
    intervention.reason = request.text("reason", check_label).value_or(note.reason);
    intervention.author = request.text("author", check_label).value_or(note.author);
    return request.result(std::move(intervention));
}

Result<std::optional<Intervention>, Problem> forced_intervention_of(const Call& call) {
    RequestReader request(call);
    if (request.permission("force"))
        return request.result(std::optional(request.take(intervention_of(call))));
    if (request.flag("ask_first")) request.reject("ask_first", "requires force=true");
    for (const char* name : {"reason", "author"}) {
        if (call.parameters.find(name) != nullptr) request.reject(name, "requires force=true");
    }
    return request.result(std::optional<Intervention>());
}

void renew_lease(const CallPtr& call, statemachine::SessionId id,
                 void (*then)(const CallPtr&, statemachine::SessionId, const core::KeptAlive&)) {
    auto done = [call, id, then](const core::KeepAliveResult& result) {
        call->services.mailbox.post([call, id, then, result] {
            // A keep-alive replicates nothing, so it can be repeated whatever became of it.
            if (const auto* failure = std::get_if<core::Failure>(&result))
                return respond(call, to_problem(*failure, true));
            if (const auto* denied = std::get_if<statemachine::Denied>(&result))
                return deny_request(call, problem_of(*call, *denied));
            then(call, id, std::get<core::KeptAlive>(result));
        });
    };
    call->services.gateway.keep_alive(id, call->auth.principal.caller,
                                      call->services.options.request_timeout, std::move(done));
}

void finish_ending(const CallPtr& call, statemachine::SessionId id, const core::Executed& executed,
                   void (*then)(const CallPtr&, statemachine::Revision applied)) {
    const statemachine::Revision applied = executed.applied;
    if (!std::holds_alternative<statemachine::SessionEnding>(executed.outcome))
        return then(call, applied);
    submit_follow_up(call, statemachine::EndSession{id},
                     [id, applied, then](const CallPtr& back, const core::SubmitResult& result) {
                         const auto* next = std::get_if<core::Executed>(&result);
                         next != nullptr ? finish_ending(back, id, *next, then)
                                         : then(back, applied);
                     });
}

Response asked_response(const core::Executed& executed) {
    JsonWriter json;
    json.open('{').flag("asked", true).number("revision", executed.revision).close('}');
    return json_response(202, json.take());
}

}  // namespace gavel::api
