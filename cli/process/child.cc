#include "cli/process/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/descriptor.h"
#include "base/invariant.h"
#include "cli/exit_code.h"
#include "cli/process/job_monitors.h"
#include "cli/process/signals.h"

namespace gavel::cli {

namespace {

// A descriptor of the terminal that we are started from, whatever was redirected; -1: of none.
int our_terminal() {
    // The first call comes before any fork().
    static const int by_name = ::open("/dev/tty", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    for (const int number : {STDIN_FILENO, STDERR_FILENO, STDOUT_FILENO}) {
        if (::tcgetpgrp(number) >= 0) return number;
    }
    return by_name;
}

bool we_own_the_terminal() { return ::tcgetpgrp(our_terminal()) == ::getpgrp(); }

std::vector<std::string> environment_with(const Variables& added) {
    std::vector<std::string> environment;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        const std::string_view text(*entry);
        if (!added.contains(std::string(text.substr(0, text.find('='))))) {
            environment.emplace_back(text);
        }
    }
    for (const auto& [name, value] : added) {
        if (value) environment.push_back(name + "=" + *value);
    }
    return environment;
}

std::vector<char*> pointers(std::vector<std::string>& strings) {
    std::vector<char*> result;
    for (auto& text : strings) result.push_back(text.data());
    result.push_back(nullptr);
    return result;
}

// A file in memory that holds `text`, to be read from its beginning; -1 with errno if there is
// none. Unlike a pipe it needs nobody who writes while the child runs, whatever its size, and a
// child that does not read it breaks nothing.
Descriptor file_with(const std::string& text) {
    Descriptor file(::memfd_create("gavel-input", MFD_CLOEXEC));
    if (file.get() < 0 || !write_all(file.get(), text)) return Descriptor();
    ::lseek(file.get(), 0, SEEK_SET);
    return file;
}

// The new process, from fork to exec. Others of our threads may hold any lock, so nothing here
// allocates: only calls that are safe in a signal handler.
[[noreturn]] void become(const ChildOptions& options, bool give_terminal, char* const* command,
                         char* const* environment, pid_t parent, int input, int report) {
    ::setpgid(0, 0);
    if (give_terminal) ::tcsetpgrp(our_terminal(), ::getpgrp());
    if (options.signal_when_parent_dies != 0) {
        ::prctl(PR_SET_PDEATHSIG, options.signal_when_parent_dies);
        if (::getppid() != parent) ::_exit(exit_error);
    }
    if (!options.output_file.empty()) {
        const int log = ::open(options.output_file.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
        ::dup2(log, STDOUT_FILENO);
        ::dup2(log, STDERR_FILENO);
        const int nothing = ::open("/dev/null", O_RDONLY);
        ::dup2(nothing, STDIN_FILENO);
    }
    // If we have no standard input, the file got its number, and is to outlive exec.
    if (input == STDIN_FILENO) ::fcntl(input, F_SETFD, 0);
    if (input > STDIN_FILENO) ::dup2(input, STDIN_FILENO);
    if (options.input_descriptor >= 0) ::dup2(options.input_descriptor, STDIN_FILENO);
    if (options.output_descriptor >= 0) ::dup2(options.output_descriptor, STDOUT_FILENO);
    char nothing_comes = 0;
    ::recv(report, &nothing_comes, 1, 0);  // Until the witness is in place.
    ::pthread_sigmask(SIG_SETMASK, &options.signal_mask, nullptr);
    if (options.working_directory.empty() || ::chdir(options.working_directory.c_str()) == 0)
        ::execvpe(command[0], command, environment);
    const int error = errno;
    // A failed write leaves the parent with no report and a child that exits with 127.
    [[maybe_unused]] const auto written = ::write(report, &error, sizeof error);
    ::_exit(exit_command_not_found);
}

CommandFailure cannot_run(const ChildOptions& options, int error) {
    return exit_with(
        error == ENOENT || error == ENOTDIR ? exit_command_not_found : exit_cannot_execute,
        "cannot run " + options.command.front() + ": " + std::strerror(error));
}

}  // namespace

Result<Child, CommandFailure> Child::start(const ChildOptions& options) {
    std::vector<std::string> command = options.command;
    std::vector<std::string> environment = environment_with(options.environment);
    const auto command_pointers = pointers(command);
    const auto environment_pointers = pointers(environment);
    const bool owned = we_own_the_terminal();
    const bool wants_terminal = options.take_terminal && ::isatty(STDIN_FILENO) == 1;
    const bool give_terminal = wants_terminal && owned;

    const Descriptor input = options.input ? file_with(*options.input) : Descriptor();
    if (options.input && input.get() < 0) return cannot_run(options, errno);
    std::array<int, 2> report{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, report.data()) != 0)
        return cannot_run(options, errno);
    const Descriptor reports(report[0]);
    // Where SIGCHLD is ignored, as whoever started us may have it, no child can be waited for.
    ::signal(SIGCHLD, SIG_DFL);
    const pid_t parent = ::getpid();
    Warden* warden = options.warden;
    const pid_t pid = warden != nullptr ? warden->fork_command() : ::fork();
    if (pid == 0) {
        ::close(report[0]);
        become(options, give_terminal, command_pointers.data(), environment_pointers.data(),
               warden != nullptr ? warden->pid() : parent, input.get(), report[1]);
    }
    const int fork_error = errno;
    ::close(report[1]);
    if (pid < 0) return cannot_run(options, fork_error);
    // Both sides do this, so that it is done whichever comes first.
    ::setpgid(pid, pid);
    if (give_terminal) ::tcsetpgrp(our_terminal(), pid);

