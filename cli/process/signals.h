#pragma once

#include <signal.h>

#include <functional>
#include <initializer_list>
#include <optional>
#include <thread>

namespace gavel::cli {

// Turns signals into something that can be polled for. While it lives the given signals are blocked
// in this thread and in those it starts; each arrives here instead.
class SignalQueue {
public:
    // What becomes of a HUP or TERM that whoever started us has ignored, as nohup does. It does not
    // end us; a command that we pass it on to may have a use for it all the same.
    enum class Ignored { is_left_alone, is_passed_on };

    explicit SignalQueue(std::initializer_list<int> signals,
                         Ignored ignored = Ignored::is_left_alone);
    ~SignalQueue();
    SignalQueue(const SignalQueue&) = delete;
    SignalQueue& operator=(const SignalQueue&) = delete;

    // Readable when a signal waits.
    int fd() const { return fd_; }
    // The next signal that waits; nothing when there is none.
    std::optional<int> take();
    // The mask from before, which a child is to start with.
    const sigset_t& mask_before() const { return before_; }

private:
    sigset_t signals_{};
    sigset_t before_{};
    int fd_ = -1;
};

// Starts a thread that blocks all signals, so that they reach the thread that polls for them.
std::thread start_thread_without_signals(std::function<void()> work);

// Whether this thread has a SignalQueue.
bool are_signals_held_back();
// INT, TERM, HUP or QUIT waits in a queue of this thread, or was taken from one.
bool is_told_to_end();
// A signal that has ended one command does not end the next one of this thread.
void forget_ending_signals();

bool is_ignored(int signal);
// Whoever started us has ignored it, and it does not end us.
bool stays_ignored(int signal);
// Ours are blocked, to be polled for: lets one that waits do what it does to anybody.
void let_in(int signal);

// ^C came to a child that had the terminal, and so came to nobody of our own group.
void note_interrupt_of_child();
// If ^C is why the process ends with that code, it dies by INT. Only then does a shell stop its
// script.
void die_if_interrupted(int exit_code);

}  // namespace gavel::cli
