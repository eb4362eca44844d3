#include "cli/process/warden.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <functional>
#include <new>
#include <utility>

namespace gavel::cli {
namespace {

template <class Number>
Number leading_number(std::string_view text) {
    Number number{};
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

constexpr int no_wait_status = -1;
// No event reports that a process has left the Unix session, so the warden polls.
constexpr std::chrono::milliseconds leftover_interval{25};
// SIGKILL does not end a process of another user, or one that hangs in the kernel.
constexpr std::chrono::seconds killing_patience{1};
constexpr std::array relayed_signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2};

void* signal_value_of(const std::string& session) {
    return std::bit_cast<void*>(std::hash<std::string>{}(session));
}

// A stopped process handles a signal only when it continues.
void signal_and_wake(pid_t target, int signal) {
    ::kill(target, signal);
    if (signal == SIGTERM || signal == SIGHUP) ::kill(target, SIGCONT);
}

// sudo runs its command below a monitor in a new session. This user can kill only the monitor, but
// the monitor kills the command when sudo dies.
bool is_privileged_monitor(const ProcessStatus& process) {
    if (process.pid != process.session || process.owner == ::geteuid()) return false;
    for (ProcessScan scan; const auto child = scan.next();) {
        if (child->parent == process.pid && ::kill(child->pid, 0) != 0 && errno == EPERM)
            return true;
    }
    return false;
}

}  // namespace

std::optional<ProcessStatus> status_of(pid_t process) {
    constexpr std::string_view folder = "/proc/";
    constexpr std::string_view name = "/stat";
    std::array<char, 32> path{};
    char* digits = std::ranges::copy(folder, path.data()).out;
    std::ranges::copy(name, std::to_chars(digits, digits + 16, process).ptr);
    const Descriptor file(::open(path.data(), O_RDONLY | O_CLOEXEC));
    std::array<char, 1024> bytes{};
    struct stat inode{};
    if (::fstat(file.get(), &inode) != 0 || ::read(file.get(), bytes.data(), bytes.size() - 1) <= 0)
        return std::nullopt;

    // The numbers are those of proc_pid_stat(5). Field 2 is the name, and may contain anything.
    std::string_view rest(bytes.data());
    std::array<std::string_view, 23> fields{};
    const auto name_begin = rest.find('(') + 1;
    const auto name_end = rest.rfind(')');
    if (name_end == std::string_view::npos) return std::nullopt;
    fields[2] = rest.substr(name_begin, name_end - name_begin);
    rest.remove_prefix(name_end);
    for (std::size_t i = 3; i < fields.size(); ++i) {
        rest.remove_prefix(rest.find(' ') + 1);
        fields.at(i) = rest.substr(0, rest.find(' '));
    }
    const auto group = leading_number<pid_t>(fields[5]);
    if (fields[3] == "X" || group < 0) return std::nullopt;
    return ProcessStatus{.pid = process,
                         .parent = leading_number<pid_t>(fields[4]),
                         .group = group,
                         .session = leading_number<pid_t>(fields[6]),
                         .started = leading_number<std::uint64_t>(fields[22]),
                         .owner = inode.st_uid,
                         .is_stopped = fields[3] == "T",
                         // A process whose main thread has exited has this state, too.
                         .is_zombie = fields[3] == "Z" && leading_number<int>(fields[20]) <= 1,
                         .is_warden = fields[2] == warden_name};
}

bool is_proc_usable() {
    std::array<char, 16> self{};
    return ::readlink("/proc/self", self.data(), self.size() - 1) > 0 &&
           leading_number<pid_t>(self.data()) == ::getpid();
}

ProcessScan::ProcessScan()
    : folder_(is_proc_usable() ? ::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1) {}

std::optional<ProcessStatus> ProcessScan::next() {
    for (;;) {
        if (at_ == size_) {
            const auto size = ::getdents64(folder_.get(), entries_.data(), entries_.size());
            if (size <= 0) return std::nullopt;
            size_ = static_cast<std::size_t>(size);
            at_ = 0;
        }
        const auto* entry = reinterpret_cast<const dirent64*>(&entries_.at(at_));
        at_ += entry->d_reclen;
        const auto process = leading_number<pid_t>(static_cast<const char*>(entry->d_name));
        if (process <= 0) continue;
        if (const auto status = status_of(process)) return status;
    }
}

ProcessTree::Place ProcessTree::place_of(const ProcessStatus& process) const {
    Place place = Place::inside;
    for (std::optional at = process; at && at->started >= since && at->parent > 0;) {
        if (at->parent == root) return place;
        if (const auto parent = status_of(at->parent)) {
            if (parent->is_warden) place = Place::nested;
            at = parent;
        } else {
            // If the parent has just exited, the process has a new one.
            const pid_t former = at->parent;
            at = status_of(at->pid);
            if (at && at->parent == former) break;
        }
    }
    return Place::outside;
}

bool is_or_descends_from(pid_t process, pid_t ancestor) {
    const auto status = status_of(process);
    return process == ancestor || (status && ProcessTree{.root = ancestor}.contains(*status));
}

bool has_a_stopped_process(pid_t group) {
    for (ProcessScan scan; const auto process = scan.next();) {
        if (process->group == group && process->is_stopped) return true;
    }
    return false;
}

// This lives in memory that gavel and the warden share.
struct Warden::Shared {
    // `detached` means that all remaining processes have left the Unix session.
    enum class Remains : std::uint8_t { work, detached, nothing };

