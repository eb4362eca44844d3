#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <system_error>

#include "cli/arguments/author.h"
#include "cli/client/api_call.h"
#include "cli/client/destination.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/lock/handover.h"
#include "cli/lock/lease.h"
#include "cli/lock/lock_wait.h"
#include "cli/lock/runs.h"
#include "cli/lock/session_keeper.h"
#include "cli/lock/supervisor.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"
#include "cli/runner.h"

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
constexpr milliseconds outage_pause{500};

struct LockOptions {
    std::string name{};
    std::optional<milliseconds> ttl{};
    std::optional<milliseconds> timeout{};
    bool no_wait = false;
    bool shared = false;
    std::optional<std::uint64_t> limit{};  // How many may share it.
    OnLost on_lost = OnLost::term;
    RunOptions run{};
    std::optional<milliseconds> time_limit{};
};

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
        struct stat output{};
        return ::fstat(descriptor, &output) == 0 && S_ISFIFO(output.st_mode);
    };
    struct sigaction asking{};
    return (is_pipe(STDOUT_FILENO) || is_pipe(STDERR_FILENO)) &&
           ::sigaction(SIGTTIN, nullptr, &asking) == 0 && asking.sa_handler != SIG_IGN;
}

// The token file has come to hold the token of another identity than the session's.
bool is_not_the_owners(const Failure& failure) {
    return text_of(nlohmann::json::parse(failure.body, nullptr, false), "reason") == "not-owner";
}

Result<HttpResponse, Failure> call_briefly(Client& client, Call call) {
    call.patience = tidy_patience;
    call.attempt_limit = tidy_attempt_limit;
    return client.call(call);
}

class LockRun {
public:
    LockRun(const Context& context, const LockOptions& options, MessageQueue& messages)
        : context_(context),
          options_(options),
          messages_(messages),
          client_(context.endpoints, waiting_signals_.fd()) {
        if (options.timeout) deadline_ = Clock::now() + *options.timeout;
    }

