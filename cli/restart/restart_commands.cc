// Service managers, packages and containers run these commands against a single member.

#include <algorithm>
#include <chrono>
#include <csignal>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "base/text_format.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/common/text.h"
#include "cli/context.h"
#include "cli/exit_code.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"
#include "cli/restart/restart_steps.h"
#include "cli/runner.h"
#include "cli/survey/restart_queue.h"
#include "cli/survey/stop_safety.h"

namespace gavel::cli {
namespace {

struct RestartOptions {
    std::string check{};   // This shell command runs before the restart, unless it is empty.
    std::string verify{};  // This one runs once the member is ready again.
    std::optional<std::chrono::milliseconds> ready_within{};
    bool rescues = false;     // A member that is not ready is restarted at once.
    bool rolls_back = false;  // This implies `rescues`, and cancels the waiting restarts.
};

// Carries out one run of `gavel restart`: it waits for the member's turn, runs the command, and
// waits until the member is ready again.
class RollingRestart {
public:
    RollingRestart(const Context& context, const RestartOptions& options)
        : context_(context), options_(options) {}

    int run() {
        try {
            const int code = restart_member();
            if (!keeps_lock_) ticket_.close_session(ticket_.session());
            return code;
        } catch (const CommandFailure& failure) {
            const int code = context_.report(failure);
            if (keeps_lock_) return code;
            if (code == exit_error && !has_reported_rollback_ && !is_superseded_)
                write_note({.why = "its restart was aborted"});
            if (!ticket_.session().empty()) {
                static_cast<void>(member_.call_despite_signals(ticket_.finish_call()));
                ticket_.close_session(ticket_.session());
            }
            return code;
        }
    }

private:
    using Steady = std::chrono::steady_clock;

    static constexpr int exit_not_restarted = 1;

    const MemberStatus& status() const { return member_.last().status; }

    int restart_member() {
        const bool may_rescue = options_.rescues || options_.rolls_back;
        member_.abort_if_misaddressed(may_rescue);
        const bool is_rescue = may_rescue && !member_.is_ready_soon();
        if (!is_rescue) member_.await_response();
        if (!passes(options_.check)) return refuse("the --check command failed");
        const bool recovered_during_check =
            is_rescue && !options_.check.empty() && member_.poll() && status().ready;
        const bool is_down = is_rescue && !recovered_during_check;
        if (!is_down) member_.await_response();  // The check may have taken a long time.
        // A member that has died meanwhile has nothing left to lose.
        const bool has_died = is_down && corruption_blocker(member_.last()) && !member_.poll() &&
                              member_.has_no_listener();
        if (const auto why = corruption_blocker(member_.last()); why && !has_died)
            return refuse(*why);
        if (is_down) return rescue();
        if (member_.is_alone()) return restart();

        if (options_.rolls_back) report_rollback();
        open_ticket();
        if (const auto why = await_turn()) return refuse(*why);
        const int code = restart();
        if (code != exit_timed_out)
            static_cast<void>(member_.call_despite_signals(ticket_.finish_call()));
        if (code == exit_success && !options_.rolls_back)
            static_cast<void>(member_.call_despite_signals(note_.delete_call()));
        return code;
    }

    // The lock cannot be acquired through a member that is down, and the member's last run may
    // still hold it. With --going-back, the waiting runs are therefore cancelled only after the
    // command, which must finish within three seconds of the member's return.
    int rescue() {
        context_.say("the member is not ready, so it is restarted without waiting for the others");
        const int code = restart();
        if (code != exit_success || member_.is_alone()) return code;
        // A note that was written since the member returned belongs to a later run.
        const RestartQueue queue = member_.await_queue();
        note_.observe(queue);
        if (!options_.rolls_back && note_.revision() <= first_ready_.applied &&
            !has_pending_cancellation(queue, member_.name(), ticket_.session()))
            static_cast<void>(member_.client().call(note_.delete_call()));
        close_stale_runs();
        return code;
    }

    // If a run began after the member returned, that run closes the earlier ones instead.
    void close_stale_runs() {
        const auto runs = member_.await_queue().runs_of(member_.name());
        const auto is_later = [this](const RestartQueue::Entry& entry) {
            return entry.number() > first_ready_.applied;
        };
        if (runs.empty() || std::ranges::any_of(runs, is_later)) return;
        open_ticket();
        for (RestartQueue queue = member_.await_queue(); !ticket_.is_superseded(queue);
             queue = member_.await_queue()) {
            if (queue.has(ticket_.session())) {
                return ticket_.close_earlier_runs(
                    queue, queue.restart && queue.restart->boot < first_ready_.boot);
            }
            ticket_.renew(queue);
        }
    }

