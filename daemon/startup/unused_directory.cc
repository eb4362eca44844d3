#include "daemon/startup/unused_directory.h"

#include <algorithm>
#include <variant>

#include "daemon/startup/bootstrap.h"
#include "persistence/folder.h"
#include "persistence/survivor.h"
#include "proto/codec.h"

namespace gavel::daemon {
namespace {

bool is_internal_command(const paxos::Value& value) {
    if (value.is_noop()) return true;
    const auto entry = proto::decode_entry(value.command.view());
    return entry && (std::holds_alternative<statemachine::LeaderStart>(entry->command) ||
                     std::holds_alternative<statemachine::PinMembers>(entry->command) ||
                     std::holds_alternative<statemachine::RaiseLevel>(entry->command));
}

bool is_unused(const persistence::Survivor& survivor) {
    if (!survivor.identity().contacts.empty()) return false;
    bool has_rows = false;
    const auto state = survivor.load_state([&](const statemachine::Row& row) {
        has_rows = has_rows || row.key.table != statemachine::Table::requests;
    });
    if (!state || has_rows) return false;
    const auto log = survivor.read_log(*state);
    if (!log || log->ends_before_state || !log->durable.faulty.empty()) return false;
    if (log->marks.retired || log->marks.diverged || log->marks.set_back) return false;
    const paxos::Durable& durable = log->durable;
    if (!is_lone_founder(survivor.identity())) {
        return !state->globals && !durable.promised && !durable.attempted && durable.log.empty();
    }
    // A single member has voted, but only by itself.
    const bool has_added_members = state->globals && state->globals->next_member > 2;
    return log->others.empty() && !has_added_members &&
           std::ranges::all_of(durable.log, [](const auto& slot) {
               return is_internal_command(slot.second.proposal.value);
           });
}

}  // namespace

bool has_met_all_initial_members(const std::filesystem::path& folder) {
    const auto survivor = persistence::Survivor::open(folder);
    if (!survivor) return true;
    const auto log = survivor->read_log(std::nullopt);
    const auto is_mutual = [](const auto& other) { return other.second.mutual; };
    return !log || std::ranges::count_if(log->others, is_mutual) + 1 >=
                       std::ssize(founders_of(survivor->identity()));
}

Result<bool, persistence::StorageError> discard_if_unused(const std::filesystem::path& folder) {
    // The open directory is locked, so no member can start until the files are deleted.
    const auto survivor = persistence::Survivor::open(folder);
    if (!survivor) return survivor.error();
    // New files would not be on the disk that a link points to.
    std::error_code ignored;
    const bool has_links =
        is_symlink(folder / "log", ignored) || is_symlink(folder / "state", ignored);
    if (has_links || !is_unused(*survivor)) return false;
    if (const auto error = persistence::discard_member(folder)) return *error;
    return true;
}

bool is_dispensable(const std::filesystem::path& folder) {
    const auto survivor = persistence::Survivor::open(folder);
    if (!survivor) return false;
    const auto log = survivor->read_log(std::nullopt);
    // Initial members that have met it would accept no other directory in its place.
    return log && (log->marks.retired || (log->others.empty() && is_unused(*survivor)));
}

}  // namespace gavel::daemon
