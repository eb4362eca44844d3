// Locks: how they are acquired and released. What there is to see of them is in locks.cc.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/access/request_slots.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/lock_details.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/limits.h"
#include "statemachine/locks/holder_limit.h"

namespace gavel::api {
namespace {

using statemachine::LockMode;
using statemachine::SessionId;
using std::chrono::milliseconds;
using Wanted = statemachine::AcquireLocks::Wanted;

constexpr milliseconds leave_after_min = std::chrono::seconds(1);
constexpr milliseconds leave_after_max = std::chrono::minutes(10);

// A lock as a body asks for it; the mode may follow from the limit.
struct LockWish {
    std::string name{};
    std::optional<LockMode> mode{};
    std::optional<std::uint64_t> limit{};
};

std::optional<Problem> read_session(const JsonField& field, SessionId& into) {
    const auto id =
        field.kind == JsonField::Kind::text ? parse_session_id(field.text) : std::nullopt;
    if (!id || *id == 0) return bad_field("session", "must be a session ID such as \"s123\"");
    into = *id;
    return std::nullopt;
}

// Whether the field describes the session that an acquire opens.
bool is_session_option(const JsonField& field) {
    return field.name == "session_name" || field.name == "lock_delay";
}

template <class Acquire>
std::optional<Problem> read_session_option(const Call& call, const JsonField& field,
                                           Acquire& into) {
    if (field.name == "lock_delay") {
        const auto delay =
            duration_field(field, milliseconds(0), call.services.options.lock_delay_max);
        if (!delay) return delay.error();
        into.lock_delay = delay->count();
        return std::nullopt;
    }
    if (field.kind != JsonField::Kind::text) return bad_field(field.name, "must be a string");
    if (const auto invalid = check_label(field.text)) return bad_field(field.name, invalid->why);
    into.session_name = field.text;
    return std::nullopt;
}

std::optional<Problem> forbid_session_options(const std::vector<JsonField>& fields,
                                              SessionId session) {
    const auto option = std::ranges::find_if(fields, is_session_option);
    if (session == 0 || option == fields.end()) return std::nullopt;
    return bad_field(option->name, "applies only when the request creates a session with ttl");
}

// Reads "mode" and "limit"; `handled` tells whether it was one of them.
std::optional<Problem> read_wish(const Call& call, const JsonField& field, LockWish& into,
                                 bool& handled) {
    handled = field.name == "mode" || field.name == "limit";
    if (field.name == "mode") {
        if (field.kind != JsonField::Kind::text) return bad_field("mode", "must be a string");
        if (field.text != "exclusive" && field.text != "shared") {
            return Problem{ProblemCode::unsupported_mode,
                           "the mode must be \"exclusive\" or \"shared\""};
        }
        into.mode = field.text == "shared" ? LockMode::shared : LockMode::exclusive;
    } else if (field.name == "limit") {
        const auto limit_max = statemachine::holders_max({}, call.services.gateway.level());
        const auto limit =
            field.kind == JsonField::Kind::number ? parse_number(field.raw) : std::nullopt;
        if (!limit || *limit == 0 || *limit > limit_max) {
            return bad_field("limit", "must be an integer from 1 to " + std::to_string(limit_max));
        }
        into.limit = *limit;
    }
    return std::nullopt;
}

// A limit alone says that the lock is shared.
Result<Wanted, Problem> wanted_of(LockWish wish) {
    if (wish.limit && wish.mode == LockMode::exclusive) {
        return bad_field("limit", "cannot be combined with the mode \"exclusive\"");
    }
    const LockMode otherwise = wish.limit ? LockMode::shared : LockMode::exclusive;
    return Wanted{std::move(wish.name), wish.mode.value_or(otherwise), wish.limit.value_or(0)};
}

Result<milliseconds, Problem> wait_of(const Call& call) {
    const auto wait = call.parameters.duration("wait", call.services.options.wait_max);
    if (!wait) return wait.error();
    return wait->value_or(milliseconds(0));
}

Result<std::optional<milliseconds>, Problem> ttl_of(const Call& call) {
    const auto& options = call.services.options;
    auto ttl = call.parameters.duration("ttl", options.ttl_max);
    if (ttl && *ttl && **ttl < options.ttl_min) {
        return bad_parameter("ttl", "must be at least " + format_duration(options.ttl_min));
    }
    return ttl;
}

Result<milliseconds, Problem> leave_after_of(const Call& call) {
    const auto time = call.parameters.duration("leave_after", leave_after_max);
    if (!time) return time.error();
    if (*time && **time < leave_after_min)
        return bad_parameter("leave_after", "must be at least " + format_duration(leave_after_min));
    return time->value_or(milliseconds(0));
}

Result<statemachine::AcquireLock, Problem> parse_acquire(const Call& call) {
    static_assert(fields_of<statemachine::AcquireLock> == 10);
    const auto wait = wait_of(call);
    if (!wait) return wait.error();
    const auto ttl = ttl_of(call);
    if (!ttl) return ttl.error();
    const auto leave_after = leave_after_of(call);
    if (!leave_after) return leave_after.error();
    statemachine::AcquireLock command{.leave_after = leave_after->count()};
    LockWish wish{.name = call.name, .mode = {}, .limit = {}};
    std::vector<JsonField> fields;
    if (!call.request.body.empty() || !*ttl) {
        auto parsed = parse_json_object(call.request.body);
        if (!parsed) return Problem{ProblemCode::malformed_body, "the body " + parsed.error().why};
        fields = *std::move(parsed);
    }
    for (const auto& field : fields) {
        bool handled = false;
        if (auto problem = read_wish(call, field, wish, handled)) return *std::move(problem);
        if (handled) continue;
        if (field.name == "session") {
            if (auto problem = read_session(field, command.session)) return *std::move(problem);
        } else if (is_session_option(field)) {
            if (auto problem = read_session_option(call, field, command))
                return *std::move(problem);
        } else if (auto unfit = parse_lock_detail(
                       field, "session, session_name, lock_delay, mode, limit", command.details)) {
            return *std::move(unfit);
        }
    }
    if (auto problem = forbid_session_options(fields, command.session)) return *std::move(problem);
    if (command.session == 0 && !*ttl) {
        return bad_field("session",
                         "is required; add ?ttl=30s to create a session that closes with the lock, "
                         "or create a reusable one with POST /v1/sessions");
    }
    if (command.session != 0 && *ttl) {
        return bad_parameter(
            "ttl", "creates a new session, so it cannot be combined with a session in the body");
    }
    auto wanted = wanted_of(std::move(wish));
    if (!wanted) return wanted.error();
    command.name = std::move(wanted->name);
    command.mode = wanted->mode;
    command.limit = wanted->limit;
    command.wait = wait->count();
    command.ttl = ttl->value_or(milliseconds(0)).count();
    return command;
}

Result<Wanted, Problem> parse_wanted(const Call& call, const JsonField& element) {
    if (element.kind != JsonField::Kind::object) {
        return bad_field("locks", "must be an array of objects");
    }
    const auto fields = parse_json_object(element.raw);
    if (!fields) return bad_field("locks", "has an element that " + fields.error().why);
    LockWish wish;
    for (const auto& field : *fields) {
        bool handled = false;
        if (auto problem = read_wish(call, field, wish, handled)) return *std::move(problem);
        if (handled) continue;
        if (field.name != "name") {
            return bad_field(field.name, "unknown field; valid fields: name, mode, limit");
        }
        if (field.kind != JsonField::Kind::text) return bad_field("name", "must be a string");
        if (const auto unfit = check_lock_name(field.text)) {
            return Problem{ProblemCode::bad_name, "lock name: " + unfit->why};
        }
        wish.name = field.text;
    }
    if (wish.name.empty()) return bad_field("name", "is required for each lock");
    return wanted_of(std::move(wish));
}

Result<std::vector<Wanted>, Problem> parse_locks(const Call& call, const JsonField& field) {
    if (field.kind != JsonField::Kind::array) return bad_field("locks", "must be an array");
    const auto elements = parse_json_array(field.raw, statemachine::locks_per_command_max);
    if (!elements) return bad_field("locks", elements.error().why);
    std::vector<Wanted> locks;
    for (const auto& element : *elements) {
        auto wanted = parse_wanted(call, element);
        if (!wanted) return wanted.error();
        if (std::ranges::count(locks, wanted->name, &Wanted::name) > 0) {
            return bad_field("locks", "contains " + wanted->name + " more than once");
        }
        locks.push_back(*std::move(wanted));
    }
    if (locks.empty()) return bad_field("locks", "must not be empty");
    return locks;
}

Result<statemachine::AcquireLocks, Problem> parse_acquire_several(const Call& call) {
    static_assert(fields_of<statemachine::AcquireLocks> == 8);
    static_assert(fields_of<statemachine::AcquireLocks::Wanted> == 3);
    const auto& options = call.services.options;
    statemachine::AcquireLocks command;
    const auto fields = parse_json_object(call.request.body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    for (const auto& field : *fields) {
        if (field.name == "session") {
            if (auto problem = read_session(field, command.session)) return *std::move(problem);
        } else if (field.name == "locks") {
            auto locks = parse_locks(call, field);
            if (!locks) return locks.error();
            command.locks = *std::move(locks);
        } else if (field.name == "wait") {
            const auto wait = duration_field(field, milliseconds(0), options.wait_max);
            if (!wait) return wait.error();
            command.wait = wait->count();
        } else if (field.name == "leave_after") {
            const auto time = duration_field(field, leave_after_min, leave_after_max);
            if (!time) return time.error();
            command.leave_after = time->count();
        } else if (field.name == "ttl") {
            const auto ttl = duration_field(field, options.ttl_min, options.ttl_max);
            if (!ttl) return ttl.error();
            command.ttl = ttl->count();
        } else if (is_session_option(field)) {
            if (auto problem = read_session_option(call, field, command))
                return *std::move(problem);
        } else if (auto unfit = parse_lock_detail(
                       field, "session, ttl, session_name, lock_delay, locks, wait, leave_after",
                       command.details)) {
            return *std::move(unfit);
        }
    }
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

// Answers an acquire, which may have to wait for as long as a place among those who wait is kept.
template <class Command, class WriteWhat>
void answer_acquire(const CallPtr& call, Command command, WriteWhat write_what) {
    static_assert(fields_of<statemachine::LockGranted> == 4);
    if (command.wait > 0) {
        call->asks_to_wait = true;
        auto slot = take_slot(*call);
        if (!slot) return respond(call, slot.error());
        call->waiting = *std::move(slot);
    }
    const auto session = command.session;
    execute(call, std::move(command),
            [session, write_what](const CallPtr& back, const core::Executed& executed) {
                const auto* granted = std::get_if<statemachine::LockGranted>(&executed.outcome);
                if (granted == nullptr) return respond(back, refusal(*back, executed));
                JsonWriter json;
                json.open('{').flag("held", true);
                write_what(json, *back);
                json.number("token", granted->token);
                json.text("session", session_id(session != 0 ? session : granted->session));
                json.text("since", format_time(granted->since));
                auto response = json_response(granted->fresh ? 201 : 200, json.close('}').take());
                response.applied = std::max(executed.applied, granted->token);
                back->respond(std::move(response));
            });
}

Response released(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::LockReleased> == 1);
    static_assert(fields_of<statemachine::LeftQueue> == 0);
    if (std::holds_alternative<statemachine::LockHeld>(executed.outcome)) {
        JsonWriter json;
        json.open('{').flag("asked", true).number("revision", executed.revision).close('}');
        return json_response(202, json.take());
    }
    const bool released = std::holds_alternative<statemachine::LockReleased>(executed.outcome);
    if (!released && !std::holds_alternative<statemachine::LeftQueue>(executed.outcome)) {
        return problem_response(call, refusal(call, executed));
    }
    JsonWriter json;
    json.open('{').flag(released ? "released" : "left_queue", true);
    json.number("revision", executed.revision).close('}');
    return json_response(200, json.take());
}

// What an operator says of a release by force.
std::optional<Problem> read_force(const Call& call, statemachine::ReleaseLock& into) {
    const auto force = call.parameters.permission("force");
    if (!force) return force.error();
    into.force = *force;
    const auto asks_first = call.parameters.flag("ask_first");
    if (!asks_first) return asks_first.error();
    if (*asks_first && !into.force) return bad_parameter("ask_first", "requires force=true");
    into.asks_first = *asks_first;
    for (const auto& [name, text] :
         {std::pair<std::string_view, std::string&>{"reason", into.reason},
          {"author", into.author}}) {
        const auto* given = call.parameters.find(name);
        if (given == nullptr) continue;
        if (!into.force) return bad_parameter(name, "requires force=true");
        if (const auto unfit = check_label(*given)) return bad_parameter(name, unfit->why);
        text = *given;
    }
    if (into.force && into.reason.empty()) {
        return bad_parameter(
            "reason", "is required with force=true, to record why the lock is being released");
    }
    return std::nullopt;
}

Result<statemachine::ReleaseLock, Problem> parse_release(const Call& call) {
    static_assert(fields_of<statemachine::ReleaseLock> == 7);
    statemachine::ReleaseLock command{.name = call.name};
    if (const auto* session = call.parameters.find("session")) {
        command.session = parse_session_id(*session);
        if (!command.session) {
            return bad_parameter("session", "must be a session ID such as s123");
        }
    }
    const auto token = call.parameters.number("token");
    if (!token) return token.error();
    command.token = *token;
    if (auto problem = read_force(call, command)) return *std::move(problem);
    if (!command.session && !command.token && !command.force) {
        return bad_parameter("session", "either session or token is required to release a lock");
    }
    return command;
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

}  // namespace gavel::api
