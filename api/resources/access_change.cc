#include "api/resources/access_change.h"

#include <utility>

#include "api/etag.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

Response access_change_response(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::AccessChanged> == 3);
    if (const auto* failed = std::get_if<statemachine::PreconditionFailed>(&executed.outcome)) {
        Problem problem = to_problem(executed.outcome);
        problem.detail = failed->present == 0
                             ? "not found: " + call.name
                             : call.name + " is at revision " + std::to_string(failed->present);
        return problem_response(call, refusal(call, executed, std::move(problem)));
    }
    const auto* changed = std::get_if<statemachine::AccessChanged>(&executed.outcome);
    if (changed == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.open('{').text("name", call.name).number("revision", executed.revision);
    json.number("sessions_ended", changed->sessions_ended).close('}');
    return json_response(changed->created ? 201 : 200, json.take());
}

}  // namespace

void change_access(const CallPtr& call, statemachine::AccessChange change) {
    static_assert(fields_of<statemachine::ChangeAccess> == 3);
    const auto now = call->parameters.permission("now");
    if (!now) return respond(call, now.error());
    auto condition =
        parse_precondition(call->request.header("if-match"), call->request.header("if-none-match"));
    if (!condition) return respond(call, {ProblemCode::bad_header, condition.error().why});
    execute(call, statemachine::ChangeAccess{std::move(change), *std::move(condition), *now},
            access_change_response);
}

}  // namespace gavel::api
