#include "cli/lock/supervisor.h"

#include <poll.h>
#include <signal.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "base/descriptor.h"
#include "base/invariant.h"
#include "cli/common/duration.h"
#include "cli/exit_code.h"
#include "cli/lock/jeopardy.h"
#include "cli/process/job_monitors.h"

namespace gavel::cli {

namespace {

// Nothing tells that `fg` has brought us to the foreground, when only the child was stopped.
constexpr std::chrono::milliseconds terminal_interval{100};
// Nor when one of the group stops itself that was told too late that it has the terminal.
constexpr std::chrono::seconds told_too_late{2};

// The timeout of poll() must fit an int.
constexpr std::chrono::milliseconds longest_child_poll = std::chrono::hours{24};

// Those of a group that are ending anyway have ended by then.
constexpr std::chrono::seconds ending_time{1};

// A timer that counts suspended time: after a wake-up the loss is judged at once.
class BootTimer {
public:
    BootTimer() : fd_(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK)) {
        invariant(fd() >= 0, "there is a timer");
    }

    int fd() const { return fd_.get(); }

    void set(BootClock::time_point when) {
        itimerspec setting{};
        if (when != BootClock::time_point::max()) {
            const auto since_boot = when.time_since_epoch();
            const auto seconds = std::chrono::floor<std::chrono::seconds>(since_boot);
            setting.it_value.tv_sec = seconds.count();
            setting.it_value.tv_nsec = (since_boot - seconds).count();
        }
        ::timerfd_settime(fd(), TFD_TIMER_ABSTIME, &setting, nullptr);
    }

private:
    const Descriptor fd_;
};

// Stops all processes of a command that runs for too long. The lock is held until they have exited.
class TimeLimit {
public:
    explicit TimeLimit(std::optional<std::chrono::milliseconds> limit)
        : limit_(limit.value_or(std::chrono::milliseconds{0})),
          due_(limit ? BootClock::now() + *limit : BootClock::time_point::max()) {}

    void enforce(Warden& warden, MessageQueue& messages) {
        constexpr std::chrono::milliseconds longest_grace = std::chrono::seconds{10};
        const auto now = BootClock::now();
        if (now < due_ || !warden.has_processes()) return;
        signal_ = is_reached() ? SIGKILL : SIGTERM;
        warden.stop(signal_);
        messages.say("the time limit of " + format_duration(limit_) + " was reached; " +
                         (has_killed() ? "killing the command" : "sending SIGTERM to the command"),
                     Tone::bad);
        due_ = has_killed() ? BootClock::time_point::max() : now + std::min(limit_, longest_grace);
    }

    BootClock::time_point due() const { return due_; }
    bool is_reached() const { return signal_ != 0; }
    bool has_killed() const { return signal_ == SIGKILL; }

private:
    const std::chrono::milliseconds limit_;
    BootClock::time_point due_;
    int signal_ = 0;  // This is the last one that was sent.
};

// What a script starts with & ignores INT and reads no terminal. It must leave the script its own.
bool may_take_terminal() { return !is_ignored(SIGINT) || ::isatty(STDIN_FILENO) == 1; }

class Supervisor {
public:
    Supervisor(Child& child, Warden& warden, SignalQueue& signals, const SessionKeeper& keeper,
               const Tenure& tenure, MessageQueue& messages)
        : child_(child),
          warden_(warden),
          signals_(signals),
          keeper_(keeper),
          on_lost_(tenure.on_lost),
          within_another_(tenure.within_another),
          is_run_by_gavel_(tenure.within_another || tenure.within_a_watch),
          shares_terminal_(tenure.shares_terminal),
          messages_(messages),
          jeopardy_(tenure.lock, tenure.session, tenure.on_lost),
          time_limit_(tenure.time_limit) {}

