#include "cli/commands/guard.h"

#include "base/hex.h"
#include "cli/arguments/command.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

// What is none would stand in a header field as it is.
bool is_number(const std::string& text) {
    return !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

void add_write_options(Command& command, WriteOptions& options) {
    auto* held = command.add_flag(
        "--guard", options.held,
        "Write only while the enclosing lock is held (inside gavel lock NAME -- COMMAND)");
    auto* lock =
        command
            .add_option(
                "--lock", options.lock,
                "Write only while this lock is held with the fencing token given by --token")
            ->excludes(held);
    auto* token = command.add_number("--token", options.token, "Fencing token for --lock");
    lock->needs(token);
    token->needs(lock);
    add_note_options(command, options.note);
}

void apply_write_options(Call& call, const WriteOptions& options, const Context& context) {
    add_note(call, context, options.note);
    if (!options.held && !options.token) return;
    std::string lock = options.lock;
    std::string token = options.token ? std::to_string(*options.token) : "";
    std::string session;
    if (options.held) {
        lock = context.held_lock;
        token = context.held_token;
        session = context.held_session;
        const bool named = session.empty() || (session[0] == 's' && is_number(session.substr(1)));
        if (lock.empty() || !is_number(token) || !named) {
            throw UsageError{
                "--guard works only in a command started by gavel lock: GAVEL_LOCK_NAME, "
                "GAVEL_LOCK_TOKEN and GAVEL_SESSION are missing or invalid"};
        }
    }
    call.headers.emplace_back("Gavel-Lock", percent_encode(lock) + ";token=" + token +
                                                (session.empty() ? "" : ";session=" + session));
}

}  // namespace gavel::cli
