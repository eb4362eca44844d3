#include "daemon/node/fatal_exit.h"

#include <cstdlib>

#include "daemon/logging/log.h"
#include "daemon/undecodable.h"
#include "persistence/failure.h"

namespace gavel::daemon {
namespace {

// Callers first start the timer of end_soon(), because the log may have no reader.
[[noreturn]] void flush_log_and_exit(int code) {
    log::stop();
    std::_Exit(code);
}

}  // namespace

void exit_diverged(persistence::LogStore& store, paxos::Slot slot) {
    log::write(log::state_diverged, {{"slot", slot.number}});
    store.condemn(slot);  // This follows the log line, because the disk may stall.
    persistence::end_soon();
    flush_log_and_exit(persistence::storage_exit_code);
}

void exit_stale_directory(persistence::LogStore& store, const proto::Farewell& farewell) {
    log::write(log::data_directory_stale, {{"member", store.identity().member},
                                           {"told_by", farewell.hello.member},
                                           {"reason", farewell.reason}});
    store.quarantine();
    persistence::end_soon();
    flush_log_and_exit(persistence::storage_exit_code);
}

void exit_undecodable(std::set<paxos::Slot> slots, const std::set<paxos::Slot>& in_log,
                      const std::set<paxos::Slot>& skipped) {
    persistence::end_soon(undecodable_exit_code);
    // Later accepted values are chosen next. If they were not named now, each would take one more
    // restart of every member.
    for (auto at = in_log.upper_bound(*slots.rbegin()); at != in_log.end(); ++at) {
        if (!skipped.contains(*at)) slots.insert(*at);
    }
    log::write(log::command_undecodable,
               {{"detail", explain_undecodable(slots, skipped) +
                               " to the options of every member (docs/recovery.md)"},
                {"slots", to_string(slots)}});
    flush_log_and_exit(undecodable_exit_code);
}

void exit_install_failed(const std::string& reason) {
    persistence::end_soon();
    log::write(log::snapshot_install_failed, {{"reason", reason}});
    flush_log_and_exit(persistence::storage_exit_code);
}

}  // namespace gavel::daemon