    int run() {
        try {
            return wait_and_run();
        } catch (const std::system_error& error) {
            // Both threads start before the command does.
            if (error.code() != std::errc::resource_unavailable_try_again) throw;
            give_up(CommandFailure(
                "cannot start a thread: the process or memory limit has been reached"));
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
                               .limit = options_.limit,
                               .run = options_.run,
                               .enclosing_sessions = context_.enclosing_sessions},
                              [this](const std::string& held) { report_waiting(held); });
            if (end.kind != LockWaitEnd::Kind::session_ended) return finish(end);
            report_waiting("session " + session_ +
                           " ended while waiting for the lock; queueing again with a new session");
            keeper_.reset();
        }
    }

    // A run may yet be skipped, and cron would mail whatever it has printed.
    void report_waiting(const std::string& message) {
        if (!options_.run.is_run()) messages_.say(message);
    }

    // Returns how long an outage at the start is waited out, if at all.
    std::optional<milliseconds> initial_patience() const {
        if (options_.run.is_run() && !options_.timeout && !options_.no_wait)
            return options_.run.outage_patience();
        return options_.timeout;
    }

    // How it ends when there is no session to wait with. Once the wait has begun, only the user's
    // timeout limits an outage.
    std::optional<LockWaitEnd> open_session() {
        auto deadline = deadline_;
        if (const auto patience = initial_patience(); patience && !deadline && session_.empty())
            deadline = Clock::now() + *patience;
        const bool is_patient = deadline || !session_.empty();
        session_.clear();
        for (bool has_told = false;;) {
            const auto failure = try_to_open_session();
            if (!failure) return std::nullopt;
            if (!is_patient || !failure->is_outage()) return LockWaitEnd{.failure = *failure};
            const auto left = deadline ? std::chrono::ceil<milliseconds>(*deadline - Clock::now())
                                       : milliseconds::max();
            if (left > outage_pause && !std::exchange(has_told, true))
                report_waiting("waiting for the cluster: " + describe(*failure));
            if (!client_.pause(std::clamp(left, milliseconds{0}, outage_pause)))
                return LockWaitEnd{.kind = LockWaitEnd::Kind::interrupted};
            if (left <= outage_pause)
                return LockWaitEnd{.kind = LockWaitEnd::Kind::outage, .failure = *failure};
        }
    }

    std::optional<Failure> try_to_open_session() {
        const auto sent = BootClock::now();
        // An operator who breaks the lock ends the session, and by that the command.
        const nlohmann::json body{{"name", session_name()},
                                  {"ttl", std::to_string(ttl_.count()) + "ms"},
                                  {"ends_with_locks", true},
                                  {"metadata", session_metadata(context_.command)}};
        Call call = create_session_call(body);
        if (deadline_) {
            const auto left = std::chrono::ceil<milliseconds>(*deadline_ - Clock::now());
            call.patience = std::min(call.patience, left);
            // A silent member must leave time to ask the others.
            const auto share = left / static_cast<std::int64_t>(context_.endpoints.size());
            call.attempt_limit = std::clamp(share, least_attempt_limit, call.attempt_limit);
        }
        const auto session = call_json(client_, call);
        if (!session) return session.error();
        session_ = text_of(*session, "id");
        keeper_.emplace(context_.endpoints, session_, ttl_, sent);
        return std::nullopt;
    }

    int finish(const LockWaitEnd& end) {
        switch (end.kind) {
            case LockWaitEnd::Kind::granted:
                return run_command(end);
            case LockWaitEnd::Kind::skipped:
                leave(Farewell::quiet);
                return exit_success;
            case LockWaitEnd::Kind::busy:
                give_up(exit_with(exit_busy, busy_sentence(end.failure)));
            case LockWaitEnd::Kind::timed_out:
                give_up(exit_with(exit_timed_out, timed_out_sentence(end.failure)));
            case LockWaitEnd::Kind::outage:
                give_up(CommandFailure(outage_sentence(end.failure), exit_unavailable));
            case LockWaitEnd::Kind::interrupted:
                stop({.code = "interrupted"});
            case LockWaitEnd::Kind::lost:
                give_up(lost_before_start());
            default:
                stop(end.failure);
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
        return sentence + ": " + last.detail;
    }

    std::string outage_sentence(const Failure& last) const {
        const bool is_silence = last.status == 0 || last.is_foreign;
        return "the cluster is unavailable after " + format_duration(*initial_patience()) +
               ", so the command was not started: " +
               (is_silence ? "no member responded" : last.code);
    }

    // Before the lock was granted: a signal or an error.
    [[noreturn]] void stop(const Failure& failure) {
        const auto signal = waiting_signals_.take();
        leave();
        if (signal) throw exit_with(exit_by_signal(*signal));
        // A session that may have been made lapses by itself, and the command has not run.
        const int distinct = distinct_exit_code(failure);
        throw CommandFailure(describe(failure),
                             distinct == exit_in_doubt ? exit_unavailable : distinct);
    }

    [[noreturn]] void give_up(const CommandFailure& failure) {
        leave(Farewell::quiet);
        throw CommandFailure(failure);
    }

    int run_command(const LockWaitEnd& grant) {
        token_ = grant.token;
        if (!renew_late_lease()) stop({.code = "interrupted"});
        // Whoever stops us stops the keep-alives: the command must not go on without them.
        SignalQueue signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGCONT, SIGCHLD,
                             SIGPIPE, SIGTTOU, SIGTTIN, SIGTSTP},
                            SignalQueue::Ignored::is_passed_on);
        keeper_->look_out_with(lookout_.emplace(options_.name, session_, token_));
        try {
            end_ = run_child(grant, signals);
        } catch (const CommandFailure&) {
            leave();
            throw;
        }
        const int code = end_->is_lock_lost ? exit_lock_lost : end_->exit_code;
        const Lease lease = keeper_->lease();
        if (!leave() || is_released_by_command_) return code;
        if (lease.ended_by.empty() && !lookout_->account().empty())
            messages_.say(lookout_->account(), Tone::bad);
        if (code == exit_lock_lost) return code;
        throw exit_with(
            exit_lock_lost,
            "lock lost before the command finished; its exit code was " + std::to_string(code));
    }

    // Its time counts from the first try to make the session, and others may have followed. While
    // no command runs nothing is at risk, and a keep-alive may still be confirmed. False: a signal
    // came.
    bool renew_late_lease() const {
        const auto deadline = BootClock::now() + std::min(ttl_, renewal_patience);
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

    static CommandFailure lost_before_start() {
        return exit_with(exit_lock_lost, "lock lost before the command was started");
    }

    CommandEnd run_child(const LockWaitEnd& grant, SignalQueue& signals) {
        const bool share_terminal = others_may_need_the_terminal();
        const auto decision =
            judge_loss(keeper_->lease(), options_.on_lost, LossStage::held, {}, BootClock::now());
        if (decision.stage != LossStage::held) throw lost_before_start();
        Variables environment = command_environment(context_.endpoints);
        auto sessions = context_.enclosing_sessions;
        sessions.push_back(session_);
        environment.insert({{"GAVEL_LOCK_NAME", options_.name},
                            {"GAVEL_LOCK_TOKEN", std::to_string(grant.token)},
                            {"GAVEL_SESSION", session_},
                            {"GAVEL_ENCLOSING_SESSIONS", join_list(sessions, ",")}});
        if (options_.run.is_run()) {
            environment.insert({{"GAVEL_RUN_LABEL", grant.label},
                                {"GAVEL_RUN_ATTEMPT", std::to_string(grant.attempt)}});
        }
        const Lease lease = keeper_->lease();
        Warden warden({.session = session_,
                       .stop_signal = signal_when_we_die(),
                       .grace = lease.grace(),
                       .slack = std::min(lease.ttl / 40, milliseconds{250}),
                       .kill_at = lease.kill_due()});
        auto running = require(Child::start({.command = context_.command,
                                             .environment = environment,
                                             .signal_mask = waiting_signals_.mask_before(),
                                             .signal_when_parent_dies = signal_when_we_die(),
                                             .take_terminal = true,
                                             .warden = &warden}));
        const CommandEnd end = supervise(running, warden, signals, *keeper_,
                                         {.lock = options_.name,
                                          .session = session_,
                                          .on_lost = options_.on_lost,
                                          .within_another = !context_.held_lock.empty(),
                                          .within_a_watch = ::getenv("GAVEL_EVENT") != nullptr,
                                          .shares_terminal = share_terminal,
                                          .time_limit = options_.time_limit},
                                         messages_);
        is_released_by_command_ = warden.is_released();
        return end;
    }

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

    // The release of a run reports its result. A plain release records an interruption, and so does
    // the end of the session, which therefore needs no patience.
    Result<HttpResponse, Failure> release(Client& client) {
        Call call = release_lock_call(options_.name, session_);
        if (!options_.run.is_run() || (end_ && end_->was_interrupted))
            return call_briefly(client, call);
        if (!end_) {
            call.target += "&started=false";
            return call_through_outage(client, call, ttl_);
        }
        const std::string code = std::to_string(end_->exit_code);
        call.target += "&exit_code=" + code;
        // A new leader restarts the TTL, so the session outlives an outage of any length.
        auto released =
            call_through_outage(client, call, std::max(ttl_, options_.run.outage_patience()));
        if (released) return released;
        const Failure& failure = released.error();
        const bool may_be_recorded = failure.was_in_doubt && !failure.is_outage();
        if (!may_be_recorded || !has_recorded_exit_code(client, options_.name, token_)) {
            messages_.say("could not record the exit code " + code +
                              ", so the run may count as interrupted: " + describe(failure),
                          Tone::bad);
        }
        return released;
    }

    // A signal ends the repeats, but not the first try.
    Result<HttpResponse, Failure> call_through_outage(Client& client, const Call& call,
                                                      milliseconds patience) const {
        const auto deadline = Clock::now() + patience;
        auto response = call_briefly(client, call);
        while (!response && response.error().is_outage() && Clock::now() < deadline &&
               client_.pause(outage_pause)) {
            response = call_briefly(client, call);
            // A refusal no longer shows that the lock was lost while the command ran.
            if (!response) response = in_doubt(response.error());
        }
        return response;
    }

    static Failure in_doubt(Failure failure) {
        failure.was_in_doubt = true;
        return failure;
    }

    // What was not got needs no word about what lapses by itself.
    enum class Farewell { told, quiet };

    // Releases the lock or leaves its queue, and ends the session. Returns whether the lock had
    // been lost.
    bool leave(Farewell farewell = Farewell::told) {
        const bool was_over = keeper_ && keeper_->lease().is_over();
        // The session of a run must live until its result is recorded.
        if (!options_.run.is_run()) keeper_.reset();
        if (session_.empty()) return false;
        Client client(context_.endpoints);  // One that no signal interrupts.
        const auto released = release(client);
        keeper_.reset();
        const auto ended = call_briefly(client, end_session_call(session_));
        const bool is_anothers = (!ended && is_not_the_owners(ended.error())) ||
                                 (!released && is_not_the_owners(released.error()));
        // An identity that was thrown out is forbidden to end a session that is no more.
        const auto is_thrown_out = [&](const Failure& failure) {
            return failure.code == "forbidden" && !failure.is_foreign && !is_anothers;
        };
        const bool done = ended || released || is_thrown_out(ended.error()) ||
                          (ended.error().status == 404 && !ended.error().is_foreign);
        if (!done && farewell == Farewell::told) {
            messages_.say("could not end session " + session_ +
                          " (it will expire after its TTL): " + describe(ended.error()));
        }
        if (released || !lookout_) return false;
        // Members that are silent are not asked again.
        const auto sight = done ? lookout_->check(client, {.per_member = tidy_attempt_limit,
                                                           .total = tidy_patience})
                                : BreakDetector::Status::unknown;
        // A refusal may also follow a first try whose response was lost.
        const Failure& refusal = released.error();
        const bool was_gone = !refusal.was_in_doubt && !refusal.is_foreign &&
                              (refusal.code == "not-holder" || refusal.code == "session-not-found");
        if (was_gone) return true;
        // An owner is never forbidden to release what it still holds.
        if (sight == BreakDetector::Status::unknown && is_thrown_out(refusal)) return true;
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
    const milliseconds ttl_ = options_.ttl.value_or(std::chrono::seconds{15});
    MessageQueue& messages_;
    SignalQueue waiting_signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    Client client_;
    std::optional<Clock::time_point> deadline_{};
    std::string session_{};
    std::uint64_t token_ = 0;
    std::optional<CommandEnd> end_{};  // This is set once the command has run.
    bool is_released_by_command_ = false;
    std::optional<BreakDetector> lookout_{};  // Once the command is to run.
    std::optional<SessionKeeper> keeper_{};
};

// A session, the lock, the command under it, and everything undone.
int run_under_lock(const Context& context, const LockOptions& options) {
    if (context.command.empty())
        throw UsageError{"lock: missing the command to run; use gavel lock NAME -- COMMAND"};
    validate_run_options(options.run);
    // Standard error may be slow. By then the session has ended, and signals act again.
    MessageQueue messages(context.err, context.err_color);
    int code = exit_error;
    try {
        code = LockRun(context, options, messages).run();
    } catch (const CommandFailure& failure) {
        if (!failure.message.empty()) messages.say(failure.message, Tone::bad);
        context.distinct_code = failure.distinct_code;
        code = failure.exit_code;
    }
    messages.finish();
    return code;
}

}  // namespace

