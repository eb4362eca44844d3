#include "doctor/alarms.h"

namespace gavel::doctor {
namespace {

bool is_of_full_volume(const std::string& alarm) {
    return alarm.starts_with("the volume of the data directory is full");
}

bool is_of_removed_file(const std::string& alarm) {
    return alarm.starts_with("a file of the data directory was removed");
}

}  // namespace

bool is_alarm_of_silence(const std::string& alarm, std::uint64_t of_member) {
    return alarm.starts_with("member " + std::to_string(of_member) + " (") &&
           alarm.find(" heard from") != std::string::npos;
}

bool is_alarm_of_own_disk(const std::string& alarm) {
    return is_of_full_volume(alarm) || is_of_removed_file(alarm) ||
           alarm.starts_with("the disk has not finished a write") ||
           alarm.starts_with("a fetched snapshot waits");
}

bool is_alarm_of_disk(const std::string& alarm, std::uint64_t of_member) {
    return alarm.starts_with("member " + std::to_string(of_member) + " cannot write");
}

bool is_alarm_of_installing(const std::string& alarm) { return alarm == "installing a snapshot"; }

bool is_alarm_of_catching_up(const std::string& alarm) {
    return alarm.starts_with("fetching a snapshot") || is_alarm_of_installing(alarm);
}

bool is_alarm_of_damaged_log(const std::string& alarm) {
    return alarm.starts_with("the log's entry of slot");
}

bool is_alarm_of_damaged_state(const std::string& alarm) {
    return alarm.starts_with("the state's file");
}

bool is_alarm_of_plain(const std::string& alarm) {
    return alarm.starts_with("--tls is prefer") || alarm.starts_with("--peer-tls is prefer");
}

std::string advice_on_alarm(const std::string& alarm) {
    // A member that cannot write does not execute a delete either.
    if (is_of_full_volume(alarm))
        return "Remove other files or enlarge the volume. Then delete keys (gavel rm -r FOLDER).";
    if (alarm.starts_with("the volume of the data directory lacks"))
        return "Remove other files or enlarge the volume; df and df -i show what is lacking.";
    if (alarm.starts_with("the volume of the data directory"))
        return "Delete keys (gavel rm -r FOLDER), remove other files or enlarge the volume.";
    if (is_of_removed_file(alarm)) {
        return "Do not stop it yet: it may have the last copy. If no other member is whole, run "
               "gavel backup --stale at its endpoint. Then replace it.";
    }
    if (is_alarm_of_damaged_state(alarm)) {
        return "Do not stop it while this alarm stands. Its volume needs room for the state once "
               "more. Look at its disk.";
    }
    if (is_alarm_of_damaged_log(alarm)) {
        return "A log is damaged; look at its disk. Another member may have the entry. If nobody "
               "leads while all run and hear each other, see gaveld recover in docs/recovery.md.";
    }
    return "Look for this alarm in docs/operating.md, and at the log.";
}

}  // namespace gavel::doctor