    std::atomic<BootClock::time_point> kill_at;
    std::atomic<pid_t> group{0};  // It is 0 once the group is empty, because its ID may be reused.
    std::atomic<int> status{no_wait_status};
    std::atomic<Remains> remains{Remains::work};
    std::atomic<bool> is_stopping{false};
    std::atomic<bool> awaits_detached{false};
    std::atomic<bool> has_killed{false};
    std::atomic<bool> is_released{false};
    static_assert(decltype(kill_at)::is_always_lock_free, "a lock would not span two processes");
};

// The code of the warden's process. It runs after fork() in a program with threads, so it allocates
// nothing.
class Warden::Loop {
public:
    Loop(Warden& warden, pid_t command)
        : warden_(warden), shared_(*warden.shared_), command_(command) {}

    [[noreturn]] void run() {
        ::prctl(PR_SET_PDEATHSIG, SIGCHLD);
        ::closefrom(0);  // Otherwise, the reader of an inherited pipe would wait for this process.
        for (;;) {
            report();
            const bool is_orphan = ::getppid() != warden_.gavel_;
            const bool is_guarding = warden_.options_.stop_signal != 0 && !shared_.is_released &&
                                     warden_.has_processes();
            if (is_guarding) enforce(is_orphan);
            if (is_orphan && (!is_guarding || BootClock::now() > kill_at_ + killing_patience))
                ::_exit(0);
            const auto slack = warden_.options_.slack;
            if (!std::exchange(has_missed_child_, false))
                take_signal(has_exited_ ? std::min(slack, leftover_interval) : slack);
        }
    }

private:
    using Remains = Shared::Remains;

