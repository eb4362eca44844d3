#include <limits.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <set>
#include <string_view>
#include <utility>

#include "base/hex.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/client/client.h"
#include "cli/client/sse.h"
#include "cli/client/watch_limits.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/lock/supervisor.h"
#include "cli/output/render.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

// An ordinary failover takes less time, and is not worth a message.
constexpr milliseconds reported_outage{2000};
constexpr milliseconds first_watch_pause{50};
constexpr milliseconds longest_watch_pause{2000};

struct WatchOptions {
    std::optional<std::string> prefix{};
    std::vector<std::string> keys{};
    std::vector<std::string> locks{};
    bool members = false;
    bool snapshot = false;  // First what is there.
    std::optional<EventId> since{};
    std::optional<std::uint64_t> count{};  // Stop after so many events.
};

class Watch {
public:
    Watch(const Context& context, const WatchOptions& options)
        : context_(context),
          options_(options),
          client_(context.endpoints, signals_.fd()),
          position_(options.since) {}

    int run() {
        std::size_t refused = 0;  // In a row, each at the next endpoint.
        std::optional<Failure> foreign;
        bool was_open = false;
        milliseconds pause = first_watch_pause;
        for (;;) {
            opened_ = false;
            const auto answer = open_stream();
            if (exit_code_) return *exit_code_;
            was_open = was_open || opened_ || answer;
            if (!answer) {
                const Failure& failure = answer.error();
                if (failure.code == "interrupted") return interrupted();
                if (!failure.retryable) return fail(failure);
                if (failure.is_foreign) foreign = failure;
                refused = failure.met_no_member() ? refused + 1 : 0;
                if (was_open) tell_of_mismatch(failure);
                // Once it has worked it goes on trying for ever: the cluster will be back.
                if (!was_open && refused >= context_.endpoints.size()) {
                    return fail(foreign.value_or(failure));
                }
                report_outage(failure);
            } else {
                // A member that lags behind, or cuts who is slow, ends its streams in good order,
                // and would end the next one, too.
                client_.use_next_endpoint();
            }
            pause = opened_ ? first_watch_pause : std::min(pause * 2, longest_watch_pause);
            if (!client_.pause(pause)) return interrupted();
        }
    }

private:
    // Unlike an outage, this does not pass by itself.
    void tell_of_mismatch(const Failure& failure) {
        if (failure.mismatch == Failure::Mismatch::none || !told_.insert(failure.detail).second)
            return;
        context_.say(failure.detail + "; retrying");
    }

    void report_outage(const Failure& failure) {
        const auto now = std::chrono::steady_clock::now();
        if (!outage_) outage_ = Outage{.began = now, .is_reported = false};
        // A timeout has already lasted long enough.
        const bool is_long = failure.code == "timed-out" || now - outage_->began >= reported_outage;
        if (is_long && !std::exchange(outage_->is_reported, true))
            context_.say("lost contact with the cluster: " + describe(failure) + "; retrying");
    }

    void report_contact() {
        if (outage_ && outage_->is_reported)
            context_.say("regained contact with the cluster through " + client_.present().url());
        outage_.reset();
    }

    Result<HttpResponse, Failure> open_stream() {
        auto answer = follow_stream(true);
        // Members of 0.2.0 reject the heartbeat. Any other invalid request is rejected again.
        if (answer || answer.error().status != 400 || answer.error().is_foreign) return answer;
        return follow_stream(false);
    }

