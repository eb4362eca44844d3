#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/commands/job_commands.h"
#include "cli/common/text.h"
#include "cli/lock/handover.h"
#include "cli/output/holders.h"
#include "cli/output/render.h"
#include "cli/process/warden.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

// Each token once: those who were granted the lock together have the same.
std::string holder_tokens(JsonView lock) {
    std::string tokens, last;
    for (const JsonView holder : lock["holders"].elements()) {
        const std::string token = holder["token"].text();
        if (token == last) continue;
        tokens += (tokens.empty() ? "" : ", ") + token;
        last = token;
    }
    return tokens;
}

// In a list a lock has its first holders only.
std::string first_tokens(JsonView lock) {
    const bool has_more = lock["holder_count"].number() > lock["holders"].elements().size();
    return holder_tokens(lock) + (has_more ? ", …" : "");
}

// "exclusive", "shared", or of a semaphore "2 of 3".
std::string lock_mode(JsonView lock) {
    const std::string limit = lock["limit"].text();
    if (!limit.empty()) return lock["holder_count"].text() + " of " + limit;
    return lock["holders"].elements().front()["mode"].text();
}

void list_locks(const Context& context, const std::string& prefix) {
    print_pages(context, {"/v1/locks?prefix=" + percent_encode(prefix), "locks"},
                {column("LOCK", "name"),
                 {"HOLDER", holder_labels},
                 {"MODE", lock_mode},
                 {"TOKEN", first_tokens},
                 column("WAITING", "queue_length",
                        [](const std::string& count) {
                            return count == "0" ? Tone::plain : Tone::warning;
                        })},
                "name");
}

void print_explanation(const Context& context, JsonView lock) {
    Table table({"LOCK " + lock["name"].text(), "SESSION", "MODE", "TOKEN", "SINCE", "HELD FOR",
                 "EXPIRES IN"});
    for (const JsonView holder : lock["holders"].elements()) {
        table.add({"held by", session_label(holder), holder["mode"].text(), holder["token"].text(),
                   holder["since"].text(), holder["held_for"].text(), holder["expires_in"].text()});
    }
    if (!lock["held"].is_true()) table.add({{"free", Tone::good}});
    for (const JsonView waiter : lock["queue"].elements()) {
        table.add({{"waiting " + waiter["position"].text(), Tone::warning},
                   session_label(waiter),
                   waiter["mode"].text(),
                   "",
                   waiter["since"].text()});
    }
    if (const JsonView delay = lock["delay"]; !delay.names().empty()) {
        table.add({{"delayed", Tone::warning},
                   "",
                   "",
                   "",
                   delay["since"].text(),
                   "",
                   delay["remaining"].text()});
    }
    const JsonView last = lock["last_release"];
    if (!last.names().empty()) {
        const std::string reason = last["reason"].text();
        // By whom it was given back is history; that somebody lost it is to be seen.
        const bool lost = reason == "forced" || reason == "expired";
        table.add({{"last " + reason, lost ? Tone::bad : Tone::plain},
                   session_label(last),
                   "",
                   last["token"].text(),
                   last["at"].text()});
    }
    table.print(context);
    for (const JsonView holder : lock["holders"].elements()) {
        const JsonView asked = holder["asked_to_let_go"];
        if (asked.names().empty()) continue;
        context.out << holder["session"].text() << " was asked to release the lock by "
                    << printable(asked["author"].text() + ": " + asked["reason"].text()) << '\n';
    }
    const std::string limit = lock["limit"].text();
    if (!limit.empty()) context.out << lock_mode(lock) << " permits in use\n";
    if (last["reason"].text() == "forced") {
        context.out << "forced by " << printable(last["author"].text()) << ": "
                    << printable(last["comment"].text()) << '\n';
    }
}

struct ShowLockOptions {
    std::string name{};
    std::optional<std::uint64_t> runs{};
};

void show_lock(const Context& context, const ShowLockOptions& options) {
    auto lock = request(context, {.target = "/v1/locks/" + percent_encode(options.name)});
    if (lock.is_object() && context.format != Format::value) {
        auto job = read_job(context, options.name, options.runs.value_or(10));
        if (!job.is_null()) lock["job"] = std::move(job);
    }
    const JsonDocument document = JsonDocument::of(lock);
    print_result(context, lock, holder_tokens(document.root()), [&] {
        print_explanation(context, document.root());
        if (lock.contains("job")) print_job(context, document.root()["job"]);
    });
}

struct ReleaseOptions {
    std::string name{};
    std::string session{};
    std::optional<std::uint64_t> token{};
    EndingOptions ending{};
};

// Without `force`, this is the release by the holder itself.
Result<nlohmann::json, Failure> send_release(Client& client, const ReleaseOptions& options,
                                             const std::string& force) {
    std::string query;
    if (!options.session.empty()) query += "&session=" + percent_encode(options.session);
    if (options.token) query += "&token=" + std::to_string(*options.token);
    if (!force.empty()) query += '&' + force;
    query.front() = '?';
    return call_json(client,
                     write_call("DELETE", "/v1/locks/" + percent_encode(options.name) + query));
}

