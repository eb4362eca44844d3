#include "cli/commands/guard.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "base/hex.h"
#include "cli/arguments/options.h"
#include "cli/client/endpoint.h"
#include "cli/exit_code.h"

namespace gavel::cli {

namespace {

// What is none would stand in a header field as it is.
bool is_number(const std::string& text) {
    return !text.empty() &&
           std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

}  // namespace

void add_guard_options(CLI::App& command, GuardOptions& options) {
    auto* held = command.add_flag(
        "--guard", options.held,
        "Write only while the enclosing lock is held (inside gavel lock NAME -- COMMAND)");
    auto* lock =
        command
            .add_option(
                "--lock", options.lock,
                "Write only while this lock is held with the fencing token given by --token")
            ->excludes(held);
    auto* token = add_number(command, "--token", options.token, "Fencing token for --lock");
    lock->needs(token);
    token->needs(lock);
}

std::optional<int> add_guard(Call& call, const GuardOptions& options, const Context& context) {
    if (!options.held && !options.token) return std::nullopt;
    std::string lock = options.lock;
    std::string token = options.token ? std::to_string(*options.token) : "";
    std::string session;
    if (options.held) {
        lock = context.held_lock;
        token = context.held_token;
        session = context.held_session;
        const bool named = session.empty() || (session[0] == 's' && is_number(session.substr(1)));
        if (lock.empty() || !is_number(token) || !named) {
            context.say(
                "--guard works only in a command started by gavel lock: GAVEL_LOCK_NAME, "
                "GAVEL_LOCK_TOKEN and GAVEL_SESSION are missing or invalid");
            return exit_usage;
        }
    }
    call.headers.emplace_back("Gavel-Lock", percent_encode(lock) + ";token=" + token +
                                                (session.empty() ? "" : ";session=" + session));
    return std::nullopt;
}

}  // namespace gavel::cli
