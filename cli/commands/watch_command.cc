#include <limits.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <set>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "base/point.h"
#include "base/str_append.h"
#include "base/utf8.h"
#include "cli/client/api_call.h"
#include "cli/client/client.h"
#include "cli/client/destination.h"
#include "cli/client/points.h"
#include "cli/client/sse.h"
#include "cli/commands.h"
#include "cli/commands/watch_stream.h"
#include "cli/common/content_type.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/common/json_view.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/lock/supervisor.h"
#include "cli/output/value.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

struct WatchOptions {
    std::optional<std::string> prefix{};
    std::vector<std::string> keys{};
    std::vector<std::string> locks{};
    bool members = false;
    bool snapshot = false;  // First what is there.
    std::optional<EventId> since{};
    std::optional<std::string> since_point{};  // This time or tag is resolved to `since`.
    std::optional<std::uint64_t> count{};      // Stop at the end of the revision that reaches it.
    bool per_event = false;
};

// Describes one run of the command.
struct CommandRun {
    Variables variables{};
    std::string input{};
};

// The command reads its access token from this process, which sends no requests while it waits for
// the command. This thread renews the token meanwhile.
class SignInRenewer {
public:
    explicit SignInRenewer(const std::vector<Endpoint>& endpoints)
        : client_(endpoints, stop_.get()) {
        if (endpoints.front().credentials->sign_in() == nullptr) return;
        client_.renew_sign_in();
        thread_ = start_thread_without_signals([this] {
            while (client_.pause(milliseconds{500})) client_.renew_sign_in();
        });
    }
    ~SignInRenewer() {
        ::eventfd_write(stop_.get(), 1);
        if (thread_.joinable()) thread_.join();
    }
    SignInRenewer(const SignInRenewer&) = delete;
    SignInRenewer& operator=(const SignInRenewer&) = delete;

private:
    const Descriptor stop_{::eventfd(0, EFD_CLOEXEC)};
    Client client_;
    std::thread thread_;
};

class Watch : private WatchListener {
public:
    Watch(const Context& context, const WatchOptions& options)
        : context_(context), options_(options), position_(options.since) {}

    int run() {
        const auto failure = stream_.run();
        if (!failure) return *exit_code_;
        return failure->code == "interrupted" ? interrupted() : fail(*failure);
    }

private:
    // An event while it is being handled.
    struct Event {
        std::string_view type;
        std::uint64_t revision;
        JsonView data;
        const EventId* id = nullptr;
    };

    // An event that waits for the command.
    struct PendingEvent {
        std::string type;
        std::uint64_t revision;
        std::string name;
        std::string line;

        bool is_of_key() const { return type == "put" || type == "delete"; }
    };

    // What --snapshot remembers of a key, a holder or a member.
    struct There {
        std::uint64_t revision = 0;
        std::uint64_t stream = 0;  // The last one that brought it; 0: none that counts.
        std::string line{};        // It is empty for a key, of which there may be millions.
    };

    void say_once(const std::string& notice) {
        if (told_.insert(notice).second) context_.say(notice);
    }

    Request begin_stream() override {
        is_partial_ = false;
        position_.on_connect();
        ++streams_;
        return {target(), has_moved() ? position_.complete() : std::nullopt};
    }

    void on_partial() override {
        is_partial_ = true;
        say_once("the output omits entries that you do not have permission to read");
    }

    bool on_event(SseEvent event) override { return take(std::move(event)) && is_written(); }

    // Output waits only for the events that have already arrived.
    void on_drained() override {
        context_.out.flush();
        is_written();
    }

    void on_notice(const std::string& notice) override { context_.say(notice); }
    bool is_finished() const override { return exit_code_.has_value(); }

    // What cannot be written, for the disk is full, must not be missing without a word.
    bool is_written() {
        if (!context_.out && !exit_code_)
            exit_code_ = is_told_to_end() ? interrupted() : fail("cannot write to standard output");
        return !exit_code_;
    }

    // Where to begin was chosen by whoever called: that it cannot be had is an error. Once a
    // stream has come further, the server is to say what is missing, and go on.
    bool has_moved() const {
        return position_.complete() && position_.complete() != options_.since;
    }

