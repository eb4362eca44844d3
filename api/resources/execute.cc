// How a resource has its command executed: under the Idempotency-Key of its call, and judged again
// while schemas change.

#include <chrono>
#include <memory>

#include "api/json/schema_book.h"
#include "api/resources/judged.h"
#include "api/resources/resources.h"
#include "base/hash.h"
#include "statemachine/deduplication/repeats.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

constexpr unsigned judged_again_max = 8;

// The same key may come again only with the same request: method, target, body, and those fields
// of the head that say what is to be done and on which condition. A write that was done under one
// fencing token must not be taken for one under another.
std::uint64_t fingerprint(const Request& request, std::string_view body) {
    const auto method = static_cast<std::uint64_t>(request.method) + 1;
    std::uint64_t hash = hash64(body, hash64(request.target, method));
    for (const char* name : {"content-type", "gavel-lock", "if-match", "if-none-match"}) {
        const auto* value = request.header(name);
        if (value != nullptr) hash = hash64(*value, hash64(name, hash));
    }
    return hash;
}

bool is_visible_ascii(std::string_view text) {
    for (const char c : text) {
        if (c < '!' || c > '~') return false;
    }
    return true;
}

// Of a put, the body has become the command's value.
std::string_view body_of(const Request& request, const statemachine::Command& command) {
    const auto* put = std::get_if<statemachine::PutKey>(&command);
    return put != nullptr ? put->value.view() : std::string_view(request.body);
}

void take_fingerprint(Call& call, std::string_view body) {
    if (call.request.header("idempotency-key") != nullptr)
        call.fingerprint = fingerprint(call.request, body);
}

void submit_and_tell(const CallPtr& call, core::Submission&& submission, FinishFurther finish) {
    submission.timeout = call->services.options.request_timeout;
    if (call->waiting != nullptr) submission.asker = call->waiting;
    submission.caller = call->pass.who.caller;
    auto done = [call, finish = std::move(finish)](core::SubmitResult result) mutable {
        auto& mailbox = call->services.mailbox;
        mailbox.post(
            [call = std::move(call), finish = std::move(finish), result = std::move(result)] {
                if (const auto* executed = std::get_if<core::Executed>(&result)) {
                    call->revision = executed->applied;
                    if (executed->certified) call->pass.count_as(executed->certified);
                }
                finish(call, result);
            });
    };
    call->services.mailbox.submit_with_others({std::move(submission), std::move(done)});
}

// It now proves another identity, or none. What anonymous began goes on whoever it becomes.
bool has_lost_its_certificate(const Call& call) {
    const Identified& who = call.pass.who;
    return who.caller.by == statemachine::Caller::By::certificate &&
           who.rights->id() != statemachine::anonymous_id &&
           call.services.gateway.access()->rights_of(who.caller)->id() != who.rights->id();
}

// A wait that lost its right ends like one whose time is up. And the command that finds a repeat
// may have needed less than the request does.
std::optional<Problem> objection_to(Call& call, const core::Executed& executed) {
    const auto& outcome = executed.outcome;
    if (const auto* denied = std::get_if<statemachine::Denied>(&outcome))
        return problem_of(call, *denied);
    const bool may_have_waited = std::holds_alternative<statemachine::LockHeld>(outcome) ||
                                 std::holds_alternative<statemachine::SessionNotFound>(outcome);
    if (may_have_waited && has_lost_its_certificate(call)) {
        return problem_of(call, {.why = statemachine::Denied::Why::unproved});
    }
    if (executed.repeated || may_have_waited) return objection_now(call);
    if (!call.pass.is_judged || !std::holds_alternative<statemachine::LockGranted>(outcome)) {
        return std::nullopt;
    }
    // A repeat with another token may have kept the wait going. The caller counts as it was
    // submitted, for that one is granted the lock.
    const auto rights = call.services.gateway.access()->rights_of(call.pass.who.caller);
    return rights != nullptr && !rights->denial(call.pass.needs, 0) ? std::nullopt
                                                                    : objection_now(call);
}

bool is_beyond_allowance(const statemachine::Outcome& outcome) {
    const auto* reached = std::get_if<statemachine::LimitReached>(&outcome);
    return reached != nullptr && reached->what >= statemachine::LimitReached::What::own_sessions;
}

void submit(const CallPtr& call, core::Submission&& submission, Finish finish) {
    const bool has_key = submission.idempotency.has_value();
    submit_and_tell(call, std::move(submission),
                    [finish = std::move(finish), has_key](const CallPtr& back,
                                                          const core::SubmitResult& result) {
                        if (const auto* failure = std::get_if<core::Failure>(&result)) {
                            return respond(back, to_problem(*failure, has_key));
                        }
                        const auto& executed = std::get<core::Executed>(result);
                        if (const auto problem = objection_to(*back, executed))
                            return refuse_caller(back, *problem);
                        if (is_beyond_allowance(executed.outcome))
                            back->pass.refusal = to_problem(executed.outcome).detail;
                        finish(back, executed);
                    });
}