void finish_release(const Context& context, const ReleaseOptions& options,
                    const nlohmann::json& answer, const std::string& verb) {
    if (flag_in(answer, "asked")) {
        await_lock_handover(context, options.name, options.session, options.token,
                            number_in(answer, "revision"));
    }
    print_result(context, answer, text_of(answer, "revision"),
                 (flag_in(answer, "left_queue") ? "left the queue of" : verb) + ' ' + options.name);
}

void release(const Context& context, ReleaseOptions options) {
    const bool is_enclosing_lock = options.name == context.held_lock;
    if (is_enclosing_lock && options.session.empty() &&
        std::to_string(options.token.value_or(0)) == context.held_token)
        options.session = context.held_session;
    const bool is_own = !options.session.empty() && options.session == context.held_session;
    if (options.ending.note.reason.empty()) options.ending.note.reason = "gavel locks release";
    auto answer =
        send_release(context.client(), options, is_own ? "" : force_query(context, options.ending));
    if (!answer && !is_own) {
        // A waiter has no work to stop. An identity may release its own locks without `break`.
        const std::string code = answer.error().code;
        const bool cannot_force = code == "forbidden" || code == "unknown-parameter";
        if ((code == "not-holder" && !options.token) ||
            (cannot_force && options.ending.immediately)) {
            answer = send_release(context.client(), options, "");
        } else if (code == "forbidden") {
            Failure failure = answer.error();
            failure.detail += "; to release a lock that you hold, set GAVEL_SESSION to its session";
            throw CommandFailure(failure);
        }
    }
    if (!answer) throw CommandFailure(answer.error());
    if (is_own && is_enclosing_lock) Warden::report_release(options.session);
    finish_release(context, options, *answer, "released");
}

void break_lock(const Context& context, const ReleaseOptions& options) {
    const auto answer =
        send_release(context.client(), options, force_query(context, options.ending));
    if (answer) return finish_release(context, options, *answer, "broke");
    Failure failure = answer.error();
    if (failure.code == "not-holder" && !options.ending.immediately && options.session.empty() &&
        !options.token)
        failure.detail += "; to end a lock-delay, add --immediately";
    throw CommandFailure(failure);
}

void resume_locks(const Context& context) {
    const auto answer = request(context, write_call("DELETE", "/v1/lock-pause"));
    print_result(context, answer, text_of(answer, "revision"),
                 flag_in(answer, "resumed") ? "resumed granting locks" : "locks were not paused");
}

void add_release(Command& group) {
    auto& command =
        group.add_command("release", "Release a lock or leave its queue",
                          {.examples = "gavel locks release deploy --session s12",
                           .footer = "Unless the session is $GAVEL_SESSION, this works like gavel "
                                     "locks break: it asks the\n"
                                     "holder to stop, and waits until the lock has passed on."});
    auto& options = command.runs(release);
    command.add_argument("NAME", options.name, "Name of the lock");
    command.add_option("--session", options.session, "Session that holds the lock or waits for it");
    command.add_number("--token", options.token, "Fencing token that the lock was granted with");
    add_ending_options(command, options.ending);
    command.require_given("--session or --token", [&options] {
        return !options.session.empty() || options.token.has_value();
    });
}

void add_break(Command& group) {
    auto& command =
        group.add_command("break", "Take a lock from the client that holds it",
                          {.examples = "gavel locks break deploy --reason 'The holder hangs'",
                           .footer = "This asks the holder to stop, which ends its whole session. "
                                     "It waits until the holder\n"
                                     "has released the lock or its TTL has expired. Only "
                                     "--immediately ends a lock-delay."});
    auto& options = command.runs(break_lock);
    command.add_argument("NAME", options.name, "Name of the lock");
    add_ending_options(command, options.ending);
    command.get_option("--reason")->required();
    // Scripts for 0.3.0 pass this to get what is now the default.
    command.add_flag("--ask-first")->group("")->excludes("--immediately");
    command.add_name("--session", options.session, "Break the lock only for this session");
    command.add_number("--token", options.token,
                       "Break the lock only for holders with this fencing token");
}

}  // namespace

void add_locks_commands(Command& app) {
    auto& group = app.add_command("locks", "List, inspect, release and break locks",
                                  {.group = HelpGroup::locks,
                                   .examples = "gavel locks ls\n"
                                               "gavel locks show deploy"});

    auto& ls = group.add_command("ls", "List locks");
    ls.add_option("PREFIX", ls.runs(list_locks), "Prefix of the lock names (default: all locks)");

    auto& show_command =
        group.add_command("show", "Show the holders, waiters and recent runs of a lock");
    auto& show = show_command.runs(show_lock);
    show_command.add_argument("NAME", show.name, "Name of the lock");
    show_command.add_number("--runs", show.runs, "Number of runs to show (default: 10)", 1);

    add_release(group);
    add_break(group);
    add_job_commands(group);
    group
        .add_command("resume", "End the pause in granting locks that follows a restore",
                     {.footer = "Run this only when no client from before the restore is still "
                                "working under a lock."})
        .runs(resume_locks);
}

}  // namespace gavel::cli