    std::string target() const {
        std::string target = "/v1/watch?";
        if (options_.prefix) target += "prefix=" + percent_encode(*options_.prefix) + "&";
        for (const auto& key : options_.keys) target += "key=" + percent_encode(key) + "&";
        for (const auto& lock : options_.locks) target += "locks=" + percent_encode(lock) + "&";
        if (options_.members) target += "members=true&";
        if (options_.snapshot) target += "snapshot=true&";
        if (options_.since && !has_moved()) {
            target += "since=" + percent_encode(options_.since->text) + "&";
        }
        target.pop_back();
        return target;
    }

    // False ends the watch, with exit_code_ set.
    bool take(SseEvent received) {
        const auto id = received.id ? parse_event_id(*received.id) : std::nullopt;
        const JsonDocument document(std::move(received.data));
        const JsonView data = document.root();
        const std::string_view type = received.type;
        if (type == "reset") return begin_anew(id, data);
        if (type == "access" && data.is_object()) {
            // An access token from sign-in expires routinely, and the next stream renews it.
            const auto& credentials = stream_.client().present().credentials;
            const bool is_renewed = credentials && credentials->sign_in() != nullptr &&
                                    data["reason"].is("unauthenticated");
            if (!is_renewed) context_.say(data["detail"].text());
            // Only a new snapshot shows what may be read from now on.
            // A permission change while the watch is disconnected causes no new snapshot.
            if (options_.snapshot && data["reason"].is("rights-changed")) position_.forget();
            return true;
        }
        const auto revision = parse_integer(data["revision"].text());
        if (data["snapshot"].is_true()) {
            if (!revision) return true;
            const bool goes_on = type == "bookmark"
                                     ? close_snapshot({type, *revision, data, id ? &*id : nullptr})
                                     : take_of_snapshot({type, *revision, data});
            return goes_on && !exit_code_;
        }
        if (type == "bookmark") stream_.on_caught_up();
        const bool is_change =
            type == "put" || type == "delete" || type == "lock" || type == "member";
        if (is_change && revision && position_.is_new(*revision, id)) {
            const Event event{type, *revision, data, id ? &*id : nullptr};
            if (options_.snapshot) remember(event);
            open_revision_ = *revision;
            if (!tell(event)) return false;
        }
        if (!id) return true;
        position_.advance(*id);
        // After a reconnection, a member that lags may confirm only an earlier revision.
        return id->revision < open_revision_ || complete(id->revision, false);
    }

    // What is there is kept after the snapshot as well: behind a reset another one comes, which
    // does not tell what went meanwhile.
    void remember(const Event& event) {
        if (leaves(event)) {
            there_.erase(identity_of(event.data));
        } else {
            there_[identity_of(event.data)] = trace_of(event);
        }
    }

    There trace_of(const Event& event) const {
        return {event.revision, streams_, event.data["key"].exists() ? "" : line_of(event)};
    }

    // Returns the data of the last event about an entry of `there_`, without any value.
    static nlohmann::json data_of(const std::string& identity, const There& there) {
        if (!there.line.empty()) return parse_json(there.line);
        return {{"key", identity.substr(identity.find(' ') + 1)}};
    }

    bool tell(const Event& event) {
        ++shown_;
        const bool is_for_people = context_.command.empty() && context_.format == Format::table;
        if (!is_for_people && !event.data["encoding"].is("base64") &&
            is_json_type(event.data["content_type"].text()))
            say_once("JSON values may differ from the stored bytes; upgrade " +
                     stream_.client().present().url());
        show(event);
        if (!context_.command.empty())
            pending_.push_back(
                {std::string(event.type), event.revision, name_of(event.data), line_of(event)});
        return is_written();
    }

