#include "cli/process/signals.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/invariant.h"
#include "cli/exit_code.h"
#include "cli/process/job_monitors.h"

namespace gavel::cli {

namespace {

// What INT was, for the whole process. Touched by the thread that takes the signals.
enum class Interrupt { none, sent, typed, typed_at_child };
Interrupt last_interrupt = Interrupt::none;

constexpr std::array ending_signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
thread_local int queues = 0;
thread_local bool took_an_ending_signal = false;

}  // namespace

SignalQueue::SignalQueue(std::initializer_list<int> signals, Ignored ignored) {
    ++queues;
    sigemptyset(&signals_);
    for (const int signal : signals) {
        // A signal that is blocked waits though it is ignored.
        if (ignored == Ignored::is_left_alone && stays_ignored(signal)) continue;
        sigaddset(&signals_, signal);
    }
    invariant(pthread_sigmask(SIG_BLOCK, &signals_, &before_) == 0, "signals can be blocked");
    fd_ = ::signalfd(-1, &signals_, SFD_CLOEXEC | SFD_NONBLOCK);
    invariant(fd_ >= 0, "there is a descriptor for signals");
}

SignalQueue::~SignalQueue() {
    // What still waits has been dealt with or concerns a child that is no more, except for what an
    // outer queue waits for as well: that is left to it.
    sigset_t ours = signals_;
    for (int signal = 1; signal < NSIG; ++signal) {
        if (sigismember(&before_, signal) == 1) sigdelset(&ours, signal);
    }
    ::signalfd(fd_, &ours, 0);
    while (take()) {
    }
    ::close(fd_);
    --queues;
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

std::optional<int> SignalQueue::take() {
    signalfd_siginfo info{};
    if (::read(fd_, &info, sizeof info) != sizeof info) return std::nullopt;
    if (info.ssi_signo == SIGINT)
        last_interrupt = info.ssi_code == SI_KERNEL ? Interrupt::typed : Interrupt::sent;
    const auto signal = static_cast<int>(info.ssi_signo);
    if (std::ranges::count(ending_signals, signal) > 0 && !stays_ignored(signal))
        took_an_ending_signal = true;
    return signal;
}

std::thread start_thread_without_signals(std::function<void()> work) {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const auto restore = [](sigset_t* mask) { pthread_sigmask(SIG_SETMASK, mask, nullptr); };
    const std::unique_ptr<sigset_t, decltype(restore)> blocked(&before, restore);
    return std::thread(std::move(work));
}

bool are_signals_held_back() { return queues > 0; }

bool is_told_to_end() {
    if (took_an_ending_signal) return true;
    sigset_t waiting;
    if (queues == 0 || ::sigpending(&waiting) != 0) return false;
    return std::ranges::any_of(ending_signals, [&waiting](int signal) {
        return sigismember(&waiting, signal) == 1 && !stays_ignored(signal);
    });
}

void forget_ending_signals() { took_an_ending_signal = false; }

bool is_ignored(int signal) {
    struct sigaction action {};
    return ::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

// A shell ignores INT and QUIT unasked for what a script starts with `&`, and scripts end such a
// gavel with `kill -INT`. So only HUP and TERM show by being ignored that somebody wants it so.
bool stays_ignored(int signal) {
    return (signal == SIGHUP || signal == SIGTERM) && is_ignored(signal);
}

void let_in(int signal) {
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, signal);
    ::pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
    ::pthread_sigmask(SIG_BLOCK, &one, nullptr);
}

void note_interrupt_of_child() {
    if (last_interrupt == Interrupt::none) last_interrupt = Interrupt::typed_at_child;
}

void die_if_interrupted(int exit_code) {
    if (exit_code != exit_by_signal(SIGINT)) return;
    if (last_interrupt == Interrupt::typed) ::raise(SIGINT);
    if (last_interrupt == Interrupt::typed_at_child) forward_interrupt();
}

}  // namespace gavel::cli
