#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/author.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/holders.h"
#include "cli/output/render.h"

namespace gavel::cli {

namespace {

// Each token once: those who were granted the lock together have the same.
std::string holder_tokens(const nlohmann::json& lock) {
    std::string tokens, last;
    for (const auto& holder : lock.value("holders", nlohmann::json::array())) {
        const std::string token = text_of(holder, "token");
        if (token == last) continue;
        tokens += (tokens.empty() ? "" : ", ") + token;
        last = token;
    }
    return tokens;
}

// In a list a lock has its first holders only.
std::string first_tokens(const nlohmann::json& lock) {
    const std::size_t shown = lock.value("holders", nlohmann::json::array()).size();
    return holder_tokens(lock) + (lock.value("holder_count", shown) > shown ? ", …" : "");
}

// "exclusive", "shared", or of a semaphore "2 of 3".
std::string lock_mode(const nlohmann::json& lock) {
    const std::string limit = text_of(lock, "limit");
    if (!limit.empty()) return text_of(lock, "holder_count") + " of " + limit;
    const auto holders = lock.value("holders", nlohmann::json::array());
    return holders.empty() ? std::string() : text_of(holders[0], "mode");
}

int list_locks(const Context& context, const std::string& prefix) {
    Client client(context.endpoints);
    const auto locks = fetch_all(client, "/v1/locks?prefix=" + percent_encode(prefix), "locks");
    if (!locks) return context.fail(locks.error());
    print_list(context, *locks,
               {column("LOCK", "name"),
                {"HOLDER", holder_labels},
                {"MODE", lock_mode},
                {"TOKEN", first_tokens},
                column("WAITING", "queue_length",
                       [](const std::string& count) {
                           return count == "0" ? Tone::plain : Tone::warning;
                       })},
               "name");
    return exit_success;
}

void print_explanation(const Context& context, const nlohmann::json& lock) {
    Table table({"LOCK " + text_of(lock, "name"), "SESSION", "MODE", "TOKEN", "SINCE", "HELD FOR",
                 "EXPIRES IN"});
    for (const auto& holder : lock.value("holders", nlohmann::json::array())) {
        table.add({"held by", session_label(holder), text_of(holder, "mode"),
                   text_of(holder, "token"), text_of(holder, "since"), text_of(holder, "held_for"),
                   text_of(holder, "expires_in")});
    }
    if (!lock.value("held", false)) table.add({{"free", Tone::good}});
    for (const auto& waiter : lock.value("queue", nlohmann::json::array())) {
        table.add({{"waiting " + text_of(waiter, "position"), Tone::warning},
                   session_label(waiter),
                   text_of(waiter, "mode"),
                   "",
                   text_of(waiter, "since")});
    }
    const auto delay = lock.find("delay");
    if (delay != lock.end() && delay->is_object()) {
        table.add({{"delayed", Tone::warning},
                   "",
                   "",
                   "",
                   text_of(*delay, "since"),
                   "",
                   text_of(*delay, "remaining")});
    }
    const auto last = lock.find("last_release");
    if (last != lock.end() && last->is_object()) {
        const std::string reason = text_of(*last, "reason");
        // By whom it was given back is history; that somebody lost it is to be seen.
        const bool lost = reason == "forced" || reason == "expired";
        table.add({{"last " + reason, lost ? Tone::bad : Tone::plain},
                   session_label(*last),
                   "",
                   text_of(*last, "token"),
                   text_of(*last, "at")});
    }
    table.print(context);
    for (const auto& holder : lock.value("holders", nlohmann::json::array())) {
        const auto asked = holder.find("asked_to_let_go");
        if (asked == holder.end()) continue;
        context.out << text_of(holder, "session") << " was asked to release the lock by "
                    << printable(text_of(*asked, "author") + ": " + text_of(*asked, "reason"))
                    << '\n';
    }
    const std::string limit = text_of(lock, "limit");
    if (!limit.empty()) context.out << lock_mode(lock) << " permits in use\n";
    if (last != lock.end() && text_of(*last, "reason") == "forced") {
        context.out << "forced by " << printable(text_of(*last, "author")) << ": "
                    << printable(text_of(*last, "comment")) << '\n';
    }
}

int show_lock(const Context& context, const std::string& name) {
    Client client(context.endpoints);
    const auto lock = call_json(client, {.target = "/v1/locks/" + percent_encode(name)});
    if (!lock) return context.fail(lock.error());
    switch (context.format) {
        case Format::table:
            print_explanation(context, *lock);
            break;
        case Format::value:
            context.out << holder_tokens(*lock) << '\n';
            break;
        default:
            print_json(context, *lock);
    }
    return exit_success;
}

struct ReleaseOptions {
    std::string name{};
    std::string session{};
    std::optional<std::uint64_t> token{};
    bool force = false;
    bool asks_first = false;
    std::string reason{};
    std::string author{};
};

int release(const Context& context, const ReleaseOptions& options) {
    Client client(context.endpoints);
    std::string query;
    if (!options.session.empty()) query += "&session=" + percent_encode(options.session);
    if (options.token) query += "&token=" + std::to_string(*options.token);
    if (options.force) query += "&force=true&reason=" + percent_encode(options.reason);
    if (options.asks_first) query += "&ask_first=true";
    if (options.force) {
        const std::string& named = options.author.empty() ? context.author : options.author;
        query += "&author=" + percent_encode(named.empty() ? login_name() : named);
    }
    query.front() = '?';
    const auto answer =
        call_json(client, {.method = "DELETE",
                           .target = "/v1/locks/" + percent_encode(options.name) + query,
                           .needs_key = true});
    if (!answer) return context.fail(answer.error());
    if (context.format == Format::json || context.format == Format::jsonl) {
        print_json(context, *answer);
    } else if (context.format == Format::value) {
        context.out << text_of(*answer, "revision") << '\n';
    } else if (answer->value("left_queue", false)) {
        context.out << "left the queue of " << options.name << '\n';
    } else if (options.asks_first) {
        context.out
            << "requested the release of " << options.name
            << ": it becomes free when the holder releases it, or within the holder's TTL\n";
    } else if (options.force) {
        context.out << "broke " << options.name << '\n';
    } else {
        context.out << "released " << options.name << '\n';
    }
    return exit_success;
}

void add_release(CLI::App& group, Action& action) {
    auto options = std::make_shared<ReleaseOptions>();
    auto* command = group.add_subcommand("release", "Release a lock or leave its queue");
    command->add_option("NAME", options->name, "Name of the lock")->required();
    command->add_option("--session", options->session,
                        "Session that holds the lock or waits for it");
    add_number(*command, "--token", options->token, "Fencing token that the lock was granted with");
    command->callback([&action, options] {
        if (options->session.empty() && !options->token) {
            throw CLI::RequiredError("--session or --token");
        }
        action = [options](Context& context) { return release(context, *options); };
    });
}

void add_break(CLI::App& group, Action& action) {
    auto options = std::make_shared<ReleaseOptions>();
    options->force = true;
    auto* command =
        group.add_subcommand("break", "Force the release of a lock that another client holds");
    command->add_option("NAME", options->name, "Name of the lock")->required();
    command->add_option("--reason", options->reason, "Reason to record with the lock")->required();
    command->add_option("--author", options->author,
                        "Author to record (default: $GAVEL_AUTHOR, or the login name)");
    command->add_flag(
        "--ask-first", options->asks_first,
        "Ask the holder to stop; the lock stays held until it is released or the session expires");
    add_name(*command, "--session", options->session, "Break the lock only for this session");
    add_number(*command, "--token", options->token,
               "Break the lock only for holders with this fencing token");
    command->callback([&action, options] {
        action = [options](Context& context) { return release(context, *options); };
    });
}

}  // namespace

void add_locks_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("locks", "List, inspect, release and break locks");
    group->require_subcommand(1);

    auto prefix = std::make_shared<std::string>();
    auto* ls = group->add_subcommand("ls", "List locks");
    ls->add_option("PREFIX", *prefix, "Prefix of the lock names (default: all locks)");
    ls->callback([&action, prefix] {
        action = [prefix](Context& context) { return list_locks(context, *prefix); };
    });

    auto name = std::make_shared<std::string>();
    auto* show_command = group->add_subcommand("show", "Show the holders and waiters of a lock");
    show_command->add_option("NAME", *name, "Name of the lock")->required();
    show_command->callback([&action, name] {
        action = [name](Context& context) { return show_lock(context, *name); };
    });

    add_release(*group, action);
    add_break(*group, action);
}

}  // namespace gavel::cli