    // Everything up to `revision` has arrived, so the command may see it and --count may end.
    bool complete(std::uint64_t revision, bool of_snapshot) {
        auto events = std::exchange(pending_, {});
        if (is_batch(events, of_snapshot)) {
            const JsonDocument data = JsonDocument::of({{"snapshot", of_snapshot}});
            CommandRun batch{environment_of({"batch", revision, data.root()})};
            std::erase_if(events, [&batch](const PendingEvent& event) {
                if (event.is_of_key()) batch.input += event.line + '\n';
                return event.is_of_key();
            });
            if (!run_command(std::move(batch))) return false;
        }
        for (const auto& [type, own_revision, name, line] : events) {
            const JsonDocument data(line);
            if (!run_command({environment_of({type, own_revision, data.root()}), line + '\n'}))
                return false;
        }
        has_completed_ = true;
        if (options_.count && shown_ >= *options_.count) {
            context_.out.flush();
            if (is_written()) exit_code_ = exit_success;
        }
        return !exit_code_;
    }

    // Several keys make a batch, and so does the first snapshot of a tree without keys.
    bool is_batch(const std::vector<PendingEvent>& events, bool of_snapshot) const {
        if (context_.command.empty() || options_.per_event) return false;
        const auto first = std::ranges::find_if(events, &PendingEvent::is_of_key);
        if (first == events.end()) {
            const auto& prefix = options_.prefix;
            return of_snapshot && !has_completed_ && prefix &&
                   (prefix->empty() || prefix->ends_with('/'));
        }
        return std::any_of(first, events.end(), [&first](const PendingEvent& other) {
            return other.is_of_key() && other.name != first->name;
        });
    }

    // A snapshot has no place to resume at before it is closed: a stream that breaks within it
    // brings it anew, as it is then. What was shown of it is not shown again.
    bool take_of_snapshot(const Event& event) {
        std::string identity = identity_of(event.data);
        if (leaves(event)) return there_.erase(identity) == 0 || tell(event);
        // A snapshot is sorted, so the hint mostly saves the search.
        There& seen = there_.try_emplace(there_.end(), std::move(identity))->second;
        // A member's revision is that of the reading.
        const auto stays = [&](const char* field) {
            return JsonDocument(seen.line).root()[field].text() == event.data[field].text();
        };
        const bool is_member = event.type == "member";
        if (is_member && seen.stream != 0 && !stays("member_id")) {
            // Another member has taken its name.
            if (!tell_gone(parse_json(std::exchange(seen, {}).line), event.revision)) return false;
        }
        const bool known =
            is_member ? stays("role") && stays("peer_address") : seen.revision == event.revision;
        if (seen.stream == 0 || !known) {
            seen = trace_of(event);
            return tell(event);
        }
        seen.stream = streams_;
        return true;
    }

    bool tell_gone(nlohmann::json gone, std::uint64_t revision) {
        const bool is_key = gone.contains("key");
        gone["revision"] = revision;
        gone["snapshot"] = true;
        if (!is_key) gone["change"] = gone.contains("lock") ? "released" : "removed";
        const auto* type = is_key ? "delete" : gone.contains("lock") ? "lock" : "member";
        return tell({type, revision, JsonDocument::of(gone).root()});
    }

    bool close_snapshot(const Event& bookmark) {
        if (bookmark.id == nullptr) return true;
        for (auto at = there_.begin(); at != there_.end();) {
            if (at->second.stream == streams_) {
                ++at;
                continue;
            }
            // It was there when another stream brought it.
            auto missing = data_of(at->first, at->second);
            const auto is_gone = is_partial_ ? has_gone(missing) : true;
            if (!is_gone) return false;  // The next stream brings the snapshot again.
            at = *is_gone ? there_.erase(at) : std::next(at);
            if (*is_gone && !tell_gone(std::move(missing), bookmark.revision)) return false;
        }
        position_.begin_anew(*bookmark.id);
        open_revision_ = 0;
        if (!complete(bookmark.revision, true)) return false;
        if (context_.prints_json()) show(bookmark);
        return true;
    }

    // Of what a partial snapshot lacks: it may only be hidden. None: no member has told.
    std::optional<bool> has_gone(const nlohmann::json& data) const {
        Client client(context_.endpoints, signals_.fd());
        if (data.contains("key")) {
            // The key itself, for the rights may be others again than those of the snapshot.
            const auto read =
                client.call({.target = "/v1/config/" + percent_encode(text_of(data, "key"))});
            if (read || read.error().code == "forbidden") return false;
            return read.error().code == "key-not-found" ? std::optional(true) : std::nullopt;
        }
        const std::string realm = data.contains("lock") ? "locks" : "members";
        const auto told =
            call_json(client, {.target = "/v1/access/can?verb=read&realm=" + realm +
                                         "&name=" + percent_encode(text_of(data, "lock"))});
        return told ? std::optional(told->value("allowed", false)) : std::nullopt;
    }