void add_lock_command(Command& app) {
    auto& command = app.add_command(
        "lock", "Run a command while holding a lock",
        {.group = HelpGroup::locks,
         .child_mark = "--",
         .reports_omissions = false,
         .examples = "gavel lock deploy -- ./deploy.sh\n"
                     "gavel lock nightly-report --every 24h --hold-at-most 1h -- ./report.sh\n"
                     "gavel lock migrate --once v42 --attempts 3 -- ./migrate.sh\n"
                     "gavel lock builds --limit 3 --timeout 10m -- make",
         .footer =
             "The command receives GAVEL_LOCK_NAME, GAVEL_LOCK_TOKEN (the fencing token) and\n"
             "GAVEL_SESSION in its environment, and uses the same cluster and credentials.\n"
             "If the lock is lost, all of its processes are stopped. The '--' before the\n"
             "command is optional. Exit code: that of the command, or 122 if the lock was lost.\n"
             "\n"
             "A lock alone does not keep a later host from repeating a job. With --once or\n"
             "--every, the cluster records each run, and the other hosts exit with 0 and print\n"
             "nothing. The command also receives GAVEL_RUN_LABEL and GAVEL_RUN_ATTEMPT. gavel\n"
             "starts it at most once: a further attempt goes to a host that waits or asks later.",
         .manual =
             "Creates a session, waits in the lock's queue and runs the command, then releases the "
             "lock and ends the session. Keep-alives are sent every third of the TTL, and at least "
             "every 5 seconds. If none is confirmed for half of the TTL, gavel prints a warning. "
             "The command and its descendants receive SIGTERM at three quarters of the TTL and "
             "SIGKILL at nine tenths, so that they have exited before another client can acquire "
             "the lock. Gavel cannot stop work on a frozen or remote host; there, the protected "
             "resource must check the fencing token."});
    auto& options = command.runs(run_under_lock);
    command.add_argument("NAME", options.name, "Name of the lock");
    command.add_duration(
        "--ttl", options.ttl,
        "Session TTL: the lock is released this long after the last keep-alive (default: 15s)",
        std::chrono::seconds{1}, std::chrono::hours{24});
    auto* shared = command.add_flag("--shared", options.shared, "Acquire the lock in shared mode");
    auto* limit = command.add_number("--limit", options.limit,
                                     "Allow at most this many holders (a semaphore)", 1);
    auto* timeout = command.add_duration(
        "--timeout", options.timeout,
        "Wait this long, also through an outage; exit with 124 if the lock is still held");
    command
        .add_flag("--no-wait", options.no_wait,
                  "Exit with 123 if the lock is not available immediately")
        ->excludes(timeout);
    command.add_choice(
        "--on-lost", options.on_lost,
        {{"term", OnLost::term}, {"kill", OnLost::kill}, {"none", OnLost::none}},
        "Signal for the command if the lock is lost; term is followed by kill (default: term)");
    command.add_duration(
        "--hold-at-most", options.time_limit,
        "Stop the command and all its processes after this time, and exit with 114",
        milliseconds{1});
    add_run_options(command, options.run);
    for (const char* run_flag : {"--once", "--every"})
        command.get_option(run_flag)->excludes(shared)->excludes(limit);
}

}  // namespace gavel::cli
