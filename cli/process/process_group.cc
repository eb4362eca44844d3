#include "cli/process/process_group.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace gavel::cli {

namespace {

// Returns the fields of proc_pid_stat(5) after the name, which may contain any character.
std::istringstream status_of(pid_t process) {
    std::ifstream file("/proc/" + std::to_string(process) + "/stat");
    std::string text;
    std::getline(file, text, '\0');
    return std::istringstream(text.substr(text.rfind(')') + 1));
}

// Describes a process in relation to a group. A zombie has not been reaped yet; a gone one has.
enum class ProcessState { gone, other_group, zombie, stopped, running };

ProcessState process_state_of(pid_t process, pid_t group) {
    auto fields = status_of(process);
    char state = 'X';
    pid_t parent = 0;
    pid_t found = 0;
    if (!(fields >> state >> parent >> found) || state == 'X' || found < 0)
        return ProcessState::gone;
    if (found != group) return ProcessState::other_group;
    std::string skipped;
    for (int i = 0; i < 14; ++i) fields >> skipped;
    int threads = 0;
    fields >> threads;
    // If only the main thread has exited, the process shows as a zombie while its other threads
    // run.
    if (state == 'Z' && threads <= 1) return ProcessState::zombie;
    return state == 'T' ? ProcessState::stopped : ProcessState::running;
}

bool is_alive_state(ProcessState process_state) {
    return process_state == ProcessState::stopped || process_state == ProcessState::running;
}

// Returns nothing if the processes cannot be listed.
std::optional<std::vector<pid_t>> all_processes() {
    std::vector<pid_t> processes;
    std::error_code error;
    for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end;
         at.increment(error)) {
        const std::string name = at->path().filename();
        pid_t process = 0;
        std::from_chars(name.data(), name.data() + name.size(), process);
        if (process > 0) processes.push_back(process);
    }
    if (error) return std::nullopt;
    return processes;
}

}  // namespace

bool is_or_descends_from(pid_t process, pid_t ancestor) {
    char state = 0;
    while (process > 1 && process != ancestor && status_of(process) >> state >> process) {
    }
    return process == ancestor;
}

bool has_a_stopped_process(pid_t group) {
    const auto processes = all_processes();
    return processes && std::any_of(processes->begin(), processes->end(), [group](pid_t process) {
               return process_state_of(process, group) == ProcessState::stopped;
           });
}

bool ProcessGroupMonitor::may_be_alive() {
    if (::kill(-group_, 0) != 0) return errno == EPERM;
    // kill() also counts zombies, and the init process of many containers never reaps them.
    for (int search = 0; search < 2; ++search) {
        if (alive_ > 0 && is_alive_state(process_state_of(alive_, group_))) return true;
        if (has_only_zombies()) return false;
    }
    return true;
}

// A process that forks and exits during the scan leaves a child that is not on the list. The scan
// is therefore conclusive only if all exited processes had exited before it began.
bool ProcessGroupMonitor::has_only_zombies() {
    alive_ = 0;
    std::set<pid_t> settled;
    bool is_conclusive = true;
    bool has_zombie = false;
    for (const pid_t process : all_processes().value_or(std::vector<pid_t>{})) {
        const ProcessState process_state = process_state_of(process, group_);
        if (is_alive_state(process_state)) {
            alive_ = process;
            settled_.clear();
            return false;
        }
        is_conclusive = is_conclusive &&
                        (process_state == ProcessState::other_group || settled_.contains(process));
        has_zombie = has_zombie || process_state == ProcessState::zombie;
        settled.insert(process);
    }
    settled_ = std::move(settled);
    return is_conclusive && has_zombie;
}

}  // namespace gavel::cli