    CommandEnd run() {
        for (;;) {
            pass_signals_on();
            // The lease comes before the child is woken from a stop: it must not run without it.
            judge();
            time_limit_.enforce(warden_, messages_);
            look_for_survivors();
            if (const auto code = child_.poll()) {
                if (warden_.was_killed())
                    messages_.say("killed the command, because lock-warden was killed", Tone::bad);
                if (!awaits_others(*code)) return conclude(*code);
                wait();
            } else if (may_take_terminal() && child_.give_terminal()) {
                given_ = BootClock::now();
            } else if (child_.take_stopped() && is_stopped_by_user()) {
                stop_with_child();
            } else {
                wait_for_terminal();
                wait();
            }
        }
    }

private:
    CommandEnd conclude(int code) const {
        const bool is_lost = stage_ != LossStage::held || has_killed_for_the_lease();
        if (time_limit_.is_reached())
            return {.exit_code = exit_time_limit, .is_lock_lost = is_lost};
        return {.exit_code = cut_short_.value_or(code),
                .is_lock_lost = is_lost,
                .was_interrupted = is_lost && on_lost_ != OnLost::none};
    }

    bool has_killed_for_the_lease() const {
        return warden_.has_killed() && !time_limit_.has_killed();
    }

    // The lock covers what the child has left in the Unix session. Unless the child has succeeded,
    // the lock covers all its descendants.
    bool awaits_others(int code) {
        const auto now = BootClock::now();
        if (!ended_at_) {
            ended_at_ = now;
            child_.take_terminal_back();
            // Otherwise, `timeout 1h WORK` would outlive its terminated script, and keep the lock.
            if (termination_ != 0 && stage_ == LossStage::held)
                warden_.signal_other_groups(termination_);
            // Only the exit code shows a Ctrl-C that reached the child through the terminal.
            const bool has_succeeded = code == exit_success && termination_ != SIGTERM;
            if (!has_succeeded && stage_ == LossStage::held && !time_limit_.is_reached())
                warden_.terminate_detached();
        }
        if (!warden_.has_processes()) return false;
        if (stage_ == LossStage::lost && (!killed_at_ || told_of_survivors_)) return false;
        if (stage_ == LossStage::held && now >= *ended_at_ + ending_time &&
            !std::exchange(told_of_others_, true)) {
            messages_.say(
                "the command has exited; holding the lock until its background processes exit",
                Tone::warning);
        }
        if (now < *ended_at_ + ending_time) wake_up_ = std::min(wake_up_, *ended_at_ + ending_time);
        return true;
    }

    void pass_to_others(int signal) {
        if (signal == SIGTSTP) {
            warden_.signal_session(SIGSTOP);  // A group of orphans does not heed TSTP.
            ::raise(SIGTSTP);
            let_in(SIGTSTP);
            judge();
            warden_.signal_session(SIGCONT);
        } else if (signal == SIGINT || signal == SIGQUIT || signal == SIGTERM) {
            // A shell makes what it starts with & deaf to the other two.
            warden_.signal_session(SIGTERM);
            if (stays_ignored(signal)) return;
            warden_.terminate_detached();
            cut_short_ = exit_by_signal(signal);
        } else if (signal == SIGHUP || signal == SIGUSR1 || signal == SIGUSR2) {
            warden_.signal_session(signal);
        }
    }

    // KILL does not end what runs as another user, or what hangs in the kernel.
    void look_for_survivors() {
        if (!killed_at_ || told_of_survivors_) return;
        if (BootClock::now() < *killed_at_ + ending_time) {
            wake_up_ = std::min(wake_up_, *killed_at_ + ending_time);
        } else if (warden_.has_processes()) {
            told_of_survivors_ = true;
            messages_.say(
                "cannot kill all processes of the command; some are still running without the lock",
                Tone::bad);
        }
    }

    bool is_stopped_by_user() const {
        // The `gavel lock` around us takes the terminal for a pager without telling us.
        const bool lost_terminal = within_another_ && child_.asks_for_terminal();
        return stops_with_us_ || (child_.has_terminal() && !lost_terminal);
    }

    void pass_signals_on() {
        while (const auto signal = signals_.take()) {
            if (ended_at_) {
                pass_to_others(*signal);
            } else if (*signal == SIGCONT) {
                child_.resume();
            } else if (*signal == SIGTTIN || *signal == SIGTTOU) {
                let_others_have_the_terminal();
            } else if (*signal != SIGCHLD && *signal != SIGPIPE) {
                stops_with_us_ = stops_with_us_ || *signal == SIGTSTP;
                if ((*signal == SIGTERM || *signal == SIGHUP) && !stays_ignored(*signal))
                    termination_ = *signal;
                child_.signal(*signal);
            }
        }
    }

