#include "daemon/recover/restore.h"

#include <chrono>
#include <nlohmann/json.hpp>

#include "api/durations.h"
#include "base/hex.h"
#include "daemon/logging/complaint.h"
#include "daemon/recover/access_report.h"
#include "daemon/recover/recover_report.h"

namespace gavel::daemon {
namespace {

using nlohmann::json;

std::string time_of_state(const statemachine::Machine& state) {
    const auto time = state.globals().time;
    return time == 0 ? "none" : api::format_time(time);
}

std::string members_of(const statemachine::Machine& state) {
    return names_of(state.globals().epochs.front().members);
}

std::string advice(const RestoreReport& report) {
    return create_instructions(report.backup.header.cluster_id, *report.backup.state.access()) +
           "\nIts revisions and fencing tokens will be above " + std::to_string(report.base) +
           ".\n";
}

std::string restored_text(const RestoreReport& report) {
    const auto& made = *report.made;
    return created_text(report.made_in, made, report.base, report.lock_pause) +
           start_instructions(
               report.made_in, made,
               recovered_access(*report.backup.state.access(), report.keeps_access)) +
           "    - Add the other members with gaveld --join, each with an empty data directory.\n   "
           " - Never start the old members again.\n";
}

}  // namespace

std::string text_of(const RestoreReport& report) {
    const auto& [file, backup, base, lock_pause, made, made_in, keeps_access] = report;
    const auto& state = backup.state;
    std::string text =
        one_line(file.string()) + "\n    taken by   member " +
        std::to_string(backup.header.member) + " (" + backup.header.name + ")\n    cluster    " +
        backup.header.cluster_id + ", alpha " + std::to_string(backup.header.alpha) +
        "\n    digest     " + hex(backup.digest) + "\n    state      revision " +
        std::to_string(state.revision()) + ", hash " + hex(backup.hash) + ", last command at " +
        time_of_state(state) + "\n    members    " + one_line(members_of(state)) +
        "\n\nKept\n    - " + keys_kept(state) + "\nLost\n    - every command after revision " +
        std::to_string(state.revision()) + ", acknowledged or not\n    - " +
        sessions_left_behind(state) + "\n";
    if (backup.without_rules) {
        text +=
            "    - all schemas and quotas: the version that wrote this backup did not include "
            "them. Set them again\n";
    }
    text += "\n" + access_report_text(*state.access());
    return text + (made ? restored_text(report) : advice(report));
}

std::string json_of(const RestoreReport& report) {
    const auto& backup = report.backup;
    json whole{{"backup",
                {{"file", report.file.string()},
                 {"member_id", backup.header.member},
                 {"name", backup.header.name},
                 {"cluster_id", backup.header.cluster_id},
                 {"alpha", backup.header.alpha},
                 {"digest", hex(backup.digest)},
                 {"slot", backup.state.slot().number},
                 {"revision", backup.state.revision()},
                 {"hash", hex(backup.hash)},
                 {"time", time_of_state(backup.state)},
                 {"sessions", backup.state.sessions().size()},
                 {"keys", backup.state.key_count()},
                 {"without_rules", backup.without_rules}}},
               {"first_revision", report.base},
               {"lock_pause_ms", report.lock_pause},
               {"longest_ttl_ms", nullptr}};
    add_access_report(*backup.state.access(), whole);
    // Of no session nothing is known, and not that there was none.
    if (const auto ttl = longest_ttl(backup.state); ttl > 0) whole["longest_ttl_ms"] = ttl;
    if (report.made) {
        whole["made"] = {{"directory", report.made_in.string()},
                         {"cluster_id", report.made->cluster_id},
                         {"member_id", report.made->member},
                         {"name", report.made->name},
                         {"peer_address", report.made->peer_address},
                         {"format_level", report.made->format_level}};
    }
    return whole.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace gavel::daemon
