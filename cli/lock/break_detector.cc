#include "cli/lock/break_detector.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/json.h"
#include "cli/output/render.h"

namespace gavel::cli {

namespace {

Call read_until(std::string target, std::chrono::milliseconds per_member,
                std::chrono::steady_clock::time_point deadline) {
    using std::chrono::milliseconds;
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    return {.target = std::move(target),
            .attempt_limit = std::clamp(left, milliseconds{1}, per_member),
            .patience = left};
}

}  // namespace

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
            const auto events = page->contains("events") ? page->at("events") : nlohmann::json();
            is_broken_ = std::any_of(events.begin(), events.end(), is_break_event);
            if (is_broken_) return Status::broken;
            if (events.empty()) return Status::intact;
        }
        if (!has_advanced) break;
    }
    return Status::unknown;
}

}  // namespace gavel::cli