    // `gavel lock … | less`: the pager is stopped that wants a key after the command had asked for
    // a password, or that came later than the command. Who had to ask once can do so again.
    void let_others_have_the_terminal() {
        const bool had_to_ask = given_ != BootClock::time_point{};
        if ((had_to_ask || shares_terminal_) && child_.give_up_terminal()) ::kill(0, SIGCONT);
    }

    void judge() {
        keeper_.take_news();
        if (stage_ == LossStage::held && warden_.is_released()) {
            wake_up_ = BootClock::time_point::max();
            return;
        }
        Lease lease = keeper_.lease();
        // A keep-alive that is confirmed afterwards brings nobody back.
        if (has_killed_for_the_lease()) lease.confirmed = BootClock::now() - lease.ttl;
        const auto now = BootClock::now();
        const auto decision = judge_loss(lease, on_lost_, stage_, next_look_, now);
        if (decision.signal != 0) warden_.stop(decision.signal);
        if (decision.signal == SIGKILL) killed_at_ = now;
        warden_.set_deadline(decision.stage == LossStage::held
                                 ? lease.kill_due()
                                 : std::min(decision.next_look, now + lease.ttl));
        if (decision.stage != stage_) tell(decision, lease);
        stage_ = decision.stage;
        next_look_ = wake_up_ = decision.next_look;
        if (stage_ != LossStage::held) return;
        if (const auto news = jeopardy_.look(lease, keeper_.trouble(), now)) {
            messages_.say(*news, jeopardy_.lasts() ? Tone::warning : Tone::good);
        }
        wake_up_ = std::min(next_look_, jeopardy_.next_look(lease));
    }

    void tell(const LossDecision& decision, const Lease& lease) const {
        std::string why = "no keep-alive was confirmed in time";
        if (lease.ended) why = "the session expired or was closed";
        if (lease.broken) why = "the session no longer holds it";
        if (!lease.ended_by.empty()) why = lease.ended_by;
        const char* consequence = "the command is still running without the lock";
        if (decision.signal == SIGTERM) consequence = "sending SIGTERM to the command";
        if (decision.signal == SIGKILL) consequence = "killing the command";
        messages_.say("lock lost: " + why + "; " + consequence, Tone::bad);
    }

    // What a child needs that asks for it, or has just been given it.
    void wait_for_terminal() {
        const bool asks = child_.asks_for_terminal();
        if (!asks && BootClock::now() >= given_ + told_too_late) return;
        if (!asks) child_.wake_others();
        if (asks && is_run_by_gavel_ && may_take_terminal() && stage_ == LossStage::held)
            ask_for_terminal();
        wake_up_ = std::min(wake_up_, BootClock::now() + terminal_interval);
    }

    // The `gavel` around us gives the terminal to who is stopped for want of it. Our child is,
    // and is not woken before the lease was looked at.
    void ask_for_terminal() {
        ::kill(0, SIGTTIN);
        let_in(SIGTTIN);
        judge();
    }

    void wait() {
        constexpr std::chrono::milliseconds between_tries{50};
        messages_.write_pending();
        if (messages_.has_pending())
            wake_up_ = std::min(wake_up_, BootClock::now() + between_tries);
        timer_.set(std::min(wake_up_, time_limit_.due()));
        std::array<pollfd, 3> sources{{{.fd = signals_.fd(), .events = POLLIN, .revents = 0},
                                       {.fd = timer_.fd(), .events = POLLIN, .revents = 0},
                                       {.fd = keeper_.fd(), .events = POLLIN, .revents = 0}}};
        ::poll(sources.data(), sources.size(), -1);
    }

    // ^Z: give the terminal back and stop as well, so that the shell sees its job stopped. When the
    // shell continues us, the lease may have lapsed meanwhile.
    void stop_with_child() {
        stop_until_woken();
        judge();
        if (stage_ != LossStage::lost || on_lost_ == OnLost::none) child_.resume();
    }

    void stop_until_woken() {
        const ResumeMonitor sentry(child_.pid(), warden_);
        stops_with_us_ = false;
        const bool by_key = child_.stopped_by() == SIGTSTP;
        const bool came_to_child_alone = child_.has_terminal();
        child_.take_terminal_back();
        // The script or the pipeline around us stops as well. With us it waits, and has gone when
        // we are continued.
        if (came_to_child_alone) ::kill(0, SIGTSTP);
        if (by_key) {
            // Unlike STOP it does nothing where no shell could wake us, as in `ssh -t`.
            if (!came_to_child_alone) ::kill(::getpid(), SIGTSTP);
            let_in(SIGTSTP);
        } else {
            ::kill(::getpid(), SIGSTOP);
        }
    }

