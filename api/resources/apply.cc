#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "api/resources/apply_request.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

using statemachine::Revision;
using statemachine::TreeApplied;

// What an apply has done, or would do.
struct Deployment {
    TreeApplied counts{};
    Revision revision{};
    bool is_dry_run{};
    // This has the new value of each change, or the deleted one. A repeat has none.
    std::vector<statemachine::Ptr<statemachine::KeyValue>> values{};

    std::size_t response_bytes() const {
        std::size_t bytes = 0;
        for (const auto& value : values) bytes += item_bytes / 4 + value->key.size();
        return bytes;
    }
};

Response deployment_response(const Deployment& done) {
    static_assert(fields_of<TreeApplied> == 4);
    const bool has_written = !done.is_dry_run && done.counts.has_changes();
    JsonWriter json;
    json.open('{');
    if (done.is_dry_run) json.flag("dry_run", true);
    json.number("revision", done.revision);
    json.number("previous_revision", done.revision - (has_written ? 1 : 0));
    json.number("created", done.counts.created).number("changed", done.counts.changed);
    json.number("deleted", done.counts.deleted).number("unchanged", done.counts.unchanged);
    if (!done.values.empty() || !done.counts.has_changes()) {
        const Revision written = done.revision + (done.is_dry_run ? 1 : 0);
        json.key("changes").open('[');
        for (const auto& value : done.values) {
            const char* put = value->created == written ? "created" : "changed";
            json.open('{').text("key", value->key);
            json.text("kind", value->modified == written ? put : "deleted").close('}');
        }
        json.close(']');
    }
    auto response = json_response(200, json.close('}').take());
    response.applied = done.revision;
    return response;
}

// `newest` is the revision before the command.
Problem apply_problem(const statemachine::Outcome& outcome, Revision if_as_at, Revision newest) {
    using Refused = statemachine::RollBackRefused;
    const auto* refused = std::get_if<Refused>(&outcome);
    if (refused != nullptr && refused->reason == Refused::Reason::future)
        return in_the_future(if_as_at, newest);
    Problem problem = to_problem(outcome);
    if (refused != nullptr && refused->reason == Refused::Reason::ephemeral)
        problem.detail =
            "'" + refused->key + "' has a session or a TTL, so an apply cannot change it";
    return problem;
}

void preview_apply(const CallPtr& call, statemachine::ApplyTree command) {
    const Revision if_as_at = command.if_as_at.value_or(0);
    preview(call, std::move(command), [if_as_at](const CallPtr& back, const auto& applied) {
        const auto* counts = std::get_if<TreeApplied>(&applied.outcome);
        if (counts == nullptr)
            return respond(back,
                           redact(*back, applied.outcome,
                                  apply_problem(applied.outcome, if_as_at, applied.revision)));
        const Deployment done{*counts, applied.revision, true, applied.got};
        answer_in_turn(back, done.response_bytes(), [done] { return deployment_response(done); });
    });
}

void execute_apply(const CallPtr& call, statemachine::ApplyTree command) {
    const Revision if_as_at = command.if_as_at.value_or(0);
    const Finish finish = [if_as_at](const CallPtr& back, const core::Executed& executed) {
        const auto* counts = std::get_if<TreeApplied>(&executed.outcome);
        if (counts == nullptr) {
            auto problem = apply_problem(executed.outcome, if_as_at, executed.revision - 1);
            return respond(back, refusal(*back, executed, std::move(problem)));
        }
        const Deployment done{*counts, executed.revision, false, executed.got};
        answer_write_in_turn(
            back, done.response_bytes(), [done] { return deployment_response(done); },
            std::chrono::steady_clock::now() + back->services.options.request_timeout);
    };
    execute(call, std::move(command), finish);
}

}  // namespace

void apply_tree(const CallPtr& call) {
    parse_apply(call, [](const CallPtr& parsed, ApplyRequest given) {
        const auto request = std::make_shared<ApplyRequest>(std::move(given));
        resolve_points(parsed, {request->command.prefix, true}, {request->if_as_at},
                       [request](const CallPtr& back, const ResolvedPoints& revisions) {
                           request->command.if_as_at = revisions.front();
                           (request->is_dry_run ? preview_apply : execute_apply)(
                               back, std::move(request->command));
                       });
    });
}

}  // namespace gavel::api
