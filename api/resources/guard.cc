#include "api/resources/guard.h"

#include <algorithm>

#include "api/numbers.h"
#include "api/text.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

// What may stand for itself in a name: all that RFC 3986 allows in a path, but for the separators
// of a list and of parameters.
bool stands_for_itself(char c) {
    constexpr std::string_view marks = "-._~/%!$&'()*+=:@";
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           marks.find(c) != std::string_view::npos;
}

// token=N, and perhaps session=S, each once.
std::optional<Unfit> read_parameters(std::string_view text, statemachine::Guard& into) {
    constexpr std::string_view token_is = "token=", session_is = "session=";
    std::optional<std::uint64_t> token;
    for (bool more = true; more;) {
        const auto end = text.find(';');
        const auto one = trimmed(text.substr(0, end));
        more = end != std::string_view::npos;
        if (more) text.remove_prefix(end + 1);
        if (one.starts_with(token_is) && !token) {
            token = parse_number(one.substr(token_is.size()));
            if (!token) return Unfit{"the fencing token must be a non-negative integer below 2^53"};
        } else if (one.starts_with(session_is) && into.session == 0) {
            into.session = parse_session_id(one.substr(session_is.size())).value_or(0);
            if (into.session == 0) return Unfit{"the session must be a session ID such as s123"};
        } else {
            return Unfit{
                "must have the form NAME;token=N; the only parameters are token and session, each "
                "at most once"};
        }
    }
    if (!token) return Unfit{"must have the form NAME;token=N; the fencing token is missing"};
    into.token = *token;
    return std::nullopt;
}

}  // namespace

Result<statemachine::Guard, Unfit> parse_guard(std::string_view text) {
    static_assert(fields_of<statemachine::Guard> == 4);
    const auto semicolon = text.find(';');
    if (semicolon == std::string_view::npos) {
        return Unfit{"must have the form NAME;token=N; the fencing token is missing"};
    }
    const auto encoded = trimmed(text.substr(0, semicolon));
    if (!std::ranges::all_of(encoded, stands_for_itself)) {
        return Unfit{"the lock name contains a character that must be percent-encoded"};
    }
    auto name = decode_name(encoded, check_lock_name);
    if (!name) return Unfit{"the lock name " + name.error().why};

    statemachine::Guard guard{.lock = *std::move(name)};
    if (const auto unfit = read_parameters(text.substr(semicolon + 1), guard)) return *unfit;
    return guard;
}

Result<std::optional<statemachine::Guard>, Problem> guard_of(const Call& call) {
    const auto* text = call.request.header("gavel-lock");
    const auto* count = call.request.header("if-locks-held");
    if (text == nullptr && count != nullptr)
        return Problem{ProblemCode::bad_header, "If-Locks-Held requires Gavel-Lock"};
    if (text == nullptr) return std::optional<statemachine::Guard>();
    auto guard = parse_guard(*text);
    if (!guard) return Problem{ProblemCode::bad_header, "Gavel-Lock: " + guard.error().why};
    if (count != nullptr) {
        const auto held = parse_number(*count);
        if (!held || *held == 0)
            return Problem{ProblemCode::bad_header, "If-Locks-Held must be a positive integer"};
        // Clients send it by themselves, so it must not fail during an upgrade.
        if (call.services.gateway.level() >= statemachine::one_holder_level)
            guard->locks_held = *held;
    }
    return std::optional(*std::move(guard));
}

}  // namespace gavel::api
