#include "cli/lock/lock_command.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <system_error>

#include "cli/arguments/author.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/lock/break_detector.h"
#include "cli/lock/lock_wait.h"
#include "cli/lock/session_keeper.h"
#include "cli/lock/supervisor.h"
#include "cli/output/render.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

// For calls that only tidy up: what they do not manage, the end of the TTL does.
constexpr milliseconds tidy_patience{2000};
constexpr milliseconds tidy_attempt_limit{1000};
// However little time is left: a member that is there can answer within it.
constexpr milliseconds least_attempt_limit{1000};
// As long as any call is repeated.
constexpr milliseconds renewal_patience{15'000};

// "web-1:4711": what others see as the holder.
std::string session_name() {
    std::array<char, 256> host{};
    if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '\0';
    return std::string(host.data()) + ":" + std::to_string(::getpid());
}

// For whoever finds the lock held. Arguments may be secrets, so it names only the program.
nlohmann::json session_metadata(const std::vector<std::string>& command) {
    constexpr std::size_t columns_max = 100;
    const std::string who = author_of_this_process();
    nlohmann::json metadata{
        {"user", shorten(printable(who.substr(0, who.rfind('@'))), columns_max)}};
    if (!command.empty()) metadata["program"] = shorten(printable(command.front()), columns_max);
    return metadata;
}

// `gavel lock … | less`: others of our process group may need the terminal, and one that finds
// itself in the background is stopped, and we with it. Where nothing is stopped by that, as in
// bash's $(…), the command could not ask for it later.
bool others_may_need_the_terminal() {
    const auto is_pipe = [](int descriptor) {
        struct stat output {};
        return ::fstat(descriptor, &output) == 0 && S_ISFIFO(output.st_mode);
    };
    struct sigaction asking {};
    return (is_pipe(STDOUT_FILENO) || is_pipe(STDERR_FILENO)) &&
           ::sigaction(SIGTTIN, nullptr, &asking) == 0 && asking.sa_handler != SIG_IGN;
}

// The token file has come to hold the token of another identity than the session's.
bool is_not_the_owners(const Failure& failure) {
    return text_of(nlohmann::json::parse(failure.body, nullptr, false), "reason") == "not-owner";
}

class LockRun {
public:
    LockRun(const Context& context, const LockOptions& options, MessageQueue& messages,
            std::string& complaint)
        : context_(context),
          options_(options),
          messages_(messages),
          complaint_(complaint),
          client_(context.endpoints, waiting_signals_.fd()) {
        if (options.timeout) deadline_ = Clock::now() + *options.timeout;
    }

    int run() {
        try {
            return wait_and_run();
        } catch (const std::system_error& error) {
            // Both threads start before the command does.
            if (error.code() != std::errc::resource_unavailable_try_again) throw;
            complaint_ = "cannot start a thread: the process or memory limit has been reached";
            leave(Farewell::quiet);
            return exit_error;
        }
    }

private:
    int wait_and_run() {
        // A session that lapsed while it waited (the machine slept) is replaced by a new one.
        for (;;) {
            if (const auto end = open_session()) return finish(*end);
            const LockWaitEnd end =
                wait_for_lock(client_,
                              {.lock = options_.name,
                               .session = session_,
                               .deadline = deadline_,
                               .no_wait = options_.no_wait,
                               .shared = options_.shared,
                               .limit = options_.limit},
                              [this](const std::string& held) { messages_.say(held); });
            if (end.kind != LockWaitEnd::Kind::session_ended) return finish(end);
            messages_.say("session " + session_ +
                          " ended while waiting for the lock; queueing again with a new session");
            keeper_.reset();
        }
    }

    // How it ends when there is no session to wait with.
    std::optional<LockWaitEnd> open_session() {
        const auto sent = BootClock::now();
        // An operator who breaks the lock ends the session, and by that the command.
        const nlohmann::json body{{"name", session_name()},
                                  {"ttl", format_ttl()},
                                  {"ends_with_locks", true},
                                  {"metadata", session_metadata(options_.command)}};
        Call call = create_session_call(body);
        bool until_deadline = false;
        if (deadline_) {
            const auto left = std::chrono::ceil<milliseconds>(*deadline_ - Clock::now());
            until_deadline = left < call.patience;
            call.patience = std::min(call.patience, left);
            // A silent member must leave time to ask the others.
            const auto share = left / static_cast<std::int64_t>(context_.endpoints.size());
            call.attempt_limit = std::clamp(share, least_attempt_limit, call.attempt_limit);
        }
        const auto session = call_json(client_, call);
        if (!session) {
            const bool in_time = !until_deadline || !session.error().out_of_patience;
            return LockWaitEnd{
                .kind = in_time ? LockWaitEnd::Kind::failed : LockWaitEnd::Kind::timed_out,
                .failure = session.error()};
        }
        session_ = text_of(*session, "id");
        keeper_.emplace(context_.endpoints, session_, options_.ttl, sent);
        return std::nullopt;
    }

    std::string format_ttl() const { return std::to_string(options_.ttl.count()) + "ms"; }

    int finish(const LockWaitEnd& end) {
        switch (end.kind) {
            case LockWaitEnd::Kind::granted:
                return run_command(end.token);
            case LockWaitEnd::Kind::busy:
                complaint_ = busy_sentence(end.failure);
                leave(Farewell::quiet);
                return exit_busy;
            case LockWaitEnd::Kind::timed_out:
                complaint_ = timed_out_sentence(end.failure);
                leave(Farewell::quiet);
                return exit_timed_out;
            case LockWaitEnd::Kind::interrupted:
                return stop({.code = "interrupted"});
            case LockWaitEnd::Kind::lost:
                say_that_nothing_starts();
                leave(Farewell::quiet);
                return exit_lock_lost;
            default:
                return stop(end.failure);
        }
    }

    std::string busy_sentence(const Failure& refusal) {
        const std::string holders = account_of_holders(client_, options_.name, refusal);
        if (!holders.empty()) return options_.name + " is held by " + holders;
        return options_.name + " is not available: " + refusal.detail;
    }

    std::string timed_out_sentence(const Failure& last) {
        const std::string sentence = "timed out after " + format_duration(*options_.timeout) +
                                     " waiting for " + options_.name;
        const std::string holders = account_of_holders(client_, options_.name, last);
        if (!holders.empty()) return sentence + ", held by " + holders;
        if (last.status == 0 || last.is_foreign) return sentence + ": no member responded";
        return sentence + ": " + last.detail;
    }

    // Before the lock was granted: a signal or an error.
    int stop(const Failure& failure) {
        int code = exit_error;
        if (const auto signal = waiting_signals_.take()) {
            code = exit_by_signal(*signal);
        } else {
            complaint_ = describe(failure);
            // A session that may have been made lapses by itself, and the command has not run.
            const int distinct = distinct_exit_code(failure);
            context_.distinct_code = distinct == exit_in_doubt ? exit_unavailable : distinct;
        }
        leave();
        return code;
    }

    int run_command(std::uint64_t token) {
        if (!renew_late_lease()) return stop({.code = "interrupted"});
        // Whoever stops us stops the keep-alives: the command must not go on without them.
        SignalQueue signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGCONT, SIGCHLD,
                             SIGPIPE, SIGTTOU, SIGTTIN, SIGTSTP},
                            SignalQueue::Ignored::is_passed_on);
        keeper_->look_out_with(lookout_.emplace(options_.name, session_, token));
        const int code = run_child(token, signals);
        if (!leave() || code == exit_lock_lost || !complaint_.empty()) return code;
        complaint_ =
            "lock lost before the command finished; its exit code was " + std::to_string(code);
        return exit_lock_lost;
    }

    // Its time counts from the first try to make the session, and others may have followed. While
    // no command runs nothing is at risk, and a keep-alive may still be confirmed. False: a signal
    // came.
    bool renew_late_lease() const {
        const auto deadline = BootClock::now() + std::min(options_.ttl, renewal_patience);
        for (;;) {
            keeper_->take_news();
            const Lease lease = keeper_->lease();
            const auto now = BootClock::now();
            if (lease.ended || now < lease.jeopardy_due() || now >= deadline) return true;
            std::array<pollfd, 2> sources{
                {{.fd = waiting_signals_.fd(), .events = POLLIN, .revents = 0},
                 {.fd = keeper_->fd(), .events = POLLIN, .revents = 0}}};
            const auto left = std::chrono::ceil<milliseconds>(deadline - now);
            ::poll(sources.data(), sources.size(), static_cast<int>(left.count()));
            if (sources[0].revents != 0) return false;
        }
    }

    void say_that_nothing_starts() const {
        complaint_ = "lock lost before the command was started";
    }

    int run_child(std::uint64_t token, SignalQueue& signals) {
        const bool share_terminal = others_may_need_the_terminal();
        const auto decision =
            judge_loss(keeper_->lease(), options_.on_lost, LossStage::held, {}, BootClock::now());
        if (decision.stage != LossStage::held) {
            say_that_nothing_starts();
            return exit_lock_lost;
        }
        const auto child = Child::start(
            {.command = options_.command,
             .environment = context_.for_command({{"GAVEL_LOCK_NAME", options_.name},
                                                  {"GAVEL_LOCK_TOKEN", std::to_string(token)},
                                                  {"GAVEL_SESSION", session_}}),
             .signal_mask = waiting_signals_.mask_before(),
             .signal_when_parent_dies = signal_when_we_die(),
             .take_terminal = true});
        if (!child) {
            complaint_ =
                "cannot run " + options_.command.front() + ": " + ::strerror(child.error().error);
            return child.error().exit_code();
        }
        Child running = *child;
        return supervise(running, signals, *keeper_,
                         {.lock = options_.name,
                          .session = session_,
                          .on_lost = options_.on_lost,
                          .within_another = !context_.held_lock.empty(),
                          .within_a_watch = ::getenv("GAVEL_EVENT") != nullptr,
                          .shares_terminal = share_terminal},
                         messages_);
    }

    // For the moment before there is a warden, and in case that is killed, too.
    int signal_when_we_die() const {
        switch (options_.on_lost) {
            case OnLost::term:
                return SIGTERM;
            case OnLost::kill:
                return SIGKILL;
            case OnLost::none:
                return 0;
        }
        return 0;
    }

    // What was not got needs no word about what lapses by itself.
    enum class Farewell { told, quiet };

    // Releases the lock or leaves its queue, and ends the session. True: the lock had been broken.
    bool leave(Farewell farewell = Farewell::told) {
        const bool was_over = keeper_ && keeper_->lease().is_over();
        keeper_.reset();
        if (session_.empty()) return false;
        Client client(context_.endpoints);  // One that no signal interrupts.
        Call release = release_lock_call(options_.name, session_);
        release.patience = tidy_patience;
        release.attempt_limit = tidy_attempt_limit;
        const auto released = client.call(release);

        Call end = end_session_call(session_);
        end.patience = tidy_patience;
        end.attempt_limit = tidy_attempt_limit;
        const auto ended = client.call(end);
        const bool is_anothers = (!ended && is_not_the_owners(ended.error())) ||
                                 (!released && is_not_the_owners(released.error()));
        // An identity that was thrown out is forbidden to end a session that is no more.
        const bool done = ended || released ||
                          (ended.error().code == "forbidden" && !is_anothers) ||
                          (ended.error().status == 404 && !ended.error().is_foreign);
        if (!done && farewell == Farewell::told) {
            messages_.say("could not end session " + session_ +
                          " (it will expire after its TTL): " + describe(ended.error()));
        }
        if (released || !lookout_) return false;
        // A refusal may also follow a release by the command itself, a first try whose answer was
        // lost, or a lapse after the command's end. Members that are silent are not asked again.
        const auto sight = done ? lookout_->check(client, {.per_member = tidy_attempt_limit,
                                                           .total = tidy_patience})
                                : BreakDetector::Status::unknown;
        // An owner is never forbidden to release what it still holds.
        if (sight == BreakDetector::Status::unknown && released.error().code == "forbidden" &&
            !is_anothers)
            return true;
        const bool is_turned_away = is_anothers || (!ended && ended.error().status == 401);
        if (sight == BreakDetector::Status::unknown && !was_over)
            messages_.say(
                "cannot determine whether " + options_.name + " was broken: " +
                    (is_turned_away ? "the access token is no longer valid for this session"
                                    : "no member responded in time"),
                Tone::bad);
        return sight == BreakDetector::Status::broken;
    }

    const Context& context_;
    const LockOptions& options_;
    MessageQueue& messages_;
    std::string& complaint_;
    SignalQueue waiting_signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    Client client_;
    std::optional<Clock::time_point> deadline_{};
    std::string session_{};
    std::optional<BreakDetector> lookout_{};  // Once the command is to run.
    std::optional<SessionKeeper> keeper_{};
};

}  // namespace

