#include "api/write/deduplication.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "api/access/authorisation.h"
#include "api/resources/resources.h"
#include "api/route.h"
#include "base/hash.h"
#include "statemachine/client_response.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

const std::string* idempotency_key_of(const Call& call) {
    return call.request.header("idempotency-key");
}

// The hash covers the method, the target, the body, and the headers that say what to do and on
// which condition. A write under one fencing token must not be mistaken for one under another.
std::uint64_t hash_request(const Request& request, std::string_view body) {
    const auto method = static_cast<std::uint64_t>(request.method) + 1;
    std::uint64_t hash = hash64(body, hash64(request.target, method));
    for (const char* name : {"content-type", "gavel-lock", "if-match", "if-none-match"}) {
        const auto* value = request.header(name);
        if (value != nullptr) hash = hash64(*value, hash64(name, hash));
    }
    return hash;
}

// Hands the command to the core, and brings the result back to the HTTP thread.
template <class OnResult>
void submit_to_core(const CallPtr& call, core::Submission submission, OnResult on_result) {
    submission.timeout = call->services.options.request_timeout;
    if (call->waiting != nullptr) submission.asker = call->waiting;
    submission.queue_for = call->queue_for;
    submission.caller = call->auth.principal.caller;
    auto done = [call, on_result = std::move(on_result)](core::SubmitResult result) mutable {
        call->services.mailbox.post(
            [call, on_result = std::move(on_result), result = std::move(result)] {
                if (const auto* executed = std::get_if<core::Executed>(&result)) {
                    call->revision = executed->applied;
                    if (executed->certified) call->auth.set_rights(executed->certified);
                }
                on_result(call, result);
            });
    };
    call->services.mailbox.submit_with_others({std::move(submission), std::move(done)});
}

// A probe is a command that only looks up its idempotency key. It names a schema that cannot exist,
// so the state machine rejects it unless it is a repeat, and never stores that rejection.
//
// A transaction loses its conditions, so that `then` is the branch that runs, and gets a put there
// that no other operation can undo, because no other has an empty key. All other operations keep
// their positions: a repeat finds there what it read, and whether that has been overwritten.
void turn_into_probe(statemachine::Transact& command) {
    using statemachine::PutOperation;
    // The probe must not have more parts than the transaction. If `then` has no put, `otherwise`
    // had one, and that branch never runs without conditions.
    if (command.compares.empty()) command.otherwise.clear();
    command.compares.clear();
    for (auto* branch : {&command.then, &command.otherwise}) {
        for (auto& operation : *branch) {
            if (auto* put = std::get_if<PutOperation>(&operation)) *put = {.key = put->key};
        }
    }
    const auto is_put = [](const auto& one) { return std::holds_alternative<PutOperation>(one); };
    auto first = std::ranges::find_if(command.then, is_put);
    if (first == command.then.end()) first = command.then.emplace(first);
    *first = PutOperation{.schema = statemachine::no_schema};
}

statemachine::Command bare_probe() {
    const statemachine::PutOperation put{.key = "unfit", .schema = statemachine::no_schema};
    return statemachine::Transact{.then = {put}};
}

statemachine::Command probe_for(statemachine::Command command) {
    using statemachine::no_schema;
    if (std::holds_alternative<statemachine::ApplyTree>(command)) return bare_probe();
    if (auto* put = std::get_if<statemachine::PutKey>(&command)) put->schema = no_schema;
    if (auto* transact = std::get_if<statemachine::Transact>(&command)) turn_into_probe(*transact);
    if (auto* back = std::get_if<statemachine::RollBack>(&command)) back->judged = no_schema;
    return command;
}

// The probe of a transaction names no sessions, so the state machine has not checked whether the
// sessions of the original puts are still alive.
void finish_repeated_transaction(const CallPtr& call,
                                 const std::shared_ptr<const statemachine::Command>& original,
                                 const core::Executed& first, const Finish& finish) {
    query(
        call, {.stale = true, .timeout = call->services.options.request_timeout},
        [original, first](const statemachine::Machine& state) {
            auto over = statemachine::superseding_outcome(state, *original, first.outcome);
            if (!over) return first;
            return core::Executed{.revision = first.revision,
                                  .repeated = true,
                                  .outcome = *std::move(over),
                                  .applied = state.revision(),
                                  .over = true};
        },
        [finish](const CallPtr& back, const core::Executed& executed, std::uint64_t) {
            back->revision = executed.applied;
            finish(back, executed);
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, true));
        });
}

}  // namespace

std::optional<Problem> validate_idempotency_key(const Call& call) {
    const auto* key = idempotency_key_of(call);
    if (key == nullptr ||
        (!key->empty() && key->size() <= statemachine::idempotency_key_bytes_max &&
         std::ranges::all_of(*key, [](char c) { return c >= '!' && c <= '~'; }))) {
        return std::nullopt;
    }
    return Problem{ProblemCode::bad_header,
                   "Idempotency-Key must have 1 to 255 visible ASCII characters"};
}

void record_fingerprint(Call& call, const statemachine::Command& command) {
    if (idempotency_key_of(call) == nullptr) return;
    // A put has moved the request's body into its value.
    const auto* put = std::get_if<statemachine::PutKey>(&command);
    call.fingerprint = hash_request(
        call.request, put != nullptr ? put->value.view() : std::string_view(call.request.body));
}

void submit_once(const CallPtr& call, statemachine::Command command, Finish finish) {
    core::Submission submission{.command = std::move(command)};
    const auto* key = idempotency_key_of(*call);
    if (key != nullptr) submission.idempotency = {*key, call->fingerprint};
    submit_to_core(call, std::move(submission),
                   [finish = std::move(finish), has_key = key != nullptr](
                       const CallPtr& back, const core::SubmitResult& result) {
                       if (const auto* failure = std::get_if<core::Failure>(&result))
                           return respond(back, to_problem(*failure, has_key));
                       const auto& executed = std::get<core::Executed>(result);
                       if (const auto denial = reauthorise(*back, executed))
                           return deny_request(back, *denial);
                       finish(back, executed);
                   });
}

void submit_follow_up(const CallPtr& call, statemachine::Command command, FinishFollowUp finish) {
    submit_to_core(call, {.command = std::move(command)}, std::move(finish));
}

void reject_unless_repeated(const CallPtr& call, const statemachine::Command& command,
                            const Problem& violation, const Finish& finish) {
    if (idempotency_key_of(*call) == nullptr) return respond(call, violation);
    submit_once(call, probe_for(command),
                [original = std::make_shared<const statemachine::Command>(command), violation,
                 finish](const CallPtr& back, const core::Executed& executed) {
                    // Such an outcome is never stored, so the request was not executed before.
                    if (statemachine::is_passing(executed.outcome)) return respond(back, violation);
                    if (std::holds_alternative<statemachine::Transacted>(executed.outcome))
                        return finish_repeated_transaction(back, original, executed, finish);
                    finish(back, executed);
                });
}

void respond_if_repeated(const CallPtr& call, Finish finish,
                         std::function<void(const CallPtr&)> proceed) {
    if (idempotency_key_of(*call) == nullptr) return proceed(call);
    call->fingerprint = hash_request(call->request, call->request.body);
    submit_once(call, bare_probe(),
                [finish = std::move(finish), proceed = std::move(proceed),
                 revision = call->revision](const CallPtr& back, const core::Executed& executed) {
                    if (!statemachine::is_passing(executed.outcome)) return finish(back, executed);
                    back->revision = revision;  // A rejected probe says nothing about the state.
                    proceed(back);
                });
}

}  // namespace gavel::api