    Child child(pid, wants_terminal, give_terminal);
    child.warden_ = warden;
    if (our_terminal() >= 0 && options.output_file.empty())
        child.witness_ = start_interrupt_detector(pid);
    ::shutdown(report[0], SHUT_WR);
    int error = 0;
    const auto received = ::read(report[0], &error, sizeof error);
    if (received == sizeof error) {
        child.wait();
        child.take_terminal_back();
        return cannot_run(options, error);
    }
    return child;
}

std::optional<int> Child::note(int status) {
    if (WIFSTOPPED(status)) {
        stopped_ = true;
        stop_signal_ = WSTOPSIG(status);
    }
    if (!WIFSTOPPED(status) && stop_interrupt_detector(std::exchange(witness_, -1)) &&
        has_terminal_)
        note_interrupt_of_child();
    if (WIFEXITED(status)) exit_code_ = WEXITSTATUS(status);
    if (WIFSIGNALED(status)) exit_code_ = exit_by_signal(WTERMSIG(status));
    return exit_code_;
}

std::optional<int> Child::take_status() {
    if (warden_ != nullptr) return warden_->take_status();
    int status = 0;
    if (::waitpid(pid_, &status, WNOHANG | WUNTRACED) != pid_) return std::nullopt;
    return status;
}

std::optional<int> Child::poll() {
    // The warden is asked even after the exit, because that notices if it was killed.
    while (!exit_code_ || warden_ != nullptr) {
        const auto status = take_status();
        if (!status) break;
        note(*status);
    }
    return exit_code_;
}

int Child::wait() {
    while (warden_ != nullptr && !poll()) ::poll(nullptr, 0, 1);
    int status = 0;
    while (!exit_code_) {
        if (::waitpid(pid_, &status, 0) == pid_) {
            note(status);
        } else {
            invariant(errno == EINTR, "a child can be waited for until it has ended");
        }
    }
    return *exit_code_;
}

void Child::signal(int signal) const {
    ::kill(-pid_, signal);
    if (signal == SIGTERM || signal == SIGHUP) ::kill(-pid_, SIGCONT);
}

bool Child::take_stopped() { return std::exchange(stopped_, false); }

bool Child::wants_terminal() const { return wants_terminal_ && ::isatty(STDIN_FILENO) == 1; }

void Child::resume() {
    if (warden_ != nullptr) poll();  // A stop that is reported but not taken is outdated now.
    if (wants_terminal_ && we_own_the_terminal()) {
        ::tcsetpgrp(our_terminal(), pid_);
        has_terminal_ = true;
    }
    stopped_ = false;
    stop_signal_ = 0;
    ::kill(-pid_, SIGCONT);
}

bool Child::asks_for_terminal() const { return stop_signal_ == SIGTTIN || stop_signal_ == SIGTTOU; }

bool Child::give_terminal() {
    if (!asks_for_terminal()) return false;
    // What asks for a password takes note of each signal, and stops itself by them one by one.
    const bool has_it_by_now = has_terminal_ && ::tcgetpgrp(our_terminal()) == pid_;
    if (!has_it_by_now && !we_own_the_terminal()) return false;
    wants_terminal_ = true;
    resume();
    return true;
}

void Child::wake_others() const {
    if (has_a_stopped_process(pid_)) ::kill(-pid_, SIGCONT);
}

void Child::take_terminal_back() {
    // The shell may have it by now.
    if (has_terminal_ && ::tcgetpgrp(our_terminal()) == pid_) {
        ::tcsetpgrp(our_terminal(), ::getpgrp());
    }
    has_terminal_ = false;
}

bool Child::give_up_terminal() {
    // A `gavel lock` within this one has handed it on to its own command.
    const bool had_it = is_or_descends_from(::tcgetpgrp(our_terminal()), pid_);
    if (had_it) ::tcsetpgrp(our_terminal(), ::getpgrp());
    if (!had_it && !has_terminal_) return false;
    has_terminal_ = wants_terminal_ = false;
    return true;
}

void replace_process(std::vector<std::string> command, const Variables& environment) {
    std::vector<std::string> entries = environment_with(environment);
    ::execvpe(command.front().c_str(), pointers(command).data(), pointers(entries).data());
    const int error = errno;
    throw cannot_run({.command = command}, error);
}

}  // namespace gavel::cli