int run_under_lock(const Context& context, const LockOptions& options) {
    // Standard error may be slow. By then the session has ended, and signals act again.
    std::string complaint;
    MessageQueue messages(context);
    const int code = LockRun(context, options, messages, complaint).run();
    if (!complaint.empty()) messages.say(complaint, Tone::bad);
    messages.finish();
    return code;
}

void add_lock_command(CLI::App& app, Action& action) {
    struct Flags {
        LockOptions options{};
        std::optional<milliseconds> ttl{};
    };
    auto flags = std::make_shared<Flags>();
    auto* command = app.add_subcommand("lock", "Run a command while holding a lock");
    command->footer(
        "The command receives GAVEL_LOCK_NAME, GAVEL_LOCK_TOKEN (the fencing token) "
        "and\nGAVEL_SESSION in its environment. The '--' before the command is optional.\nExit "
        "code: that of the command, or 122 if the lock was lost.");
    command->add_option("NAME", flags->options.name, "Name of the lock")->required();
    add_duration(
        *command, "--ttl", flags->ttl,
        "Session TTL: the lock is released this long after the last keep-alive (default: 15s)",
        std::chrono::seconds{1}, std::chrono::hours{24});
    command->add_flag("--shared", flags->options.shared, "Acquire the lock in shared mode");
    add_number(*command, "--limit", flags->options.limit,
               "Allow at most this many holders (a semaphore)", 1);
    auto* timeout = add_duration(*command, "--timeout", flags->options.timeout,
                                 "Exit with 124 if the lock is not acquired within this time");
    command
        ->add_flag("--no-wait", flags->options.no_wait,
                   "Exit with 123 if the lock is not available immediately")
        ->excludes(timeout);
    add_choice(
        *command, "--on-lost", {"term", "kill", "none"},
        [flags](std::size_t chosen) {
            constexpr std::array choices{OnLost::term, OnLost::kill, OnLost::none};
            flags->options.on_lost = choices.at(chosen);
        },
        "Signal for the command if the lock is lost; term is followed by kill (default: term)");
    command->callback([&action, flags] {
        if (flags->ttl) flags->options.ttl = *flags->ttl;
        action = [flags](Context& context) {
            if (context.command.empty()) {
                context.say("lock: missing the command to run; use gavel lock NAME -- COMMAND");
                return exit_usage;
            }
            flags->options.command = context.command;
            return run_under_lock(context, flags->options);
        };
    });
}

}  // namespace gavel::cli
