#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "base/text_format.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/lock/handover.h"
#include "cli/output/render.h"
#include "cli/process/warden.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

struct NewOptions {
    std::string name{};
    std::optional<std::chrono::milliseconds> ttl{};
    std::optional<std::chrono::milliseconds> lock_delay{};
    std::vector<std::string> metadata{};  // NAME=VALUE each.
};

std::string joined_names(JsonView session, const std::string& member) {
    std::vector<std::string> names;
    for (const JsonView name : session[member].elements()) names.push_back(name.text());
    const std::string text = join_list(names);
    const std::size_t shown = names.size();
    const std::uint64_t count = session[member + "_count"].number(shown);
    return count > shown ? text + " and " + std::to_string(count - shown) + " more" : text;
}

void print_session_table(const Context& context, JsonView session) {
    Table table({"SESSION", session["id"].text()});
    for (const char* member :
         {"name", "ttl", "expires_in", "leader_start", "lock_delay", "created_at"}) {
        table.add({member, session[member].text()});
    }
    table.add({"held", joined_names(session, "held")});
    table.add({"waiting", joined_names(session, "waiting")});
    table.add({"keys", session["keys"].text()});
    table.add({"metadata", session["metadata"].text()});
    table.print(context);
}

void print_session(const Context& context, const nlohmann::json& session) {
    print_result(context, session, text_of(session, "id"),
                 [&] { print_session_table(context, JsonDocument::of(session).root()); });
}

void create(const Context& context, const NewOptions& options) {
    nlohmann::json body = nlohmann::json::object();
    if (!options.name.empty()) body["name"] = options.name;
    if (options.ttl) body["ttl"] = format_duration(*options.ttl);
    if (options.lock_delay) body["lock_delay"] = format_duration(*options.lock_delay);
    for (const auto& pair : options.metadata) {
        const auto equals = pair.find('=');
        body["metadata"][pair.substr(0, equals)] = pair.substr(equals + 1);
    }
    check_utf8(body);
    print_session(context, request(context, create_session_call(body)));
}

void list_sessions(const Context& context) {
    const auto names = [](const char* member) {
        return [member](JsonView session) { return joined_names(session, member); };
    };
    print_pages(context, {"/v1/sessions?", "sessions"},
                {column("SESSION", "id"),
                 column("NAME", "name"),
                 {"TTL",
                  [](JsonView session) {
                      return session["ttl"].is("0s") ? "none" : session["ttl"].text();
                  }},
                 column("EXPIRES IN", "expires_in"),
                 {"HOLDS", names("held")},
                 {"WAITS FOR", names("waiting")}},
                "id");
}

void show_session(const Context& context, const std::string& id) {
    print_session(context, request(context, {.target = "/v1/sessions/" + percent_encode(id)}));
}

void keep(const Context& context, const std::string& id) {
    const auto answer = request(
        context, {.method = "POST", .target = "/v1/sessions/" + percent_encode(id) + "/keepalive"});
    const std::string left = text_of(answer, "expires_in");
    print_result(context, answer, left, "session " + id + " expires in " + left);
}

// Without `force`, this is the close by the owner.
Result<HttpResponse, Failure> send_end(Client& client, const std::string& id,
                                       const std::string& force) {
    Call call = end_session_call(id);
    if (!force.empty()) call.target += '?' + force;
    call.needs_key = true;  // Otherwise, a repeat after a lost response would find no such session.
    return client.call(call);
}

// A member of 0.3.0 can ask a session to stop only through one of its locks.
Result<HttpResponse, Failure> end_at_older_member(const Context& context, const std::string& id,
                                                  EndingOptions options) {
    if (options.immediately) return send_end(context.client(), id, "");
    const auto session =
        call_json(context.client(), {.target = "/v1/sessions/" + percent_encode(id)});
    if (!session) return session.error();
    const auto held = session->value("held", std::vector<std::string>());
    if (held.empty()) return send_end(context.client(), id, "");
    if (options.note.reason.empty()) options.note.reason = "gavel session end";
    Call call = release_lock_call(held.front(), id);
    call.target += '&' + force_query(context, options);
    call.needs_key = true;
    return context.client().call(call);
}

struct EndOptions : EndingOptions {
    std::string id{};
};

void end_session(const Context& context, const EndOptions& options) {
    const std::string& id = options.id;
    const bool is_own = id == context.held_session;
    auto answer = send_end(context.client(), id, is_own ? "" : force_query(context, options));
    if (!answer && answer.error().code == "unknown-parameter" && !is_own)
        answer = end_at_older_member(context, id, options);
    if (!answer) throw CommandFailure(answer.error());
    if (flag_in(parse_json(answer->body), "asked")) {
        await_session_handover(context, id);
    } else if (is_own) {
        Warden::report_release(id);
    }
    if (context.format == Format::table) context.out << "ended session " << id << '\n';
}

void add_new(Command& group) {
    using std::chrono::hours;
    using std::chrono::seconds;
    auto& command = group.add_command("new", "Create a session");
    auto& options = command.runs(create);
    command.add_option("--name", options.name, "Name to show in listings");
    command.add_duration("--ttl", options.ttl,
                         "Time after which the session expires without a keep-alive", seconds{1},
                         hours{24});
    command.add_duration("--lock-delay", options.lock_delay,
                         "How long the session's locks stay unavailable after it expires",
                         seconds{0}, seconds{60});
    command.add_list("--metadata", options.metadata, "Metadata as NAME=VALUE; repeatable")
        ->check([](const std::string& pair) {
            const auto equals = pair.find('=');
            const bool good = equals != std::string::npos && equals > 0;
            return good ? std::string() : "'" + pair + "' is not in the form NAME=VALUE";
        });
}

void add_end(Command& group) {
    auto& command = group.add_command(
        "end", "End a session and release its locks",
        {.footer = "If the session holds a lock and is not $GAVEL_SESSION, this asks its client to "
                   "stop,\n"
                   "and waits until the client has released its locks or its TTL has expired."});
    auto& options = command.runs(end_session);
    command.add_argument("ID", options.id, "Session ID");
    add_ending_options(command, options);
}

}  // namespace

void add_session_commands(Command& app) {
    auto& group = app.add_command("session", "Create, list, renew and end sessions",
                                  {.group = HelpGroup::locks,
                                   .examples = "gavel session new --ttl 30s -o value\n"
                                               "gavel put nodes/web-1 up --session s12\n"
                                               "gavel session keep s12"});
    add_new(group);
    group.add_command("ls", "List the sessions").runs(list_sessions);
    auto& show = group.add_command("show", "Show one session");
    show.add_argument("ID", show.runs(show_session), "Session ID");
    auto& renew = group.add_command("keep", "Renew a session by sending one keep-alive");
    renew.add_argument("ID", renew.runs(keep), "Session ID");
    add_end(group);
}

}  // namespace gavel::cli
