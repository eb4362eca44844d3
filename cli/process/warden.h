#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/descriptor.h"
#include "cli/common/boot_clock.h"

namespace gavel::cli {

// The warden inspects other processes through /proc, with the following. None of it allocates, so
// it may run after fork() in a program with threads.

// The process name of a Warden. `pkill gavel` must not match it.
inline constexpr std::string_view warden_name = "lock-warden";

struct ProcessStatus {
    pid_t pid{};
    pid_t parent{};
    pid_t group{};
    pid_t session{};
    std::uint64_t started{};  // This is in clock ticks since boot.
    uid_t owner{};  // This is the effective user, or root if the process hides its memory.
    bool is_stopped{};
    bool is_zombie{};
    bool is_warden{};
};

// Returns nothing if the process is gone or hidden.
std::optional<ProcessStatus> status_of(pid_t process);

// Returns whether /proc exists and describes the PID namespace of this process.
bool is_proc_usable();

// Visits all processes in the order of their IDs, or none if /proc is unusable.
class ProcessScan {
public:
    ProcessScan();
    std::optional<ProcessStatus> next();

private:
    Descriptor folder_;
    alignas(std::uint64_t) std::array<char, 4096> entries_{};
    std::size_t size_ = 0;
    std::size_t at_ = 0;
};

// The descendants of `root` that were started at `since` or later.
struct ProcessTree {
    pid_t root{};
    std::uint64_t since{};

    // `nested` means that there is a warden between the root and the process.
    enum class Place : std::uint8_t { outside, inside, nested };
    Place place_of(const ProcessStatus& process) const;
    bool contains(const ProcessStatus& process) const {
        return place_of(process) != Place::outside;
    }
};

bool is_or_descends_from(pid_t process, pid_t ancestor);
bool has_a_stopped_process(pid_t group);

// The warden is a small process between `gavel lock` and its command. As a subreaper, it adopts the
// command's orphans, so all processes of the command remain its descendants. It stops them in time
// if gavel is killed or frozen. `gavel lock` owns this object and uses it on the main thread, which
// receives SIGCHLD whenever a result below changes.
class Warden {
public:
    struct Options {
        std::string session{};
        // This is the first signal for the command if gavel dies. With 0, the warden sends none.
        int stop_signal = 0;
        std::chrono::milliseconds grace{};  // This separates SIGTERM from SIGKILL.
        std::chrono::milliseconds slack{};  // The warden acts this long after a deadline.
        BootClock::time_point kill_at{};
    };

    explicit Warden(Options options);
    ~Warden();
    Warden(const Warden&) = delete;
    Warden& operator=(const Warden&) = delete;

    // Works like fork(), but the new process is the warden's child, and leads a process group.
    pid_t fork_command();
    // This is valid in the new process, too.
    pid_t pid() const { return tree_.root; }
    // Returns the command's wait status once, after it has stopped or exited.
    std::optional<int> take_status();

    // Processes that have left the Unix session count only after stop() or terminate_detached().
    bool has_processes() const;
    // Signals the processes in the Unix session, except those in the command's own process group.
    void signal_other_groups(int signal) const;
    // Signals all processes in the Unix session.
    void signal_session(int signal) const;
    // Sends SIGTERM to the processes that have left the Unix session.
    void terminate_detached();
    // Sends SIGTERM or SIGKILL to all processes. The warden repeats SIGKILL until none is left.
    void stop(int signal);

    // Sets when gavel itself would send SIGKILL.
    void set_deadline(BootClock::time_point kill_at);
    bool has_killed() const;
    // Returns whether the warden was killed. take_status() has then killed the command.
    bool was_killed() const { return was_killed_; }
    // Returns whether the command has released the lock itself, and so no longer needs it.
    bool is_released() const;

    // Reports to the warden above this process, if any, that the lock of `session` was released.
    static void report_release(const std::string& session);

private:
    struct Shared;
    class Loop;
    enum class Reach : std::uint8_t { session, detached, tree };

    void signal_command_group(int signal) const;
    // Returns whether it found a process.
    bool signal_others(int signal, Reach reach) const;
    void take_over();

    const Options options_;
    const pid_t gavel_;
    const pid_t unix_session_;
    int was_subreaper_ = 0;
    Shared* shared_ = nullptr;
    ProcessTree tree_{};
    bool was_killed_ = false;
};

}  // namespace gavel::cli
