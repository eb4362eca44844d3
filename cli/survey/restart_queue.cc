#include "cli/survey/restart_queue.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/hex.h"
#include "base/text_format.h"
#include "cli/client/api_call.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"

namespace gavel::cli {
namespace {

RestartQueue::Entry queue_entry_from(const nlohmann::json& entry) {
    return {text_of(entry, "session"), text_of(entry, "session_name")};
}

std::optional<RestartQueue::Restart> restart_in(const nlohmann::json& lock,
                                                const std::string& session) {
    for (const auto& holder : array_in(lock, "holders")) {
        const auto elapsed = parse_duration(text_of(holder, "held_for"));
        if (text_of(holder, "session") != session || !elapsed) continue;
        const auto metadata = object_in(holder, "metadata");
        const auto limit = parse_duration(text_of(metadata, "ready_within"));
        return RestartQueue::Restart{*elapsed, limit ? *limit : ready_within_default,
                                     number_in(metadata, "boot")};
    }
    return std::nullopt;
}

}  // namespace

std::string RestartQueue::Entry::member() const {
    return session_name.starts_with(restart_session) ? session_name.substr(restart_session.size())
                                                     : "";
}

std::string RestartQueue::Entry::label() const {
    if (!member().empty()) return member();
    return "session " + session + (session_name.empty() ? "" : " (" + session_name + ")");
}

std::uint64_t RestartQueue::Entry::number() const {
    return session.empty() ? 0 : parse_integer(session.substr(1)).value_or(0);
}

bool RestartQueue::has(const std::string& session) const {
    return (holder && holder->session == session) ||
           std::ranges::count(waiters, session, &Entry::session) > 0;
}

std::vector<RestartQueue::Entry> RestartQueue::runs_of(const std::string& member) const {
    std::vector<Entry> runs = waiters;
    if (holder) runs.push_back(*holder);
    std::erase_if(runs, [&](const Entry& entry) { return entry.member() != member; });
    return runs;
}

std::optional<std::string> RestartQueue::overdue() const {
    // A member that became ready at the last moment must still settle, and its run must notice
    // that.
    constexpr auto grace = settling_time + std::chrono::seconds(1);
    if (!holder || !restart || restart->elapsed <= restart->ready_within + grace)
        return std::nullopt;
    return holder->label() + " was not ready within " + format_duration(restart->ready_within) +
           " of its restart";
}

Result<RestartQueue, Failure> read_restart_queue(Client& client, Call how, bool stale,
                                                 const std::vector<doctor::KnownMember>& members) {
    const auto get = [&](const std::string& target) {
        how.target = target + "consistency=" + (stale ? "stale" : "linearizable");
        return call_json(client, how);
    };
    const auto lock = get("/v1/locks/" + std::string(restart_lock) + '?');
    if (!lock) return lock.error();
    RestartQueue state{.revision = number_in(*lock, "revision")};
    for (const auto& entry : array_in(*lock, "queue"))
        state.waiters.push_back(queue_entry_from(entry));
    for (const auto& holder : array_in(*lock, "holders")) {
        state.holder = queue_entry_from(holder);
        state.token = number_in(holder, "token");
    }
    if (state.holder && !state.holder->member().empty()) {
        const auto own =
            get("/v1/locks/" + percent_encode(restart_name_of(state.holder->member())) + '?');
        if (!own && own.error().status != 400) return own.error();
        if (own) state.restart = restart_in(*own, state.holder->session);
    }
    // The notes are read after the lock, because a note is written before the lock is released.
    const auto keys =
        get("/v1/config?prefix=" + restart_name_of("") + "&keys_only=true&limit=500&");
    if (!keys) return keys.error();
    for (const auto& key : array_in(*keys, "items")) {
        const auto member = std::ranges::find(
            members, text_of(key, "key"),
            [](const doctor::KnownMember& each) { return restart_name_of(each.name); });
        if (member == members.end()) continue;
        const auto value = get("/v1/config/" + restart_name_of(member->name) + '?');
        if (!value && value.error().code != "bad-answer" && value.error().status != 404)
            return value.error();
        if (!value || !value->contains("why") || !value->at("why").is_string()) continue;
        state.notes[member->name] = {.why = text_of(*value, "why"),
                                     .cancels_waiters = flag_in(*value, "ends_turn"),
                                     .revision = number_in(key, "revision")};
    }
    return state;
}

}  // namespace gavel::cli
