#include "cli/break_lookout.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "cli/api_call.h"
#include "cli/json.h"
#include "cli/render.h"

namespace gavel::cli {

namespace {

// A silent member leaves time to ask another one.
Call read_until(std::string target, std::chrono::steady_clock::time_point deadline) {
    using std::chrono::milliseconds;
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    return {.target = std::move(target),
            .attempt_limit = std::clamp(left, milliseconds{1}, milliseconds{1000}),
            .patience = left};
}

std::uint64_t revision_in(const nlohmann::json& document, const char* member) {
    const auto found = document.find(member);
    return found != document.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

template <class Predicate>
bool lists_one(const nlohmann::json& document, const char* member, Predicate is_such) {
    const auto list = document.find(member);
    return list != document.end() && std::any_of(list->begin(), list->end(), is_such);
}

}  // namespace

BreakLookout::BreakLookout(std::string lock, std::string session, std::uint64_t token)
    : lock_(std::move(lock)), session_(std::move(session)), since_(token) {}

bool BreakLookout::sees_a_break(Client& client, std::chrono::milliseconds patience) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    if (!broken_ && !is_held(client, deadline)) read_events(client, deadline);
    return broken_;
}

// The events would tell, too, but those of thousands who share the lock are many.
bool BreakLookout::is_held(Client& client, Deadline deadline) {
    const auto session =
        call_json(client, read_until("/v1/sessions/" + percent_encode(session_), deadline));
    const auto is_ours = [this](const nlohmann::json& name) { return name == lock_; };
    if (!session || !lists_one(*session, "held", is_ours)) return false;
    since_ = std::max(since_, revision_in(*session, "revision"));
    return true;
}

void BreakLookout::read_events(Client& client, Deadline deadline) {
    const auto is_the_break = [this](const nlohmann::json& event) {
        return text_of(event, "change") == "broken" && text_of(event, "lock") == lock_ &&
               text_of(event, "session") == session_;
    };
    const std::string target = "/v1/watch?wait=0s&locks=" + percent_encode(lock_) + "&since=";
    while (!broken_ && std::chrono::steady_clock::now() < deadline) {
        const auto page = call_json(client, read_until(target + std::to_string(since_), deadline));
        // Where the history has dropped the oldest events, the others may still tell.
        const auto next = page ? revision_in(*page, "since")
                               : revision_in(parse_json(page.error().body), "oldest_revision");
        if (next <= since_) return;
        since_ = next;
        if (!page) continue;
        if (!lists_one(*page, "events", [](const nlohmann::json&) { return true; })) return;
        broken_ = lists_one(*page, "events", is_the_break);
    }
}

}  // namespace gavel::cli