    bool begin_anew(const std::optional<EventId>& id, JsonView data) {
        const bool foreign = data["reason"].is("other-cluster");
        context_.say(foreign ? "some changes were missed: the endpoint now belongs to a different "
                               "or re-created cluster"
                             : "some changes were missed: they are older than the history that the "
                               "members retain");
        // Without an id what is there comes first, and only then is there a place to come back to.
        if (id) {
            position_.begin_anew(*id);
        } else {
            position_.forget();
        }
        ++streams_;
        open_revision_ = 0;
        // Only a snapshot makes up for the rest of an interrupted revision.
        if (!options_.snapshot) pending_.clear();
        // The same revision of another cluster is another value.
        if (foreign) {
            for (auto& [name, seen] : there_) seen.stream = 0;
        }
        const JsonDocument nothing("{}");
        const Event reset{"reset", data["revision"].number(),
                          data.is_object() ? data : nothing.root()};
        if (context_.prints_json()) show(reset);
        return context_.command.empty() ||
               run_command({environment_of(reset), line_of(reset) + '\n'});
    }

    static bool leaves(const Event& event) {
        // Whatever happens to a lock but a grant, nobody holds it by that.
        if (event.type == "lock") return !event.data["change"].is("acquired");
        return event.type == "delete" || event.data["change"].is("removed");
    }

    // Of what an event tells. Several sessions may hold one lock; no name has an end of line.
    static std::string identity_of(JsonView data) {
        if (data["key"].exists()) return "key " + name_of(data);
        if (!data["lock"].exists()) return "member " + name_of(data);
        return "lock " + name_of(data) + '\n' + data["session"].text();
    }

    static std::string name_of(JsonView data) {
        for (const auto* member : {"key", "lock", "name"}) {
            if (data[member].exists()) return data[member].text();
        }
        return "";
    }

    static std::string lock_account_of(JsonView data) {
        const std::string change = data["change"].text();
        if (change == "delay_ended") return "lock-delay ended by " + forced_by(data);
        const std::string what =
            change + " by " + data["session"].text() + ", fencing token " + data["token"].text();
        if (change != "broken") return what;
        return "taken from " + data["session"].text() + ", fencing token " + data["token"].text() +
               ", by " + forced_by(data);
    }

    static std::string forced_by(JsonView data) {
        const std::string author = data["author"].text(), comment = data["comment"].text();
        return (author.empty() ? "an administrator" : author) +
               (comment.empty() ? "" : ": " + comment);
    }

    // What happened, for people.
    static std::string account_of(std::string_view type, JsonView data) {
        if (type == "put") {
            const auto exact = exact_value(data);
            if (exact && valid_utf8(*exact)) return printable_start(*exact, value_columns_in_line);
            if (data["encoding"].exists()) return value_cell(data, value_columns_in_line);
            return printable_start(embedded_value(data), value_columns_in_line);
        }
        if (type == "delete" && data["expired"].is_true()) return "expired";
        if (type == "lock") {
            return lock_account_of(data);
        }
        if (type == "member" && data["change"].text() == "moved") {
            return "moved to " + data["peer_address"].text();
        }
        if (type == "member") {
            return data["change"].text() + ", " + data["role"].text() + ", effective at slot " +
                   data["from_slot"].text();
        }
        return "";
    }

    void show(const Event& event) {
        if (!context_.command.empty()) return;  // Standard output is the command's.
        const auto& [type, revision, data, id] = event;
        std::string line;
        if (context_.format == Format::value) {
            if (type == "delete")
                context_.say(name_of(data) +
                             (data["expired"].is_true() ? " expired" : " was deleted") +
                             " at revision " + std::to_string(revision));
            auto exact = exact_value(data);
            line = exact ? *std::move(exact) : embedded_value(data);
        } else if (context_.format != Format::table) {
            line = line_of(event);
        } else {
            const std::string what = account_of(type, data);
            const bool there = data["snapshot"].is_true() && !leaves(event);
            str_append(line, revision, "  ", there ? std::string_view("existing") : type, "  ");
            append_printable(line, name_of(data));
            if (!what.empty()) line += "  ";
            append_printable(line, what);
            if (data["ttl"].exists())
                append_printable(line, "  (TTL " + brief_duration(data["ttl"].text()) + ')');
        }
        context_.out << line << '\n';
    }