    void open_ticket() {
        const RestartQueue queue = member_.await_queue();
        note_.observe(queue);
        ticket_.open(queue);
    }

    void abort_if_superseded(const RestartQueue& queue) {
        if (!ticket_.is_superseded(queue)) return;
        is_superseded_ = true;
        throw CommandFailure(
            "this restart was superseded by a later gavel restart for the same member");
    }

    // An earlier run keeps the others out while its command may still stop the member, and until
    // the version that it started has proved healthy.
    bool is_earlier_restart_over(const RestartQueue& queue) {
        if (!options_.rolls_back)
            return queue.overdue() && await_return(0, Steady::now() + restart_patience);
        return queue.overdue() ||
               (queue.restart && member_.poll() && status().boot != queue.restart->boot);
    }

    // Returns nothing when the member may stop at once, or the reason why it must not restart.
    std::optional<std::string> await_turn() {
        const std::string& session = ticket_.session();
        Steady::time_point blocked_at{};
        Steady::time_point holder_unhealthy_at = Steady::now();
        for (bool is_checked = false;; member_.pause()) {
            // Files may change during a wait, so a check counts only for the next round.
            const bool was_checked = std::exchange(is_checked, false);
            // A voter that was down may have been rolled back, and reports that within this time.
            const bool was_stable = Steady::now() - blocked_at >= restart_patience;
            const RestartQueue queue = member_.await_queue();
            abort_if_superseded(queue);
            if (!options_.rolls_back) {
                if (auto why = ticket_.find_cancellation(queue)) return why;
            }
            const auto polled_before = member_.last().at;
            if (ticket_.withdraw_announcement(queue) || !member_.poll()) continue;
            // A gap between polls does not show that the holder's member stayed healthy.
            if (member_.last().at - polled_before > restart_patience)
                holder_unhealthy_at = Steady::now();
            if (!find_stop_blockers(member_.last(), status().id, 0).empty())
                blocked_at = Steady::now();
            ticket_.renew(queue);
            if (!queue.has(session)) continue;
            const bool follows_own = queue.holder && queue.holder->session != session &&
                                     queue.holder->member() == member_.name();
            ticket_.close_earlier_runs(
                queue, follows_own && queue.restart && is_earlier_restart_over(queue));
            if (follows_own && queue.restart)
                member_.report_wait("an earlier restart of this member is still in progress");
            if (!queue.holder || follows_own) continue;
            if (queue.holder->session != session) {
                member_.report_wait("the restart lock is held by " + queue.holder->label());
                // An interrupted run keeps the lock once its command has started. A waiting run
                // frees it when that restart is overdue and the member has been healthy for ten
                // seconds, or has been removed.
                if (!is_restart_lock_abandoned(member_.last(), queue))
                    holder_unhealthy_at = Steady::now();
                if (Steady::now() - holder_unhealthy_at > 2 * settling_time)
                    ticket_.close_session(queue.holder->session);
                continue;
            }
            // The token is later than the previous restart, and than the death of any holder.
            const auto blockers = find_stop_blockers(member_.last(), status().id, queue.token);
            if (!blockers.empty()) member_.report_wait(join_list(blockers));
            if (!blockers.empty() || !was_stable) continue;
            if (was_checked) note_.observe(queue);
            if (was_checked && ticket_.announce()) return std::nullopt;
            if (!passes(options_.check)) return "the --check command failed";
            is_checked = true;
        }
    }

    // Returns the command's exit code, or nothing if it does not exit in time.
    std::optional<int> run_until(const std::vector<std::string>& command, Steady::time_point end) {
        // A gavel within the command would otherwise use the default cluster.
        Variables environment;
        if (!context_.flags.cluster.empty())
            environment = {{"GAVEL_CLUSTER", context_.flags.cluster},
                           {"GAVEL_ENDPOINTS", std::nullopt}};
        auto child = Child::start({.command = command,
                                   .environment = environment,
                                   .signal_mask = signals_.mask_before(),
                                   .signal_when_parent_dies = SIGTERM});
        if (!child) {
            if (&command == &context_.command) keeps_lock_ = false;
            throw CommandFailure(child.error());
        }
        for (; Steady::now() < end; member_.pause(std::chrono::milliseconds(10))) {
            if (const auto code = child->poll()) return code;
        }
        child->signal(SIGTERM);
        return std::nullopt;
    }

    bool passes(const std::string& line) {
        return line.empty() || run_until({"sh", "-c", line}, Steady::now() + ready_within_) == 0;
    }

