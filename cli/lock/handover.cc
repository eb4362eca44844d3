#include "cli/lock/handover.h"

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "cli/arguments/command.h"
#include "cli/client/api_call.h"
#include "cli/client/list_reader.h"
#include "cli/common/json.h"
#include "cli/output/holders.h"

namespace gavel::cli {
namespace {

constexpr std::chrono::seconds handover_silence_limit{10};

[[noreturn]] void fail_to_wait(const Failure& failure) {
    throw CommandFailure(
        "the holders were asked to stop, but may still hold their locks; cannot wait for them: " +
            describe(failure),
        exit_in_doubt);
}

// Reads `target` until `is_held` is false for it, or its session is gone.
void await_release(const Context& context, const std::string& target,
                   const std::function<bool(const nlohmann::json&)>& is_held) {
    using std::chrono::milliseconds;
    auto responded_at = std::chrono::steady_clock::now();
    for (milliseconds pause{50};; pause = std::min(pause * 5 / 4, milliseconds{1000})) {
        const auto state = call_json(context.client(), {.target = target});
        if (state ? !is_held(*state) : state.error().code == "session-not-found") return;
        const auto now = std::chrono::steady_clock::now();
        if (state || state.error().code == "no-leader") {
            responded_at = now;
        } else if (!state.error().is_outage() || now - responded_at >= handover_silence_limit) {
            fail_to_wait(state.error());
        }
        context.client().pause(pause);
    }
}

void report_waiting(const Context& context, const std::string& whom) {
    context.say("asked " + whom + " to stop; waiting for the release, or for the TTL to expire");
}

Call read_until(std::string target, std::chrono::milliseconds per_member,
                std::chrono::steady_clock::time_point deadline) {
    using std::chrono::milliseconds;
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    return {.target = std::move(target),
            .attempt_limit = std::clamp(left, milliseconds{1}, per_member),
            .patience = left};
}

}  // namespace

void add_ending_options(Command& command, EndingOptions& options) {
    command.add_flag("--immediately", options.immediately,
                     "Do not wait for the holder to stop; its work may overlap the next holder's");
    add_note_options(command, options.note);
    command.get_option("--reason")->description("Reason to record and to show to the holder");
    command.get_option("--author")
        ->description("Author to record (default: $GAVEL_AUTHOR, or USER@HOST)");
}

std::string force_query(const Context& context, const EndingOptions& options) {
    std::string query =
        std::string("force=true&ask_first=") + (options.immediately ? "false" : "true");
    if (!options.note.reason.empty()) query += "&reason=" + percent_encode(options.note.reason);
    const std::string author = author_of(context, options.note);
    return author.empty() ? query : query + "&author=" + percent_encode(author);
}

void await_lock_handover(const Context& context, const std::string& lock,
                         const std::string& session, std::optional<std::uint64_t> token,
                         std::uint64_t asked_at) {
    const auto was_asked = [&](const nlohmann::json& holder) {
        const std::uint64_t granted_at = number_in(holder, "token");
        return (session.empty() || text_of(holder, "session") == session) &&
               (token ? granted_at == *token : granted_at < asked_at);
    };
    report_waiting(context, "the holder of " + lock);
    await_release(context, "/v1/locks/" + percent_encode(lock), [&](const nlohmann::json& state) {
        const auto holders = state.find("holders");
        return holders != state.end() && std::any_of(holders->begin(), holders->end(), was_asked);
    });
}

void await_session_handover(const Context& context, const std::string& session) {
    report_waiting(context, "session " + session);
    const auto holds_locks = [](const nlohmann::json& state) {
        // The locks of a Consul session are its keys.
        return number_in(state, "held_count") > 0 ||
               (state.contains("consul_id") && number_in(state, "keys") > 0);
    };
    await_release(context, "/v1/sessions/" + percent_encode(session), holds_locks);
}

void await_revoked_sessions(const Context& context, std::uint64_t asked_at) {
    std::vector<std::string> asked;
    const auto listed =
        read_list(context.client(), {"/v1/sessions?", "sessions"}, [&](JsonView session) {
            if (session["asked_to_let_go"]["revision"].number() == asked_at)
                asked.push_back(session["id"].text());
        });
    if (!listed) fail_to_wait(listed.error());
    for (const std::string& session : asked) await_session_handover(context, session);
}

BreakDetector::BreakDetector(std::string lock, std::string session, std::uint64_t token)
    : lock_(std::move(lock)), session_(std::move(session)), token_(token), since_(token) {}

BreakDetector::Status BreakDetector::check(Client& client, TimeLimits limits) {
    if (is_broken_) return Status::broken;
    const auto deadline = std::chrono::steady_clock::now() + limits.total;
    // The events alone would suffice, but a lock that thousands of sessions share has too many.
    const std::string target = "/v1/locks/" + percent_encode(lock_) +
                               "?token=" + std::to_string(token_) +
                               "&session=" + percent_encode(session_);
    const auto hold = call_json(client, read_until(target, limits.per_member, deadline));
    if (hold) {
        since_ = std::max(since_, number_in(*hold, "revision"));
        return Status::intact;
    }
    return hold.error().code == "stale-token" ? read_events(client, limits.per_member, deadline)
                                              : Status::unknown;
}

BreakDetector::Status BreakDetector::read_events(Client& client,
                                                 std::chrono::milliseconds per_member,
                                                 Deadline deadline) {
    const auto is_break_event = [this](const nlohmann::json& event) {
        return text_of(event, "change") == "broken" && text_of(event, "lock") == lock_ &&
               text_of(event, "session") == session_;
    };
    const std::string target = "/v1/watch?wait=0s&locks=" + percent_encode(lock_) + "&since=";
    while (std::chrono::steady_clock::now() < deadline) {
        const auto page =
            call_json(client, read_until(target + std::to_string(since_), per_member, deadline));
        // The session no longer holds the lock, and is not allowed to read why.
        is_broken_ = !page && page.error().code == "forbidden";
        if (is_broken_) return Status::broken;
        // If the history has dropped the oldest events, the remaining ones may still show the
        // break.
        const auto next = page ? number_in(*page, "since")
                               : number_in(parse_json(page.error().body), "oldest_revision");
        const bool has_advanced = next > since_;
        since_ = std::max(since_, next);
        if (page) {
            const auto events = array_in(*page, "events");
            const auto found = std::find_if(events.begin(), events.end(), is_break_event);
            is_broken_ = found != events.end();
            if (is_broken_) {
                account_ = ending_account(*found, "broke the lock", text_of(*found, "comment"));
                return Status::broken;
            }
        }
        if (!has_advanced || (page && array_in(*page, "events").empty())) break;
    }
    return Status::gone;
}

}  // namespace gavel::cli