    Result<HttpResponse, Failure> follow_stream(bool with_heartbeat) {
        Call call{.target = target() + (with_heartbeat ? "&heartbeat=1s" : ""),
                  .attempt_limit =
                      with_heartbeat ? limits_.silence() : WatchLimits::silence_without_heartbeat,
                  .header_limit = limits_.opening()};
        call.on_open = [this] { limits_.on_open(); };
        is_partial_ = false;
        call.on_partial = [this] {
            is_partial_ = true;
            const std::string notice =
                "the output omits entries that you do not have permission to read";
            if (told_.insert(notice).second) context_.say(notice);
        };
        call.headers.emplace_back("Accept", "text/event-stream");
        if (has_moved()) call.headers.emplace_back("Last-Event-ID", position_.complete()->text);
        position_.on_connect();
        ++streams_;
        SseParser parser;
        const auto began = std::chrono::steady_clock::now();
        auto answer = client_.stream(call, [&](std::string_view piece) {
            opened_ = true;
            for (const auto& event : parser.feed(piece)) {
                // A member that cannot serve the watch yet opens a stream, too, but sends no event.
                report_contact();
                if (!take(event) || !is_written()) return false;
            }
            return !parser.too_long();
        });
        limits_.on_end(std::chrono::steady_clock::now() - began,
                       !answer && answer.error().code == "timed-out");
        return answer;
    }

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
    bool take(const SseEvent& event) {
        const auto id = event.id ? parse_event_id(*event.id) : std::nullopt;
        const auto data = parse_json_preserving(event.data, "value");
        if (event.type == "reset") return begin_anew(id, data);
        if (event.type == "access" && data.is_object()) {
            // An access token from sign-in expires routinely, and the next stream renews it.
            const auto& credentials = client_.present().credentials;
            const bool is_renewed = credentials && credentials->sign_in() != nullptr &&
                                    text_of(data, "reason") == "unauthenticated";
            if (!is_renewed) context_.say(text_of(data, "detail"));
            // Only a new snapshot shows what may be read from now on.
            // A permission change while the watch is disconnected causes no new snapshot.
            if (options_.snapshot && text_of(data, "reason") == "rights-changed")
                position_.forget();
            return true;
        }
        if (data.is_object() && data.value("snapshot", false)) {
            const bool goes_on = event.type == "bookmark" ? close_snapshot(id, data)
                                                          : take_of_snapshot(event.type, data);
            return goes_on && !exit_code_;
        }
        if (event.type == "bookmark") limits_.on_caught_up();
        static const std::set<std::string> changes{"put", "delete", "lock", "member"};
        if (!changes.contains(event.type)) {
            if (id) position_.advance(*id);
            return true;
        }
        if (!data.is_object()) return true;
        const auto revision = parse_integer(text_of(data, "revision"));
        if (!revision || !position_.is_new(*revision, id)) return true;
        if (options_.snapshot) remember(event.type, *revision, data);
        return tell(event.type, *revision, data);
    }

    // What is there is kept after the snapshot as well: behind a reset another one comes, which
    // does not tell what went meanwhile.
    void remember(const std::string& type, std::uint64_t revision, const nlohmann::json& data) {
        if (leaves(type, data)) {
            there_.erase(identity_of(data));
        } else {
            there_[identity_of(data)] = {revision, streams_, without_value(data)};
        }
    }

    bool tell(const std::string& type, std::uint64_t revision, const nlohmann::json& data) {
        show(type, revision, data);
        if (!is_written()) return false;
        if (!context_.command.empty() && !run_command(type, revision, data)) return false;
        if (options_.count && ++shown_ == *options_.count) exit_code_ = exit_success;
        return !exit_code_;
    }