    Child& child_;
    Warden& warden_;
    SignalQueue& signals_;
    const SessionKeeper& keeper_;
    const OnLost on_lost_;
    const bool within_another_;
    const bool is_run_by_gavel_;
    const bool shares_terminal_;
    MessageQueue& messages_;
    BootTimer timer_{};
    Jeopardy jeopardy_;
    TimeLimit time_limit_;
    int termination_ = 0;  // This is the last SIGTERM or SIGHUP that was forwarded.
    std::optional<BootClock::time_point> ended_at_{};  // Of the child; its group may go on.
    std::optional<BootClock::time_point> killed_at_{};
    bool told_of_others_ = false;
    bool told_of_survivors_ = false;
    std::optional<int> cut_short_{};  // The exit code, if a signal came for the rest of the group.
    LossStage stage_ = LossStage::held;
    bool stops_with_us_ = false;         // ^Z came to us, for the child has no terminal.
    BootClock::time_point given_{};      // When the child was given the terminal that it asked for.
    BootClock::time_point next_look_{};  // Of the loss.
    BootClock::time_point wake_up_{};    // Of whatever is due first.
};

}  // namespace

CommandEnd supervise(Child& child, Warden& warden, SignalQueue& signals,
                     const SessionKeeper& keeper, const Tenure& tenure, MessageQueue& messages) {
    const CommandEnd end = Supervisor(child, warden, signals, keeper, tenure, messages).run();
    child.take_terminal_back();
    return end;
}

int wait_for(Child& child, SignalQueue& signals, int& signalled) {
    return *wait_until(child, signals, signalled, BootClock::time_point::max());
}

std::optional<int> wait_until(Child& child, SignalQueue& signals, int& signalled,
                              BootClock::time_point deadline) {
    BootClock::time_point resumed_at{};
    for (;;) {
        while (const auto signal = signals.take()) {
            if (*signal == SIGCHLD || *signal == SIGPIPE || *signal == SIGTTOU) continue;
            if (*signal == SIGCONT) {
                child.resume();
                resumed_at = BootClock::now();
            } else {
                if (signalled != SIGTERM && signalled != SIGHUP) signalled = *signal;
                child.signal(*signal);
            }
        }
        if (const auto code = child.poll()) return code;
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - BootClock::now());
        if (left.count() <= 0) return std::nullopt;
        if (may_take_terminal() && child.asks_for_terminal()) {
            // In the background our whole job asks in its turn: of a shell, or of a `gavel` around.
            if (!child.give_terminal()) ::kill(0, SIGTTIN);
            if (!child.asks_for_terminal()) continue;
        } else if (child.take_stopped() && (child.wants_terminal() || child.has_terminal())) {
            // The shell sees its job stopped and, at `fg`, gives us the terminal and wakes us.
            // The script around us has to stop, too, or its shell never comes back.
            const bool by_key = child.has_terminal() && child.stopped_by() == SIGTSTP;
            child.take_terminal_back();
            ::kill(by_key ? 0 : ::getpid(), by_key ? SIGTSTP : SIGSTOP);
            child.resume();
            resumed_at = BootClock::now();
            continue;
        }
        // A CONT reaches a group one by one. The first may read from the background at once, and
        // the rest of that CONT undoes the TTIN for all but itself.
        const bool may_stop_alone = child.wants_terminal() && !child.has_terminal() &&
                                    child.stopped_by() == 0 &&
                                    BootClock::now() < resumed_at + told_too_late;
        const bool looks_again = may_stop_alone || child.asks_for_terminal();
        pollfd source{.fd = signals.fd(), .events = POLLIN, .revents = 0};
        const auto pause = std::min(left, looks_again ? terminal_interval : longest_child_poll);
        const int ready = ::poll(&source, 1, static_cast<int>(pause.count()));
        if (ready == 0 && may_stop_alone) child.wake_others();
    }
}

}  // namespace gavel::cli