    void report() {
        std::optional<int> news;
        int status = 0;
        pid_t child = 0;
        while ((child = ::waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0) {
            if (child != command_ || has_exited_) continue;
            news = WIFCONTINUED(status) ? no_wait_status : status;
            has_exited_ = WIFEXITED(status) || WIFSIGNALED(status);
        }
        // A release must be known before the exit that follows it.
        while (take_signal({})) {
        }
        const Remains before = shared_.remains;
        if (has_exited_) {
            if (news && child == 0) orphan_groups();
            if (child < 0 || (::kill(-command_, 0) != 0 && errno == ESRCH)) shared_.group = 0;
            if (before == Remains::work && !has_work()) shared_.remains = Remains::detached;
            if (child < 0) shared_.remains = Remains::nothing;
        }
        if (news) shared_.status = *news;
        if ((news || shared_.remains != before) && ::getppid() == warden_.gavel_)
            ::kill(warden_.gavel_, SIGCHLD);
    }

    // No shell resumes what the command has left behind. If their parent is in another session, the
    // kernel does not stop these processes for using the terminal. Those that are stopped already
    // get what the kernel sends to a newly orphaned group.
    void orphan_groups() const {
        const pid_t gavels_group = ::getpgid(warden_.gavel_);
        ::setpgid(0, gavels_group);  // The leader of a group cannot create a session.
        ::setsid();
        for (ProcessScan scan; const auto process = scan.next();) {
            if (process->is_stopped && process->group > 1 && process->group != gavels_group &&
                is_work(*process))
                signal_and_wake(-process->group, SIGHUP);
        }
    }

    // A process that forks and exits during a scan is still seen, because its topmost ancestor is a
    // child of the warden, and remains a zombie until the scan is over.
    bool is_work(const ProcessStatus& process) const {
        return process.session == warden_.unix_session_ &&
               (!process.is_zombie || process.parent == warden_.pid()) &&
               warden_.tree_.contains(process);
    }

    bool has_work() {
        if (shared_.group != 0) return true;
        if (const auto known = status_of(worker_); known && is_work(*known)) return true;
        for (ProcessScan scan; const auto process = scan.next();) {
            worker_ = process->pid;
            if (is_work(*process)) return true;
        }
        return false;
    }

    void enforce(bool is_orphan) {
        const Options& options = warden_.options_;
        const auto now = BootClock::now();
        if (is_orphan && kill_at_ == never) {
            kill_at_ = now + options.grace;
            // A second SIGTERM would interrupt the command's cleanup.
            if (!shared_.is_stopping) warden_.stop(options.stop_signal);
        }
        if (shared_.has_killed || now >= std::min(kill_at_, shared_.kill_at.load() + options.slack))
            warden_.stop(SIGKILL);
    }

    bool take_signal(std::chrono::nanoseconds patience) {
        sigset_t all;
        sigfillset(&all);
        siginfo_t info{};
        const timespec limit{.tv_sec = 0, .tv_nsec = patience.count()};
        const int signal = ::sigtimedwait(&all, &info, &limit);
        if (signal == SIGRTMIN && info.si_ptr == signal_value_of(warden_.options_.session))
            shared_.is_released = true;
        // With `kill $PPID`, the command means gavel. Other senders have signalled gavel, too.
        if (std::ranges::count(relayed_signals, signal) > 0 && info.si_pid > 0 &&
            ::getppid() == warden_.gavel_) {
            const auto sender = status_of(info.si_pid);
            if (sender && warden_.tree_.contains(*sender)) ::kill(warden_.gavel_, signal);
        }
        // A child may have changed since it was waited for, so the next wait must not sleep.
        if (signal == SIGCHLD && patience.count() == 0) has_missed_child_ = true;
        return signal > 0;
    }

    static constexpr auto never = BootClock::time_point::max() - 2 * killing_patience;
    Warden& warden_;
    Shared& shared_;
    const pid_t command_;
    bool has_exited_ = false;
    bool has_missed_child_ = false;
    pid_t worker_ = 0;                       // This process was working at the last scan.
    BootClock::time_point kill_at_ = never;  // This is set when gavel has died.
};

Warden::Warden(Options options)
    : options_(std::move(options)), gavel_(::getpid()), unix_session_(::getsid(0)) {
    // If the warden is killed, gavel adopts its children.
    ::prctl(PR_GET_CHILD_SUBREAPER, &was_subreaper_);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

Warden::~Warden() {
    ::prctl(PR_SET_CHILD_SUBREAPER, was_subreaper_);
    if (pid() > 0 && !was_killed_) {
        ::kill(pid(), SIGKILL);
        ::waitpid(pid(), nullptr, 0);
    }
    if (shared_ != nullptr) ::munmap(shared_, sizeof(Shared));
}

pid_t Warden::fork_command() {
    void* page =
        ::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) return -1;
    shared_ = new (page) Shared{.kill_at = options_.kill_at};
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return -1;
    const Descriptor reading(ends[0]);
    Descriptor writing(ends[1]);

    const pid_t warden = ::fork();
    if (warden < 0) return -1;
    const auto status = status_of(warden == 0 ? ::getpid() : warden);
    tree_ = {.root = warden == 0 ? ::getpid() : warden, .since = status ? status->started : 0};
    if (warden == 0) {
        sigset_t all;
        sigfillset(&all);
        ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
        // Shells and timeout(1) signal gavel's whole group. The warden stays in the session,
        // because job control ignores a group whose parent is in another one.
        ::setpgid(0, 0);
        ::prctl(PR_SET_CHILD_SUBREAPER, 1);
        ::prctl(PR_SET_NAME, warden_name.data());
        const pid_t command = ::fork();
        if (command == 0) return 0;
        if (command < 0) ::_exit(0);
        ::setpgid(command, command);
        shared_->group = command;
        [[maybe_unused]] const auto written = ::write(writing.get(), &command, sizeof command);
        Loop(*this, command).run();
    }
    writing = Descriptor();
    pid_t command = -1;
    if (::read(reading.get(), &command, sizeof command) != sizeof command) errno = EAGAIN;
    return command;
}

std::optional<int> Warden::take_status() {
    if (int own = 0; !was_killed_ && ::waitpid(pid(), &own, WNOHANG | WUNTRACED) == pid()) {
        // A stopped warden would never report the command's exit.
        if (WIFSTOPPED(own)) ::kill(pid(), SIGCONT);
        if (!WIFSTOPPED(own)) take_over();
    }
    const int status = shared_->status.exchange(no_wait_status);
    return status == no_wait_status ? std::nullopt : std::optional(status);
}

void Warden::take_over() {
    was_killed_ = true;
    tree_.root = gavel_;
    signal_command_group(SIGKILL);
    const auto deadline = BootClock::now() + killing_patience;
    while (signal_others(SIGKILL, Reach::tree) && BootClock::now() < deadline)
        ::poll(nullptr, 0, leftover_interval.count());
    shared_->group = 0;
    shared_->remains = Shared::Remains::nothing;
    shared_->status = W_EXITCODE(0, SIGKILL);
}

bool Warden::has_processes() const {
    const Shared::Remains remains = shared_->remains;
    return remains == Shared::Remains::work ||
           (remains == Shared::Remains::detached && shared_->awaits_detached);
}

void Warden::signal_command_group(int signal) const {
    if (const pid_t group = shared_->group; group != 0) signal_and_wake(-group, signal);
}

bool Warden::signal_others(int signal, Reach reach) const {
    bool has_found = false;
    const pid_t group = shared_->group;
    for (ProcessScan scan; const auto process = scan.next();) {
        if (process->is_zombie || (group != 0 && process->group == group)) continue;
        const Reach side = process->session == unix_session_ ? Reach::session : Reach::detached;
        if (reach != Reach::tree && reach != side) continue;
        const ProcessTree::Place place = tree_.place_of(*process);
        if (place == ProcessTree::Place::outside) continue;
        // A nested `gavel lock` forwards the signal, and its command must receive it only once.
        const bool is_forwarded = signal != SIGKILL && signal != SIGSTOP && signal != SIGCONT;
        if (place == ProcessTree::Place::nested && is_forwarded) continue;
        if (!is_privileged_monitor(*process)) signal_and_wake(process->pid, signal);
        has_found = true;
    }
    return has_found;
}

void Warden::signal_other_groups(int signal) const { signal_others(signal, Reach::session); }

void Warden::signal_session(int signal) const {
    signal_command_group(signal);
    signal_other_groups(signal);
}

void Warden::terminate_detached() {
    shared_->awaits_detached = true;
    signal_others(SIGTERM, Reach::detached);
}

void Warden::stop(int signal) {
    shared_->awaits_detached = true;
    shared_->is_stopping = true;
    if (signal == SIGKILL) shared_->has_killed = true;
    signal_command_group(signal);
    signal_others(signal, Reach::tree);
}

void Warden::set_deadline(BootClock::time_point kill_at) { shared_->kill_at = kill_at; }

bool Warden::has_killed() const { return shared_->has_killed; }

bool Warden::is_released() const { return shared_ != nullptr && shared_->is_released; }

void Warden::report_release(const std::string& session) {
    if (!is_proc_usable()) return;
    for (auto above = status_of(::getppid()); above; above = status_of(above->parent)) {
        if (above->is_warden)
            ::sigqueue(above->pid, SIGRTMIN, {.sival_ptr = signal_value_of(session)});
    }
}

}  // namespace gavel::cli