    // A snapshot has no place to resume at before it is closed: a stream that breaks within it
    // brings it anew, as it is then. What was shown of it is not shown again.
    bool take_of_snapshot(const std::string& type, const nlohmann::json& data) {
        const std::string name = identity_of(data);
        const auto revision = parse_integer(text_of(data, "revision"));
        if (!revision) return true;
        if (leaves(type, data)) return there_.erase(name) == 0 || tell(type, *revision, data);
        auto& seen = there_[name];
        // A member's revision is that of the reading.
        const auto stays = [&](const char* field) {
            return text_of(seen.data, field) == text_of(data, field);
        };
        if (type == "member" && seen.stream != 0 && !stays("member_id")) {
            // Another member has taken its name.
            if (!tell_gone(std::exchange(seen, {}).data, *revision)) return false;
        }
        const bool known =
            type == "member" ? stays("role") && stays("peer_address") : seen.revision == *revision;
        if (seen.stream == 0 || !known) {
            seen = {*revision, streams_, without_value(data)};
            return tell(type, *revision, data);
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
        return tell(type, revision, gone);
    }

    bool close_snapshot(const std::optional<EventId>& id, const nlohmann::json& data) {
        const auto revision = parse_integer(text_of(data, "revision"));
        if (!id || !revision) return true;
        for (auto at = there_.begin(); at != there_.end();) {
            const bool is_missing = at->second.stream != streams_;
            const auto is_gone = is_missing && is_partial_ ? has_gone(at->second.data) : is_missing;
            if (!is_gone) return false;  // The next stream brings the snapshot again.
            if (!*is_gone) {
                ++at;
                continue;
            }
            // It was there when another stream brought it.
            auto gone = std::move(at->second.data);
            at = there_.erase(at);
            if (!tell_gone(std::move(gone), *revision)) return false;
        }
        position_.begin_anew(*id);
        if (is_for_programs()) show("bookmark", *revision, data);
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

    bool is_for_programs() const {
        return context_.format == Format::json || context_.format == Format::jsonl;
    }

    bool begin_anew(const std::optional<EventId>& id, const nlohmann::json& data) {
        const bool foreign = data.is_object() && text_of(data, "reason") == "other-cluster";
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
        // The same revision of another cluster is another value.
        if (foreign) {
            for (auto& [name, seen] : there_) seen.stream = 0;
        }
        const auto told = data.is_object() ? data : nlohmann::json::object();
        const auto revision = parse_integer(text_of(told, "revision")).value_or(0);
        if (is_for_programs()) show("reset", revision, told);
        return context_.command.empty() || run_command("reset", revision, told);
    }

    static bool leaves(const std::string& type, const nlohmann::json& data) {
        const std::string change = text_of(data, "change");
        // Whatever happens to a lock but a grant, nobody holds it by that.
        if (type == "lock") return change != "acquired";
        return type == "delete" || change == "removed";
    }

    // Of what an event tells. Several sessions may hold one lock; no name has an end of line.
    static std::string identity_of(const nlohmann::json& data) {
        if (data.contains("key")) return "key " + name_of(data);
        if (!data.contains("lock")) return "member " + name_of(data);
        return "lock " + name_of(data) + '\n' + text_of(data, "session");
    }

    // There may be millions of keys, and nobody asks for their values again.
    static nlohmann::json without_value(const nlohmann::json& data) {
        if (!data.contains("key")) return data;
        auto kept = nlohmann::json::object();
        kept["key"] = name_of(data);
        return kept;
    }

    static std::string name_of(const nlohmann::json& data) {
        for (const auto* member : {"key", "lock", "name"}) {
            if (data.contains(member)) return text_of(data, member);
        }
        return "";
    }

    static std::string lock_account_of(const nlohmann::json& data) {
        const std::string change = text_of(data, "change");
        if (change == "delay_ended") return "lock-delay ended by " + forced_by(data);
        const std::string what = change + " by " + text_of(data, "session") + ", fencing token " +
                                 text_of(data, "token");
        if (change != "broken") return what;
        return "taken from " + text_of(data, "session") + ", fencing token " +
               text_of(data, "token") + ", by " + forced_by(data);
    }

    static std::string forced_by(const nlohmann::json& data) {
        const std::string author = text_of(data, "author"), comment = text_of(data, "comment");
        return (author.empty() ? "an administrator" : author) +
               (comment.empty() ? "" : ": " + comment);
    }

    // What happened, for people.
    static std::string account_of(const std::string& type, const nlohmann::json& data) {
        if (type == "put") return value_cell(data, value_columns_in_line);
        if (type == "lock") {
            return lock_account_of(data);
        }
        if (type == "member" && text_of(data, "change") == "moved") {
            return "moved to " + text_of(data, "peer_address");
        }
        if (type == "member") {
            return text_of(data, "change") + ", " + text_of(data, "role") + ", effective at slot " +
                   text_of(data, "from_slot");
        }
        return "";
    }

    void show(const std::string& type, std::uint64_t revision, nlohmann::json data) {
        if (!context_.command.empty()) return;  // Standard output is the command's.
        if (context_.format == Format::value) {
            // Scripts read one line per event, which raw bytes could not guarantee.
            if (text_of(data, "encoding") == "base64")
                context_.say("the value of " + name_of(data) + " at revision " +
                             std::to_string(revision) + " is binary and is printed in base64");
            print(value_text(data));
        } else if (context_.format != Format::table) {
            print(line_of(type, std::move(data)));
        } else {
            const std::string what = account_of(type, data);
            const bool there = data.value("snapshot", false) && !leaves(type, data);
            print(std::to_string(revision) + "  " + (there ? "existing" : type) + "  " +
                  printable(name_of(data)) + (what.empty() ? "" : "  ") + printable(what));
        }
    }

    void print(const std::string& line) { context_.out << line << std::endl; }

    // The event as one line of JSON.
    static std::string line_of(const std::string& type, nlohmann::json data) {
        data["event"] = type;
        return write_json(data);
    }

    // Each name is always there, so that none comes from a command around this one; empty where
    // the event has nothing for it. GAVEL_SESSION is not ours to set: a command that `gavel lock`
    // runs, and what it runs, writes with --guard by it.
    static std::map<std::string, std::string> environment_of(const std::string& type,
                                                             std::uint64_t revision,
                                                             const nlohmann::json& data) {
        const std::string change = text_of(data, "change");
        const bool of_snapshot = data.value("snapshot", false);
        return {{"GAVEL_EVENT", type},
                {"GAVEL_CHANGE", change.empty() ? type : change},
                {"GAVEL_KEY", name_of(data)},
                {"GAVEL_REVISION", std::to_string(revision)},
                {"GAVEL_SNAPSHOT", of_snapshot ? "true" : "false"},
                {"GAVEL_LOCK", text_of(data, "lock")},
                {"GAVEL_TOKEN", text_of(data, "token")},
                {"GAVEL_EVENT_SESSION", text_of(data, "session")},
                {"GAVEL_MEMBER", text_of(data, "member_id")}};
    }

    // Runs the command for one change and waits for its end; false when it did not succeed.
    bool run_command(const std::string& type, std::uint64_t revision, const nlohmann::json& data) {
        const auto child =
            Child::start({.command = context_.command,
                          .environment = context_.for_command(environment_of(type, revision, data)),
                          .signal_mask = signals_.mask_before(),
                          .signal_when_parent_dies = SIGTERM,
                          .input = line_of(type, data) + '\n'});
        if (!child) {
            fail("cannot run " + context_.command.front() + ": " + ::strerror(child.error().error));
            exit_code_ = child.error().exit_code();
            return false;
        }
        Child running = *child;
        SignalQueue all{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGCONT, SIGTTOU};
        int signalled = 0;
        const int code = wait_for(running, all, signalled);
        running.take_terminal_back();
        if (signalled != 0) exit_code_ = exit_by_signal(signalled);
        if (code != 0) exit_code_ = code;
        return !exit_code_;
    }

    int fail(const auto& why) {
        const int code = context_.fail(why);
        return !context_.err && is_told_to_end() ? interrupted() : code;
    }

    int interrupted() { return exit_by_signal(signals_.take().value_or(SIGTERM)); }

    const Context& context_;
    const WatchOptions& options_;
    SignalQueue signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    Client client_;
    WatchLimits limits_{context_.endpoints.size()};
    struct Outage {
        std::chrono::steady_clock::time_point began;
        bool is_reported;
    };
    std::optional<Outage> outage_{};
    std::set<std::string> told_{};
    WatchPosition position_;
    struct There {
        std::uint64_t revision = 0;
        std::uint64_t stream = 0;  // The last one that brought it; 0: none that counts.
        nlohmann::json data = nlohmann::json::object();
    };
    std::map<std::string, There> there_{};  // With --snapshot: as far as it was shown.
    std::uint64_t streams_ = 0;             // A reset begins another one.
    bool opened_ = false;
    bool is_partial_ = false;  // This stream leaves out what may not be read.
    std::uint64_t shown_ = 0;
    std::optional<int> exit_code_{};
};

}  // namespace

void add_watch_command(CLI::App& app, Action& action) {
    auto options = std::make_shared<WatchOptions>();
    auto* command = app.add_subcommand("watch", "Stream changes to keys, locks and members");
    command->footer(
        "With -o value, text is printed as it is and binary values are printed in base64.\nWith "
        "--exec, the command runs once for each change. It receives the event as one\nline of JSON "
        "on standard input, and these variables (empty if not applicable):\n  GAVEL_EVENT          "
        "put, delete, lock, member, or reset after missed changes\n  GAVEL_CHANGE         put, "
        "delete; acquired, released, expired, broken,\n                       delay_ended; added, "
        "removed, promoted, demoted, moved\n  GAVEL_KEY            Name of the key, lock or "
        "member\n  GAVEL_REVISION       Revision of the change\n  GAVEL_SNAPSHOT       true for "
        "the initial state (--snapshot), otherwise false\n  GAVEL_LOCK           Name of the "
        "lock\n  GAVEL_TOKEN          Fencing token of the lock\n  GAVEL_EVENT_SESSION  Session "
        "that owns the lock or ephemeral key\n  GAVEL_MEMBER         Member ID");
    command->add_option("PREFIX", options->prefix,
                        "Watch keys that start with this prefix; '' watches all keys");
    command->add_option("--key", options->keys, "Watch a single key; repeatable")
        ->allow_extra_args(false);
    command
        ->add_option("--locks", options->locks,
                     "Watch locks that start with this prefix; repeatable")
        ->allow_extra_args(false);
    command->add_flag("--members", options->members, "Watch membership changes");
    auto* snapshot = command->add_flag("--snapshot", options->snapshot,
                                       "Print the current state first, then the changes");
    const auto read_since = [options](const std::string& text) {
        options->since = parse_event_id(text);
        if (!options->since)
            throw CLI::ValidationError("--since",
                                       "'" + text + "' is not a revision or an event ID");
    };
    command
        ->add_option_function<std::string>("--since", read_since,
                                           "Start after this revision or event ID (default: now)")
        ->type_name("REVISION")
        ->excludes(snapshot);
    add_number(*command, "--count", options->count, "Exit after this many events", 1);
    command->callback([&action, options] {
        if (!options->prefix && options->keys.empty() && options->locks.empty() &&
            !options->members) {
            throw CLI::RequiredError("PREFIX, --key, --locks or --members");
        }
        action = [options](Context& context) { return Watch(context, *options).run(); };
    });
}

}  // namespace gavel::cli