void submit(const CallPtr& call, statemachine::Command command, Finish finish) {
    core::Submission submission{.command = std::move(command), .idempotency = {}, .timeout = {}};
    if (const auto* key = call->request.header("idempotency-key"))
        submission.idempotency = {*key, call->fingerprint};
    submit(call, std::move(submission), std::move(finish));
}

// A command that puts something, to be judged and proposed again while schemas change.
struct Judged {
    statemachine::Command command{};
    Finish finish{};
    Deadline deadline{};
    unsigned tries = judged_again_max;
};

bool is_roll_back(const statemachine::Command& command) {
    return std::holds_alternative<statemachine::RollBack>(command);
}

void submit_judged(const CallPtr& call, const std::shared_ptr<Judged>& judged);

// An unfit transaction names no sessions, so nobody has looked whether those of its puts live.
void finish_as_it_was_asked(const CallPtr& call, const std::shared_ptr<Judged>& judged,
                            const core::Executed& first) {
    query(
        call, core::ReadOptions{.stale = true, .timeout = call->services.options.request_timeout},
        [judged, first](const statemachine::Machine& state) {
            auto over = statemachine::over_since(state, judged->command, first.outcome);
            if (!over) return first;
            return core::Executed{.revision = first.revision,
                                  .repeated = true,
                                  .outcome = *std::move(over),
                                  .applied = state.applied(),
                                  .over = true};
        },
        [judged](const CallPtr& back, const core::Executed& told, std::uint64_t) {
            back->revision = told.applied;
            judged->finish(back, told);
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, true));
        });
}

// It may have been done before, under the same Idempotency-Key, when another schema governed: then
// that is the answer. It is not done now, for by no schema was it found to fit.
void refuse_judged(const CallPtr& call, const std::shared_ptr<Judged>& judged, Problem problem) {
    if (call->request.header("idempotency-key") == nullptr) return respond(call, problem);
    statemachine::Command unfit = judged->command;
    make_unfit(unfit);
    submit(call, std::move(unfit),
           [judged, problem = std::move(problem)](const CallPtr& back,
                                                  const core::Executed& executed) {
               // Whatever else kept it from being done now: it was not done before.
               if (statemachine::is_passing(executed.outcome)) {
                   return respond(back, problem);
               }
               if (std::holds_alternative<statemachine::Transacted>(executed.outcome)) {
                   return finish_as_it_was_asked(back, judged, executed);
               }
               judged->finish(back, executed);
           });
}

// What a rollback brings back is found out first.
void judge_roll_back(const CallPtr& call, const std::shared_ptr<Judged>& judged) {
    auto& command = std::get<statemachine::RollBack>(judged->command);
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout, .large = true},
        [command](const statemachine::Machine& state) { return state.plan(command); },
        [judged](const CallPtr& back, const statemachine::RollBackPlan& plan, std::uint64_t) {
            judge(back, plan, judged->deadline,
                  [judged](const CallPtr& after, const RestoredVerdict& verdict) {
                      if (verdict.problem) return refuse_judged(after, judged, *verdict.problem);
                      std::get<statemachine::RollBack>(judged->command).judged = verdict.judged;
                      submit_judged(after, judged);
                  });
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, false));
        });
}

// 0: no schema governs what it puts.
std::size_t bytes_to_judge(const Call& call, statemachine::Command& command) {
    const auto schemas = call.services.gateway.schemas();
    if (schemas == nullptr) return 0;
    std::size_t bytes = 0;
    for (const auto& put : puts_of(command)) {
        const auto schema = SchemaBook::governing(schemas, put.key);
        if (schema == nullptr) continue;
        // A unit of effort takes about as long as a byte.
        bytes +=
            schema->text.size() + put.value.size() + call.services.schemas.last_effort(*schema);
    }
    return bytes;
}

void judge_in_turn(const CallPtr& call, const std::shared_ptr<Judged>& judged, std::size_t bytes,
                   void (*then)(const CallPtr&, const std::shared_ptr<Judged>&)) {
    // It may take long whatever its bytes are, so it shares no lane with the smallest chores.
    call->services.mailbox.in_turn(Budget::small_bytes + bytes, [call, judged, then] {
        if (std::chrono::steady_clock::now() < judged->deadline) return then(call, judged);
        respond(call, to_problem(core::Failure{core::Failure::Kind::overloaded}, false));
    });
}

