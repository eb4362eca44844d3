// Locks: how they are acquired and released. What there is to see of them is in locks.cc.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/access/limits.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/holders.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"
#include "statemachine/locks/holder_limit.h"

namespace gavel::api {
namespace {

using statemachine::LockMode;
using statemachine::RunTerms;
using statemachine::SessionId;
using std::chrono::milliseconds;
using Wanted = statemachine::AcquireLocks::Wanted;

constexpr milliseconds leave_after_min = std::chrono::seconds(1);
constexpr milliseconds leave_after_max = std::chrono::minutes(10);
// With Queue-For, the wait lasts one TTL, so the client must get its session well before.
constexpr milliseconds queue_for_max{500};
constexpr milliseconds queued_leave_after = std::chrono::seconds(2);

// A lock as a body asks for it; the mode may follow from the limit.
struct LockWish {
    std::string name{};
    std::optional<LockMode> mode{};
    std::uint64_t limit{};  // 0: none was given.
};

as::Custom mode_into(LockWish& wish) {
    return [&wish](const JsonField& field) -> FieldFault {
        if (field.kind != JsonField::Kind::text) return Unfit{"must be a string"};
        if (field.text != "exclusive" && field.text != "shared") {
            return Problem{ProblemCode::unsupported_mode,
                           "the mode must be \"exclusive\" or \"shared\""};
        }
        wish.mode = field.text == "shared" ? LockMode::shared : LockMode::exclusive;
        return std::nullopt;
    };
}

as::Count limit_into(LockWish& wish) {
    return {wish.limit, statemachine::holders_max({}, statemachine::oldest_served_level)};
}

// A limit alone says that the lock is shared.
Result<Wanted, Problem> wanted_of(LockWish wish) {
    if (wish.limit != 0 && wish.mode == LockMode::exclusive) {
        return bad_field("limit", "cannot be combined with the mode \"exclusive\"");
    }
    const LockMode otherwise = wish.limit != 0 ? LockMode::shared : LockMode::exclusive;
    return Wanted{std::move(wish.name), wish.mode.value_or(otherwise), wish.limit};
}

// These fields describe the session that an acquire opens.
std::optional<Problem> forbid_session_options(const JsonFields& fields, SessionId session) {
    for (const JsonField& field : fields) {
        if (session != 0 && (field.name == "session_name" || field.name == "lock_delay"))
            return bad_field(field.name,
                             "applies only when the request creates a session with ttl");
    }
    return std::nullopt;
}

// A period begins at a whole second, because its label has no fraction.
as::Custom seconds_into(statemachine::DurationMs& target, statemachine::DurationMs least) {
    return [&target, least](const JsonField& field) -> FieldFault {
        const auto value = parse_duration(field.text);
        if (!value) return Unfit{"must be a duration such as \"90s\", \"15m\" or \"24h\""};
        target = value->count();
        if (target < least)
            return Unfit{"must be at least " + format_duration(milliseconds(least))};
        if (target > statemachine::job_period_ms_max) return Unfit{"must not exceed 366 days"};
        if (target % 1'000 != 0) return Unfit{"must be a whole number of seconds"};
        return std::nullopt;
    };
}

// Returns nothing if the body does not ask for a run.
Result<std::optional<RunTerms>, Problem> run_of(RunTerms terms, const JsonFields& fields,
                                                LockMode mode) {
    static_assert(fields_of<RunTerms> == 4);
    if (terms.every == 0 && find_field(fields, "offset") != nullptr)
        return bad_field("offset", "requires every");
    if (terms.every == 0 && terms.label.empty()) {
        if (find_field(fields, "attempts") == nullptr) return std::optional<RunTerms>();
        return bad_field("attempts", "requires once or every");
    }
    if (terms.every != 0 && terms.offset >= terms.every)
        return bad_field("offset", "must be shorter than every");
    if (mode == LockMode::shared)
        return bad_field(terms.label.empty() ? "every" : "once", "requires an exclusive lock");
    return std::optional(std::move(terms));
}

Result<statemachine::AcquireLock, Problem> parse_acquire(const Call& call) {
    static_assert(fields_of<statemachine::AcquireLock> == 10);
    static_assert(fields_of<statemachine::LockDetails> == 2);
    const auto& options = call.services.options;
    RequestReader request(call);
    const auto wait = request.duration("wait", {}, options.wait_max);
    const auto ttl = request.duration("ttl", options.ttl_min, options.ttl_max);
    const auto leave_after = request.duration("leave_after", leave_after_min, leave_after_max);
    if (request.problem()) return *request.problem();

    statemachine::AcquireLock command{.wait = wait.value_or(milliseconds(0)).count(),
                                      .ttl = ttl.value_or(milliseconds(0)).count(),
                                      .leave_after = leave_after.value_or(milliseconds(0)).count()};
    LockWish wish{.name = call.name};
    RunTerms terms{.attempts = 1};
    const BodyField table[] = {
        {"session", as::Session{command.session}},
        {"session_name", as::Text{command.session_name, check_label}},
        {"lock_delay", as::Duration{command.lock_delay, {}, options.lock_delay_max}},
        {"mode", mode_into(wish)},
        {"limit", limit_into(wish)},
        {"metadata", as::Metadata{command.details.metadata}},
        {"once", as::Text{terms.label, check_run_label}},
        {"every", seconds_into(terms.every, statemachine::job_period_ms_min)},
        {"offset", seconds_into(terms.offset, 0)},
        {"attempts", as::Count{terms.attempts, statemachine::run_attempts_max}},
    };
    const auto fields = read_body(call.request.body, table, {.may_be_empty = ttl.has_value()});
    if (!fields) return fields.error();
    if (auto problem = forbid_session_options(*fields, command.session)) return *std::move(problem);
    if (command.session == 0 && !ttl) {
        return bad_field("session",
                         "is required; add ?ttl=30s to create a session that closes with the lock, "
                         "or create a reusable one with POST /v1/sessions");
    }
    if (command.session != 0 && ttl) {
        return bad_parameter(
            "ttl", "creates a new session, so it cannot be combined with a session in the body");
    }
    auto wanted = wanted_of(std::move(wish));
    if (!wanted) return wanted.error();
    command.name = std::move(wanted->name);
    command.mode = wanted->mode;
    command.limit = wanted->limit;
    auto run = run_of(std::move(terms), *fields, command.mode);
    if (!run) return run.error();
    command.details.run = *std::move(run);
    // The record of a run shows the session's name as its host.
    if (command.details.run && command.session == 0 && command.session_name.empty())
        command.session_name = call.client_address();
    return command;
}

FieldFault add_wanted(const JsonField& element, std::vector<Wanted>& locks) {
    if (element.kind != JsonField::Kind::object) return Unfit{"must be an array of objects"};
    const auto fields = parse_json_object(element.raw);
    if (!fields) return Unfit{"has an element that " + fields.error().why};
    LockWish wish;
    const auto read_name = [&wish](const JsonField& field) -> FieldFault {
        if (field.kind != JsonField::Kind::text) return Unfit{"must be a string"};
        if (const auto unfit = check_lock_name(field.text))
            return Problem{ProblemCode::bad_name, "lock name: " + unfit->why};
        wish.name = field.text;
        return std::nullopt;
    };
    const BodyField table[] = {
        {"name", as::Custom(read_name)},
        {"mode", mode_into(wish)},
        {"limit", limit_into(wish)},
    };
    if (auto problem = read_fields(*fields, table)) return problem;
    if (wish.name.empty()) return bad_field("name", "is required for each lock");
    auto wanted = wanted_of(std::move(wish));
    if (!wanted) return wanted.error();
    if (std::ranges::count(locks, wanted->name, &Wanted::name) > 0)
        return Unfit{"contains " + wanted->name + " more than once"};
    locks.push_back(*std::move(wanted));
    return std::nullopt;
}

Result<statemachine::AcquireLocks, Problem> parse_acquire_several(const Call& call) {
    static_assert(fields_of<statemachine::AcquireLocks> == 8);
    static_assert(fields_of<statemachine::AcquireLocks::Wanted> == 3);
    static_assert(fields_of<statemachine::LockDetails> == 2);
    const auto& options = call.services.options;
    statemachine::AcquireLocks command;
    const auto add_lock = [&](const JsonField& lock) { return add_wanted(lock, command.locks); };
    const BodyField table[] = {
        {"session", as::Session{command.session}},
        {"ttl", as::Duration{command.ttl, options.ttl_min, options.ttl_max}},
        {"session_name", as::Text{command.session_name, check_label}},
        {"lock_delay", as::Duration{command.lock_delay, {}, options.lock_delay_max}},
        {"locks", as::Array{.most = statemachine::locks_per_command_max,
                            .read_element = add_lock,
                            .may_be_empty = false}},
        {"wait", as::Duration{command.wait, {}, options.wait_max}},
        {"leave_after", as::Duration{command.leave_after, leave_after_min, leave_after_max}},
        {"metadata", as::Metadata{command.details.metadata}},
    };
    const auto fields = read_body(call.request.body, table);
    if (!fields) return fields.error();
    if (auto problem = forbid_session_options(*fields, command.session)) return *std::move(problem);
    if (command.session == 0 && command.ttl == 0) {
        return bad_field("session",
                         "is required; add \"ttl\":\"30s\" to create a session that closes with "
                         "the locks, or create a reusable one with POST /v1/sessions");
    }
    if (command.session != 0 && command.ttl != 0) {
        return bad_field(
            "ttl", "creates a new session, so it cannot be combined with a session in the body");
    }
    if (command.locks.empty()) return bad_field("locks", "is required");
    return command;
}

// Only the response names a session that the acquire opens. Once its client has gone, nobody could
// use or release the lock, unless the client repeats the request under its idempotency key.
milliseconds default_leave_after(const Call& call) {
    const bool may_return = call.request.header("idempotency-key") != nullptr;
    return may_return ? std::chrono::seconds(10) : milliseconds(1);
}

// Returns the value of Queue-For, or 0 if the header does not apply. Members before 0.4.0
// ignore it, which they would not do with the prefix "Gavel-". It applies only once they are gone,
// because their leader would not start the TTL of a waiter that has learnt its session.
Result<milliseconds, Problem> parse_queue_for(const Call& call, bool is_try_with_ttl) {
    const auto* header = call.request.header("queue-for");
    if (header == nullptr) return milliseconds(0);
    const auto time = parse_duration(*header);
    if (!time)
        return Problem{ProblemCode::bad_header, "Queue-For must be a duration, such as 250ms"};
    const bool is_supported = call.services.gateway.level() >= statemachine::one_holder_level;
    return is_supported && is_try_with_ttl ? std::min(*time, queue_for_max) : milliseconds(0);
}

// `session` is the one that the request named, or 0.
template <class WriteWhat>
void respond_to_acquire(const CallPtr& call, const core::Executed& executed, SessionId session,
                        const WriteWhat& write_what) {
    static_assert(fields_of<statemachine::LockGranted> == 6);
    JsonWriter json;
    if (const auto* queued = std::get_if<statemachine::LockQueued>(&executed.outcome)) {
        call->asks_to_wait = true;
        json.open('{').flag("held", false).text("session", session_id(queued->session));
        json.number("position", queued->position);
        return call->respond(json_response(202, json.close('}').take()));
    }
    const auto* granted = std::get_if<statemachine::LockGranted>(&executed.outcome);
    if (granted == nullptr) return respond(call, refusal(*call, executed));
    // A session is older than its first grant only if the acquire had to wait.
    if (granted->session != 0 && granted->session != granted->token) call->asks_to_wait = true;
    json.open('{').flag("held", true);
    write_what(json, *call);
    json.number("token", granted->token);
    json.text("session", session_id(session != 0 ? session : granted->session));
    json.text("since", format_time(granted->since));
    if (granted->attempt != 0)
        json.text("label", granted->label).number("attempt", granted->attempt);
    auto response = json_response(granted->fresh ? 201 : 200, json.close('}').take());
    response.applied = std::max(executed.applied, granted->token);
    call->respond(std::move(response));
}

// Serves an acquire with Queue-For. If a limit forbids the wait, it is a plain try.
template <class Command>
void queue_if_possible(const CallPtr& call, Command attempt, Finish finish) {
    auto slot = take_slot(*call);
    if (!slot) return execute(call, std::move(attempt), std::move(finish));
    call->waiting = *std::move(slot);
    Command waiting = attempt;
    waiting.wait = std::min(attempt.ttl, call->services.options.wait_max.count());
    if (waiting.leave_after == 0) waiting.leave_after = queued_leave_after.count();
    execute(call, std::move(waiting),
            [attempt = std::move(attempt), finish = std::move(finish)](
                const CallPtr& back, const core::Executed& executed) {
                if (!std::holds_alternative<statemachine::LimitReached>(executed.outcome))
                    return finish(back, executed);
                submit_once(back, attempt, finish);
            });
}

// Answers an acquire, which may have to wait for as long as a place among those who wait is kept.
template <class Command, class WriteWhat>
void answer_acquire(const CallPtr& call, Command command, const WriteWhat& write_what) {
    const auto queue_for = parse_queue_for(*call, command.session == 0 && command.wait == 0);
    if (!queue_for) return respond(call, queue_for.error());
    Finish finish = [session = command.session, write_what](const CallPtr& back,
                                                            const core::Executed& executed) {
        respond_to_acquire(back, executed, session, write_what);
    };
    if (queue_for->count() > 0) {
        call->queue_for = *queue_for;
        return queue_if_possible(call, std::move(command), std::move(finish));
    }
    if (command.wait > 0) {
        call->asks_to_wait = true;
        auto slot = take_slot(*call);
        if (!slot) return respond(call, slot.error());
        call->waiting = *std::move(slot);
        if (command.session == 0 && command.leave_after == 0)
            command.leave_after = default_leave_after(*call).count();
    }
    execute(call, std::move(command), std::move(finish));
}

Response released(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::LockReleased> == 1);
    static_assert(fields_of<statemachine::LeftQueue> == 0);
    if (std::holds_alternative<statemachine::LockHeld>(executed.outcome))
        return asked_response(executed);
    const bool released = std::holds_alternative<statemachine::LockReleased>(executed.outcome);
    if (!released && !std::holds_alternative<statemachine::LeftQueue>(executed.outcome)) {
        return problem_response(call, refusal(call, executed));
    }
    JsonWriter json;
    json.open('{').flag(released ? "released" : "left_queue", true);
    json.number("revision", executed.revision).close('}');
    return json_response(200, json.take());
}

Result<statemachine::ReleaseLock, Problem> parse_release(const Call& call) {
    static_assert(fields_of<statemachine::ReleaseLock> == 9);
    RequestReader request(call);
    statemachine::ReleaseLock command{.name = call.name};
    command.session = request.session(0);
    command.token = request.number("token");
    command.exit_code = request.number("exit_code");
    command.was_not_started =
        call.parameters.find("started") != nullptr && !request.flag("started");
    if (command.exit_code > statemachine::exit_code_max)
        request.reject("exit_code", "must be from 0 to 255");
    if (command.exit_code && command.was_not_started)
        request.reject("exit_code", "cannot be combined with started=false");
    if (auto forced = request.take(forced_intervention_of(call))) {
        if (command.exit_code || command.was_not_started) {
            request.reject(command.exit_code ? "exit_code" : "started",
                           "cannot be combined with force=true; only the holder reports on a run");
        }
        command.force = true;
        command.asks_first = !forced->is_immediate;
        command.author = std::move(forced->author);
        command.reason = std::move(forced->reason);
        if (command.reason.empty()) {
            request.reject("reason",
                           "is required with force=true, to record why the lock is being released");
        }
    } else if (!command.session && !command.token) {
        request.reject("session", "either session or token is required to release a lock");
    }
    return request.result(std::move(command));
}

}  // namespace

void acquire_lock(const CallPtr& call) {
    auto command = parse_acquire(*call);
    if (!command) return respond(call, command.error());
    answer_acquire(call, *std::move(command),
                   [](JsonWriter& json, const Call& back) { json.text("name", back.name); });
}

void acquire_locks(const CallPtr& call) {
    auto command = parse_acquire_several(*call);
    if (!command) return respond(call, command.error());
    std::vector<std::string> names;
    for (const auto& wanted : command->locks) names.push_back(wanted.name);
    answer_acquire(call, *std::move(command),
                   [names](JsonWriter& json, const Call&) { json.texts("locks", names); });
}

void release_lock(const CallPtr& call) {
    auto command = parse_release(*call);
    if (!command) return respond(call, command.error());
    execute(call, *std::move(command), released);
}

void resume_locks(const CallPtr& call) {
    query(
        call, {.timeout = call->services.options.request_timeout},
        [](const statemachine::Machine& state) { return state.globals().locks_paused_until != 0; },
        [](const CallPtr& back, bool was_paused, statemachine::Revision) {
            execute(back, statemachine::ResumeLocks{},
                    [was_paused](const CallPtr& asker, const core::Executed& executed) {
                        if (!std::holds_alternative<statemachine::Done>(executed.outcome))
                            return respond(asker, refusal(*asker, executed));
                        JsonWriter json;
                        json.open('{').flag("resumed", was_paused);
                        json.number("revision", executed.revision).close('}');
                        asker->respond(json_response(200, json.take()));
                    });
        });
}

}  // namespace gavel::api