    // Waits until the member has restarted and stayed healthy. It keeps waiting after a failed
    // start, because the member's service manager may retry.
    bool await_return(std::uint64_t old_boot, Steady::time_point end) {
        std::uint64_t settling_boot = 0;
        for (Steady::time_point settled_at{};; member_.pause()) {
            const bool is_back = member_.poll() && status().boot != old_boot && status().ready;
            if (is_back && first_ready_.boot == 0) first_ready_ = status();
            if (is_back && options_.rolls_back && !member_.is_alone()) report_rollback();
            const bool is_healthy_now = is_back && status().compared != 0;
            const bool is_settling = is_healthy_now && status().boot == settling_boot;
            if (is_healthy_now &&
                (member_.is_alone() || (is_settling && Steady::now() >= settled_at)))
                return true;
            if (is_settling) continue;
            if (Steady::now() >= end) return false;
            settling_boot = is_healthy_now ? status().boot : 0;
            settled_at = Steady::now() + settling_time;
        }
    }

    int restart() {
        const std::uint64_t boot = status().boot;
        const bool was_ready = status().ready;
        const auto end = Steady::now() + ready_within_;
        context_.say("restarting " + (member_.name().empty() ? "the member" : member_.name()));
        keeps_lock_ = true;
        member_.abort_if_misaddressed(false);
        const int code = run_until(context_.command, end).value_or(exit_by_signal(SIGTERM));
        const bool was_interrupted = code > exit_by_signal(0);
        const bool has_failed = code != 0 && !was_interrupted;
        // A member that never responded has no known boot ID. A draining one still has the old ID.
        const auto is_untouched = [&] {
            return member_.poll() && status().boot == boot && (status().ready || !was_ready);
        };
        if (has_failed && (boot == 0 || is_untouched())) {
            keeps_lock_ = false;
            return refuse("the restart command failed");
        }
        if (!await_return(boot, end)) {
            const int failed =
                cancel_waiters("the member was not ready with a verified state within " +
                               format_duration(ready_within_) + " of its restart");
            // A service manager may still carry out what the command requested.
            keeps_lock_ = keeps_lock_ || was_interrupted;
            return failed;
        }
        if (!passes(options_.verify))
            return cancel_waiters("the member restarted, but the --verify command failed");
        keeps_lock_ = false;
        context_.say(member_.name() + " is ready, running version " + status().version);
        return exit_success;
    }

    int cancel_waiters(const std::string& why) {
        context_.say(why, Tone::bad);
        // If the note cannot be written, only the retained lock stops the others.
        keeps_lock_ = !write_note({.why = why, .cancels_waiters = true});
        return exit_timed_out;
    }

    int refuse(const std::string& why) {
        const std::string refusal = "the member was not restarted: " + why;
        context_.say(refusal, Tone::bad);
        // The others must not move on to a version that this member was meant to leave.
        if (options_.rolls_back && !member_.is_alone()) {
            report_rollback(rollback_note + (", but " + refusal));
        } else {
            write_note({.why = refusal});
        }
        return exit_not_restarted;
    }

    void report_rollback(const std::string& why = rollback_note) {
        const bool is_first = !std::exchange(has_reported_rollback_, true);
        if (!is_first && why == rollback_note) return;
        if (!write_note({.why = why, .cancels_waiters = true}) && is_first) {
            context_.say("cannot notify the other members, so their restarts will continue",
                         Tone::bad);
        }
    }

    bool write_note(const RestartQueue::Note& note) { return note_.write(note, ticket_.session()); }

