// PUT and DELETE /v1/kv/: each is a transaction of one operation.
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/resources/resources.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;
using statemachine::ConsulTransacted;

std::optional<Refusal> read_number(const Wishes& wishes, std::string_view name,
                                   std::uint64_t& into) {
    if (!wishes.has(name)) return std::nullopt;
    const auto number = parse_go_number(wishes.value(name));
    if (!number) return Refusal{500, number.error().why};
    into = *number;
    return std::nullopt;
}

Result<ConsulOperation, Refusal> write_asked_for(const Call& call, const Wishes& wishes) {
    using Verb = ConsulOperation::Verb;
    if (call.name.empty()) return Refusal{400, "Missing key name"};
    if (auto refusal = wishes.conflict({"cas", "acquire", "release"})) return *std::move(refusal);
    ConsulOperation operation{.verb = wishes.has("cas") ? Verb::cas : Verb::set, .key = call.name};
    if (auto refusal = read_number(wishes, "flags", operation.flags)) return *std::move(refusal);
    if (auto refusal = read_number(wishes, "cas", operation.index)) return *std::move(refusal);
    if (auto refusal = too_large(call, "kv_max_value_size")) return *std::move(refusal);
    if (wishes.has("acquire")) {
        operation.verb = Verb::lock;
        operation.session = session_named(wishes.value("acquire"));
    } else if (wishes.has("release")) {
        if (wishes.value("release").empty()) return Refusal{500, why_no_session("")};
        operation.verb = Verb::unlock;
        operation.session = session_named(wishes.value("release"));
    }
    return operation;
}

Result<ConsulOperation, Refusal> removal_asked_for(const Call& call, const Wishes& wishes) {
    using Verb = ConsulOperation::Verb;
    if (auto refusal = wishes.conflict({"recurse", "cas"})) return *std::move(refusal);
    if (wishes.has("recurse")) return ConsulOperation{.verb = Verb::prune, .key = call.name};
    if (call.name.empty()) return Refusal{400, "Missing key name"};
    ConsulOperation operation{.verb = wishes.has("cas") ? Verb::remove_cas : Verb::remove,
                              .key = call.name};
    if (auto refusal = read_number(wishes, "cas", operation.index)) return *std::move(refusal);
    return operation;
}

void execute_one(const CallPtr& call, ConsulOperation operation) {
    const bool prunes = operation.verb == ConsulOperation::Verb::prune;
    execute(
        call, statemachine::ConsulTransact{{std::move(operation)}},
        [prunes](const CallPtr& back, const core::Executed& executed) {
            const auto* outcome = std::get_if<ConsulTransacted>(&executed.outcome);
            if (outcome == nullptr) return respond(back, refusal(*back, executed));
            const auto [verdict, number] = outcome->operations.at(0);
            if (prunes && number != 0)
                return execute_one(back, {.verb = ConsulOperation::Verb::prune, .key = back->name});
            if (verdict == ConsulTransacted::Verdict::no_session)
                return refuse(
                    back, {500, why_no_session(Wishes(back->request.query()).value("acquire"))});
            back->respond(json_answer(*back, outcome->succeeded() ? "true" : "false"));
        });
}

void change_key(const CallPtr& call, Result<ConsulOperation, Refusal> operation) {
    if (!operation) {
        Response response = text_answer(operation.error());
        response.close = response.status == 413;
        return call->respond(std::move(response));
    }
    if (const auto refusal = unfit_key(operation->key)) return refuse(call, *refusal);
    if (const auto refusal = other_datacenter(*call)) return refuse(call, *refusal);
    if (operation->puts()) set_value(*call, *operation, std::exchange(call->request.body, {}));
    execute_one(call, *std::move(operation));
}

}  // namespace

void write_key(const CallPtr& call) {
    if (wish_or_refuse(call))
        change_key(call, write_asked_for(*call, Wishes(call->request.query())));
}

void remove_keys(const CallPtr& call) {
    if (wish_or_refuse(call))
        change_key(call, removal_asked_for(*call, Wishes(call->request.query())));
}

}  // namespace gavel::api::consul
