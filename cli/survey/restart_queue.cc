#include "cli/survey/restart_queue.h"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"

namespace gavel::cli {
namespace {

constexpr std::string_view restart_session = "restart of ";

std::string name_for(const std::string& member) { return std::string(restart_lock) + '/' + member; }

// Any client may have written the value, so its form is not trusted.
nlohmann::json field_of(const nlohmann::json& object, const char* name) {
    return object.is_object() ? object.value(name, nlohmann::json()) : nlohmann::json();
}

RestartQueue::Entry queue_entry_from(const nlohmann::json& entry) {
    return {text_of(entry, "session"), text_of(entry, "session_name")};
}

std::optional<RestartQueue::Restart> restart_in(const nlohmann::json& lock,
                                                const std::string& session) {
    for (const auto& holder : field_of(lock, "holders")) {
        const auto elapsed = parse_duration(text_of(holder, "held_for"));
        if (text_of(holder, "session") != session || !elapsed) continue;
        const auto metadata = field_of(holder, "metadata");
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
    std::uint64_t number = 0;
    if (!session.empty())
        std::from_chars(session.data() + 1, session.data() + session.size(), number);
    return number;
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
    for (const auto& entry : field_of(*lock, "queue"))
        state.waiters.push_back(queue_entry_from(entry));
    for (const auto& holder : field_of(*lock, "holders")) {
        state.holder = queue_entry_from(holder);
        state.token = number_in(holder, "token");
    }
    if (state.holder && !state.holder->member().empty()) {
        const auto own = get("/v1/locks/" + percent_encode(name_for(state.holder->member())) + '?');
        if (!own && own.error().status != 400) return own.error();
        if (own) state.restart = restart_in(*own, state.holder->session);
    }
    // The notes are read after the lock, because a note is written before the lock is released.
    const auto keys = get("/v1/config?prefix=" + name_for("") + "&keys_only=true&limit=500&");
    if (!keys) return keys.error();
    for (const auto& key : field_of(*keys, "items")) {
        const auto member =
            std::ranges::find(members, text_of(key, "key"),
                              [](const doctor::KnownMember& each) { return name_for(each.name); });
        if (member == members.end()) continue;
        const auto value = get("/v1/config/" + name_for(member->name) + '?');
        if (!value && value.error().code != "bad-answer" && value.error().status != 404)
            return value.error();
        if (!value || !field_of(*value, "why").is_string()) continue;
        state.notes[member->name] = {.why = text_of(*value, "why"),
                                     .cancels_waiters = field_of(*value, "ends_turn") == true,
                                     .revision = number_in(key, "revision")};
    }
    return state;
}

std::string session_name_of_restart(const std::string& member) {
    return std::string(restart_session) + member;
}

// The place in the queue belongs to the session, so the caller need not wait for the response.
Call join_queue_call(const std::string& session) {
    return {.method = "PUT",
            .target = "/v1/locks/" + std::string(restart_lock) + "?wait=10m",
            .body = nlohmann::json{{"session", session}}.dump(),
            .attempt_limit = std::chrono::seconds(1)};
}

Call begin_restart_call(const std::string& member, const std::string& session,
                        const RestartQueue::Restart& restart) {
    const nlohmann::json body{
        {"session", session},
        {"metadata",
         {{"ready_within", format_duration(restart.ready_within)}, {"boot", restart.boot}}}};
    return {.method = "PUT", .target = "/v1/locks/" + name_for(member), .body = body.dump()};
}

Call end_restart_call(const std::string& member, const std::string& session) {
    return release_lock_call(name_for(member), session);
}

Result<bool, Failure> was_restart_harmless(Client& client, const RestartQueue::Entry& restarted) {
    const auto lock =
        call_json(client, {.target = "/v1/locks/" + percent_encode(name_for(restarted.member()))});
    if (!lock) return lock.error();
    const auto release = field_of(*lock, "last_release");
    const bool is_released = text_of(release, "session") == restarted.session &&
                             text_of(release, "reason") == "released";
    return Result<bool, Failure>(boost::system::in_place_value, is_released);
}

Call put_note_call(const std::string& member, const RestartQueue::Note& note) {
    return {.method = "PUT",
            .target = "/v1/config/" + name_for(member),
            .body = nlohmann::json{{"why", note.why}, {"ends_turn", note.cancels_waiters}}.dump(),
            .needs_key = true};
}

Call delete_note_call(const std::string& member) {
    return {.method = "DELETE", .target = "/v1/config/" + name_for(member)};
}

}  // namespace gavel::cli