    const Context& context_;
    const RestartOptions& options_;
    SignalQueue signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    MemberPoller member_{context_, signals_};
    RestartNote note_{member_};
    const std::chrono::milliseconds ready_within_ =
        options_.ready_within.value_or(ready_within_default);
    RestartTicket ticket_{context_, member_, ready_within_};
    MemberStatus first_ready_{};  // This is the member's status when it was first ready again.
    bool has_reported_rollback_ = false;
    bool is_superseded_ = false;
    bool keeps_lock_ = false;  // The member may be down, so the lock is kept when this run exits.
};

constexpr int exit_no = 1;

void require_one_endpoint(const Context& context) {
    if (context.endpoints.size() != 1)
        throw UsageError{"this command applies to a single member; specify exactly one --endpoint"};
}

// `field` names the result in JSON output.
int print_verdict(const Context& context, const char* field, const std::string& words,
                  const std::string& why_not) {
    const bool holds = why_not.empty();
    print_result(context, {{field, holds}, {"why_not", printable(why_not)}},
                 holds ? "true" : "false", printable(holds ? words : "no: " + why_not));
    return holds ? exit_success : exit_no;
}

int check_can_stop(const Context& context) {
    using namespace std::chrono_literals;
    require_one_endpoint(context);
    const auto end = std::chrono::steady_clock::now() + 10s;
    for (std::optional<std::uint64_t> since;; context.client().pause(100ms)) {
        const Asked own = take_survey_of(context.endpoints, 3s).asked.front();
        if (!own.answered()) throw own.failure();
        if (!since) since = own.status.applied;
        const auto blockers = find_outage_blockers(own, *since);
        // Only a state comparison is worth a long wait. A voter that has just connected gets one
        // second to report.
        const bool awaits_first_report = std::chrono::steady_clock::now() < end - 9s;
        const bool is_settled =
            blockers.empty() || (!find_outage_blockers(own, 0).empty() && !awaits_first_report);
        if (!is_settled && std::chrono::steady_clock::now() < end) continue;
        return print_verdict(
            context, "can_stop",
            "yes: the other voters have a quorum and are up to date with " + own.status.name,
            join_list(blockers));
    }
}

int probe_member(const Context& context, bool liveness_only) {
    std::string why_not;
    for (std::size_t tries = 0; tries < context.endpoints.size(); ++tries) {
        const auto response =
            context.client().attempt({.target = liveness_only ? "/livez" : "/readyz",
                                      .attempt_limit = std::chrono::seconds(2)});
        why_not = response ? "" : describe(response.error());
        if (response) break;
    }
    const char* word = liveness_only ? "live" : "ready";
    return print_verdict(context, word, word, why_not);
}

// Runs the context's command when the member at its single endpoint can be stopped safely, and
// holds the restart lock until that member is ready again. Returns the process's exit code.
int run_rolling_restart(const Context& context, const RestartOptions& options) {
    if (context.command.empty())
        throw UsageError{
            "restart: missing command; usage: gavel restart [OPTIONS] -- COMMAND [ARGUMENT...]"};
    require_one_endpoint(context);
    // A closed pipe must not terminate a run that is in the queue. A handler is used instead of
    // SIG_IGN, because the command would inherit the latter.
    if (!is_ignored(SIGPIPE)) std::signal(SIGPIPE, [](int) {});
    return RollingRestart(context, options).run();
}

}  // namespace

void add_restart_command(Command& app) {
    auto& command = app.add_command(
        "restart", "Restart a member as part of a rolling restart, one member at a time",
        {.group = HelpGroup::cluster,
         .listed_before = "upgrade",
         .reach = Reach::given_members,
         .child_mark = "--",
         .examples = "gavel restart -- systemctl restart gaveld",
         .footer = "Waits until the member can be stopped safely, runs COMMAND to restart it, and "
                   "waits until it is ready.\n"
                   "\n"
                   "Example:\n"
                   "  sudo gavel restart -- systemctl restart gaveld",
         .manual = "Acquires the lock gavel/restart through the given endpoint, waits until all "
                   "other voters are connected and have this member's state, runs the command, and "
                   "holds the lock until the member is ready again. A single-member cluster "
                   "restarts immediately. If a member does not come back in time, the waiting "
                   "members cancel their restarts. gaveld-restart(8) uses this command."});
    auto& options = command.runs(run_rolling_restart);
    command
        .add_name(
            "--check", options.check,
            "Shell command to run before the restart; if it fails, the member is not restarted")
        ->type_name("SHELL-COMMAND");
    command
        .add_name(
            "--verify", options.verify,
            "Shell command to run once the member is ready; if it fails, waiting members cancel "
            "their restarts")
        ->type_name("SHELL-COMMAND");
    command.add_duration(
        "--ready-within", options.ready_within,
        "Time for the member to become ready, after which the exit code is 124 (default: 5m)",
        std::chrono::seconds(1), std::chrono::hours(12));
    command.add_flag("--rescue", options.rescues, "Restart immediately if the member is not ready");
    command.add_flag("--going-back", options.rolls_back,
                     "Roll back: like --rescue, and waiting members cancel their restarts");
}

void add_can_stop_command(Command& members) {
    members
        .add_command("can-stop", "Check whether the member at the endpoint can be stopped safely",
                     {.footer = "Exit codes: 0 if it can be stopped, 1 if not, 125 if the member "
                                "does not respond."})
        .runs(check_can_stop);
}

void add_ready_command(Command& app) {
    auto& command = app.add_command("ready", "Check whether a member is ready to serve requests",
                                    {.group = HelpGroup::monitoring,
                                     .reach = Reach::given_members,
                                     .footer = "Exit codes: 0 if the check passes, 1 if not."});
    command.add_flag("--live", command.runs(probe_member),
                     "Check liveness only, which does not require a leader");
}

}  // namespace gavel::cli