    // A member of 0.3.0 embeds a JSON value, whose members must keep their order.
    static std::string embedded_value(JsonView data) {
        const JsonView value = data["value"];
        return value.is_string() ? value.text() : value.compact();
    }

    // The event as one line of JSON.
    static std::string line_of(const Event& event) {
        std::string type, id, line;
        append_json_string(type, event.type);
        if (event.id != nullptr) append_json_string(id, event.id->text);
        const std::string value =
            event.data["value"].is_structured() ? embedded_value(event.data) : "";
        std::vector<JsonMember> added{{"event", type}};
        if (!id.empty()) added.push_back({"id", id});
        if (!value.empty()) added.push_back({"value", value});
        line.reserve(2 * event.data.raw().size());
        write_readable(line, event.data, {}, std::move(added));
        return line;
    }

    // Each name is always there, so that none comes from a command around this one; empty where
    // the event has nothing for it. GAVEL_SESSION is not ours to set: a command that `gavel lock`
    // runs, and what it runs, writes with --guard by it.
    static Variables environment_of(const Event& event) {
        const std::string type(event.type);
        const JsonView data = event.data;
        const std::string change = data["change"].text();
        const bool of_snapshot = data["snapshot"].is_true();
        return {{"GAVEL_EVENT", type},
                {"GAVEL_CHANGE", change.empty() ? type : change},
                {"GAVEL_KEY", name_of(data)},
                {"GAVEL_REVISION", std::to_string(event.revision)},
                {"GAVEL_SNAPSHOT", of_snapshot ? "true" : "false"},
                {"GAVEL_KEY_TTL", data["ttl"].text()},
                {"GAVEL_KEY_EXPIRED", data["expired"].is_true() ? "true" : ""},
                {"GAVEL_LOCK", data["lock"].text()},
                {"GAVEL_TOKEN", data["token"].text()},
                {"GAVEL_EVENT_SESSION", data["session"].text()},
                {"GAVEL_MEMBER", data["member_id"].text()}};
    }

    // Runs the command and waits for it to exit. Returns false if it did not succeed.
    bool run_command(CommandRun run) try {
        const SignInRenewer renewer(context_.endpoints);
        auto environment = command_environment(context_.endpoints);
        environment.merge(run.variables);
        auto running = require(Child::start({.command = context_.command,
                                             .environment = environment,
                                             .signal_mask = signals_.mask_before(),
                                             .signal_when_parent_dies = SIGTERM,
                                             .input = std::move(run.input)}));
        SignalQueue all{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGCONT, SIGTTOU};
        int signalled = 0;
        const int code = wait_for(running, all, signalled);
        running.take_terminal_back();
        if (signalled != 0) exit_code_ = exit_by_signal(signalled);
        if (code != 0) exit_code_ = code;
        return !exit_code_;
    } catch (const CommandFailure& failure) {
        // This runs within the stream, and an exception must not pass through the HTTP client.
        exit_code_ = fail(failure);
        return false;
    }

    int fail(const auto& why) {
        const int code = context_.report(CommandFailure(why));
        return !context_.err && is_told_to_end() ? interrupted() : code;
    }

    int interrupted() { return exit_by_signal(signals_.take().value_or(SIGTERM)); }

    const Context& context_;
    const WatchOptions& options_;
    SignalQueue signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    WatchStream stream_{context_.endpoints, signals_.fd(), *this};
    std::set<std::string> told_{};
    WatchPosition position_;
    std::map<std::string, There> there_{};  // With --snapshot: as far as it was shown.
    std::uint64_t streams_ = 0;             // A reset begins another one.
    bool is_partial_ = false;               // This stream leaves out what may not be read.
    std::uint64_t shown_ = 0;
    std::vector<PendingEvent> pending_{};  // They wait for the end of their revision or snapshot.
    std::uint64_t open_revision_ = 0;      // This is the revision of the latest change.
    bool has_completed_ = false;
    std::optional<int> exit_code_{};
};