void judge_for_good(const CallPtr& call, const std::shared_ptr<Judged>& judged) {
    judge(call, judged->command, judged->deadline,
          [judged](const CallPtr& back, std::optional<Problem> problem) {
              if (problem) return refuse_judged(back, judged, *std::move(problem));
              submit_judged(back, judged);
          });
}

// Said to be unfit by a state that others may be ahead of: that is no answer yet.
void look_again(const CallPtr& call, const std::shared_ptr<Judged>& judged) {
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout},
        [](const statemachine::Machine&) { return 0; },
        [judged](const CallPtr& back, int, std::uint64_t) {
            judge_in_turn(back, judged, bytes_to_judge(*back, judged->command), judge_for_good);
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, false));
        });
}

void judge_and_submit(const CallPtr& call, const std::shared_ptr<Judged>& judged) {
    judge(call, judged->command, judged->deadline,
          [judged](const CallPtr& back, const std::optional<Problem>& problem) {
              if (problem) return look_again(back, judged);
              submit_judged(back, judged);
          });
}

void submit_judged(const CallPtr& call, const std::shared_ptr<Judged>& judged) {
    submit(call, judged->command, [judged](const CallPtr& back, const core::Executed& executed) {
        if (!std::holds_alternative<statemachine::SchemaChanged>(executed.outcome)) {
            return judged->finish(back, executed);
        }
        const bool is_late = std::chrono::steady_clock::now() >= judged->deadline;
        if (is_late || judged->tries-- == 0) return respond(back, to_problem(executed.outcome));
        if (is_roll_back(judged->command)) return judge_roll_back(back, judged);
        // What changed is known here by now: the command was executed here.
        judge_in_turn(back, judged, bytes_to_judge(*back, judged->command), judge_and_submit);
    });
}

void execute_allowed(const CallPtr& call, statemachine::Command&& command, Finish finish) {
    const bool rolls_back = is_roll_back(command);
    if (!rolls_back && puts_of(command).empty()) {
        return submit(call, std::move(command), std::move(finish));
    }
    const auto deadline = std::chrono::steady_clock::now() + call->services.options.request_timeout;
    const auto judged =
        std::make_shared<Judged>(Judged{std::move(command), std::move(finish), deadline});
    if (rolls_back && call->services.gateway.schemas()) return judge_roll_back(call, judged);
    const std::size_t bytes = bytes_to_judge(*call, judged->command);
    if (bytes == 0) return judge_and_submit(call, judged);
    judge_in_turn(call, judged, bytes, judge_and_submit);
}

}  // namespace

std::optional<Problem> bad_idempotency_key(const Call& call) {
    const auto* key = call.request.header("idempotency-key");
    if (key == nullptr ||
        (!key->empty() && key->size() <= statemachine::idempotency_key_bytes_max &&
         is_visible_ascii(*key))) {
        return std::nullopt;
    }
    return Problem{ProblemCode::bad_header,
                   "Idempotency-Key must have 1 to 255 visible ASCII characters"};
}

void execute(const CallPtr& call, statemachine::Command command, Finish finish) {
    if (const auto problem = bad_idempotency_key(*call)) return respond(call, *problem);
    take_fingerprint(*call, body_of(call->request, command));
    if (may_submit_at_once(*call, command))
        return execute_allowed(call, std::move(command), std::move(finish));
    submit_on_second_look(call, command,
                          [command, finish = std::move(finish)](const CallPtr& back) {
                              execute_allowed(back, statemachine::Command(command), finish);
                          });
}

void execute_further(const CallPtr& call, statemachine::Command command, FinishFurther finish) {
    submit_and_tell(call, {.command = std::move(command), .idempotency = {}, .timeout = {}},
                    std::move(finish));
}

void answer_if_repeated(const CallPtr& call, Finish finish,
                        std::function<void(const CallPtr&)> go_on) {
    if (call->request.header("idempotency-key") == nullptr) return go_on(call);
    take_fingerprint(*call, call->request.body);
    // It claims to fit no schema, and is refused for that wherever it is executed.
    const statemachine::PutOperation unfit{.key = "unfit", .schema = statemachine::no_schema};
    submit(call, statemachine::Transact{.then = {unfit}},
           [finish = std::move(finish), go_on = std::move(go_on), seen = call->revision](
               const CallPtr& back, const core::Executed& executed) {
               // That is never kept, so it is nobody's first answer.
               if (!statemachine::is_passing(executed.outcome)) return finish(back, executed);
               back->revision = seen;  // It tells nothing of the state.
               go_on(back);
           });
}

Finish finish_by(Render render) {
    return [render](const CallPtr& call, const core::Executed& executed) {
        call->respond(render(*call, executed));
    };
}

void execute(const CallPtr& call, statemachine::Command command, Render render) {
    execute(call, std::move(command), finish_by(render));
}

}  // namespace gavel::api
