#pragma once

#include <signal.h>
#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/command_failure.h"
#include "cli/process/warden.h"

namespace gavel::cli {

// Changes to an environment. A variable without a value is removed.
using Variables = std::map<std::string, std::optional<std::string>>;

struct ChildOptions {
    std::vector<std::string> command{};
    Variables environment{};
    sigset_t signal_mask{};           // What the child starts with.
    int signal_when_parent_dies = 0;  // 0: none. For the child itself, not its group.
    bool take_terminal =
        false;  // Make it the foreground group if we are that and stdin is a terminal.
    std::optional<std::string> input{};  // What its standard input has; none: ours.
    std::string output_file{};        // Standard output and error go there; empty: where ours go.
    Warden* warden = nullptr;         // If set, it becomes the parent, and must outlive the child.
    std::string working_directory{};  // Empty: ours.
    // If these are not negative, they become its standard input and output.
    int input_descriptor = -1;
    int output_descriptor = -1;
};

// A command that runs without a shell as the leader of a process group of its own. Owned by one
// thread, which blocks SIGCHLD and SIGTTOU.
class Child {
public:
    // The exit code of a failure is 127 when there is no such command, else 126.
    static Result<Child, CommandFailure> start(const ChildOptions& options);

    pid_t pid() const { return pid_; }

    // Looks without waiting. The exit code (128+n after a signal) once it has ended.
    std::optional<int> poll();
    // Waits until it has ended.
    int wait();

    // To the whole group. A stopped group is woken when the signal is one that ends it.
    void signal(int signal) const;

    // Whether it was stopped (by ^Z) since the last poll.
    bool take_stopped();
    // The signal that stopped it; 0 once it was let go on.
    int stopped_by() const { return stop_signal_; }
    // Lets it go on, in the foreground if it wants that and we are there now.
    void resume();
    // Whether it is stopped because it asked for the terminal from the background.
    bool asks_for_terminal() const;
    // If it does, and has it by now or the terminal is ours to give: lets it go on with it. Else
    // false.
    bool give_terminal();
    // Lets those of its group go on that are stopped though it is not.
    void wake_others() const;
    // Gives the terminal back to ourselves, if the child had it.
    void take_terminal_back();
    // The same for good: it has to ask for it again. False: there was nothing to take.
    bool give_up_terminal();
    bool has_terminal() const { return has_terminal_; }
    // Whether it is to have the terminal whenever we are in its foreground.
    bool wants_terminal() const;

private:
    Child(pid_t pid, bool wants_terminal, bool has_terminal)
        : pid_(pid), wants_terminal_(wants_terminal), has_terminal_(has_terminal) {}
    std::optional<int> note(int status);
    std::optional<int> take_status();

    pid_t pid_;
    bool wants_terminal_;
    bool has_terminal_;
    bool stopped_ = false;
    int stop_signal_ = 0;
    pid_t witness_ = -1;
    Warden* warden_ = nullptr;
    std::optional<int> exit_code_{};
};

// Executes the command in place of this process. A failure is thrown, with the codes of start().
[[noreturn]] void replace_process(std::vector<std::string> command, const Variables& environment);

}  // namespace gavel::cli