int run_watch(const Context& context, WatchOptions options) {
    if (options.since_point) {
        if (options.keys.size() + (options.prefix ? 1 : 0) != 1 || !options.locks.empty() ||
            options.members)
            throw UsageError{"--since can be a time or a tag only in a watch of one prefix or key"};
        const std::string& scope = options.prefix ? *options.prefix : options.keys.front();
        options.since = parse_event_id(std::to_string(
            resolve_point(context, *options.since_point, scope, options.prefix.has_value())));
    }
    return Watch(context, options).run();
}

}  // namespace

void add_watch_command(Command& app) {
    auto& command = app.add_command(
        "watch", "Stream changes to keys, locks and members",
        {.group = HelpGroup::keys,
         .listed_before = "history",
         .child_mark = "--exec",
         .reports_omissions = false,
         .examples = "gavel watch app/\n"
                     "gavel watch --locks deploy -o jsonl\n"
                     "gavel watch --key app/db --snapshot --exec systemctl reload app",
         .footer =
             "With -o value, each value is printed as it is stored, followed by a newline.\n"
             "With --exec, the command runs once for all keys of a revision or snapshot, and\n"
             "once for each other event. It receives the events as lines of JSON on standard\n"
             "input, and these variables (empty if not applicable):\n"
             "  GAVEL_EVENT          put, delete, lock, member; batch for several keys;\n"
             "                       reset after missed changes\n"
             "  GAVEL_CHANGE         put, delete; acquired, released, expired, broken,\n"
             "                       delay_ended; added, removed, promoted, demoted, moved\n"
             "  GAVEL_KEY            Name of the key, lock or member\n"
             "  GAVEL_REVISION       Revision of the change\n"
             "  GAVEL_SNAPSHOT       true for the initial state (--snapshot), otherwise false\n"
             "  GAVEL_KEY_TTL        TTL of the key, such as 30s\n"
             "  GAVEL_KEY_EXPIRED    true if the key was deleted because its TTL ended\n"
             "  GAVEL_LOCK           Name of the lock\n"
             "  GAVEL_TOKEN          Fencing token of the lock\n"
             "  GAVEL_EVENT_SESSION  Session that owns the lock or ephemeral key\n"
             "  GAVEL_MEMBER         Member ID",
         .manual =
             "If the connection breaks, the watch resumes at the next endpoint without repeating "
             "or skipping events. With --exec, gavel runs a command for each revision instead of "
             "printing it. The commands run one at a time, and the watch stops if one fails."});
    auto& options = command.runs(run_watch);
    command.add_option("PREFIX", options.prefix,
                       "Watch keys that start with this prefix; '' watches all keys");
    command.add_list("--key", options.keys, "Watch a single key; repeatable");
    command.add_list("--locks", options.locks,
                     "Watch locks that start with this prefix; repeatable");
    command.add_flag("--members", options.members, "Watch membership changes");
    auto* snapshot = command.add_flag("--snapshot", options.snapshot,
                                      "Print the current state first, then the changes");
    const auto read_since = [&options](const std::string& text) {
        const auto point = read_point(text);
        // An age such as 1.5h would pass for an event ID.
        const bool is_age = point && std::holds_alternative<Point::Age>(point->value);
        if (!is_age) options.since = parse_event_id(text);
        if (!options.since) options.since_point = text;
    };
    command
        .add_option_function<std::string>(
            "--since", read_since,
            "Start after this revision, event ID, time or tag (default: now)")
        ->type_name("POINT")
        ->excludes(snapshot);
    command.add_number("--count", options.count,
                       "Exit after this many events, at the end of their revision or snapshot", 1);
    command.add_flag("--per-event", options.per_event,
                     "Run the command for each key of a transaction or snapshot separately");
    command.require_given("PREFIX, --key, --locks or --members", [&options] {
        return options.prefix || !options.keys.empty() || !options.locks.empty() || options.members;
    });
}

}  // namespace gavel::cli
