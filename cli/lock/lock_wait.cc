#include "cli/lock/lock_wait.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/output/holders.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;
using EndKind = LockWaitEnd::Kind;

// The longest wait that the API takes. It is never used up while we live, since the request is
// repeated before; if we die, the session ends first.
constexpr milliseconds longest_wait = std::chrono::minutes{10};
constexpr milliseconds answer_time{3000};
constexpr milliseconds account_time{1000};  // For what is good to know, and no more.
// A waiter that was killed leaves the queue after this time. A live one reconnects sooner. If its
// member fails, the cluster keeps its place for as long as its session lives.
constexpr milliseconds leave_after{2000};
constexpr milliseconds first_wait_pause{50};
constexpr milliseconds longest_wait_pause{1000};

std::string held_sentence(const LockWait& wait, const Failure& failure) {
    const JsonDocument problem(failure.body);
    std::string sentence = "waiting for " + wait.lock;
    for (const JsonView holder : problem.root()["holders"].elements())
        sentence += ", held by " + session_label(holder);
    const std::uint64_t count = problem.root()["holder_count"].number();
    if (count > 1) sentence += " and " + std::to_string(count - 1) + " more";
    return sentence;
}

LockWaitEnd read_grant(const LockWait& wait, const HttpResponse& answer) {
    const auto grant = parse_json(answer.body);
    if (grant.is_object() && grant.contains("token") && grant["token"].is_number_unsigned()) {
        const std::string label = text_of(grant, "label");
        if (wait.run.is_run() && label.empty()) return {.failure = runs_unsupported()};
        return {.kind = EndKind::granted,
                .token = grant["token"].get<std::uint64_t>(),
                .label = label,
                .attempt = number_in(grant, "attempt")};
    }
    return {.kind = EndKind::failed,
            .failure = {.status = answer.status,
                        .code = "bad-answer",
                        .detail = "the response contains no fencing token",
                        .request_id = std::string(answer.header("x-request-id"))}};
}

// A wait looks the same at a member that is silent. So a waiter asks for a sign of life before it
// waits again, once it knows how long an answer takes.
class Scout {
public:
    Scout(Client& client, const LockWait& wait) : client_(client), wait_(wait) {}

    // A new connection takes a round trip more.
    void note_answer(Clock::duration took) {
        constexpr milliseconds least{500};
        patience_ = std::max(3 * std::chrono::ceil<milliseconds>(took), least);
    }

    // For a whole round, and for the request after it.
    bool has_time_in(milliseconds time) const { return patience_ && round() + *patience_ <= time; }

    // Behind a request that was cut at half time its member is asked first: it may well be healthy.
    void turn_to_a_living_member(bool from_the_last) {
        if (!patience_) return;
        if (from_the_last) client_.use_previous_endpoint();
        // A round without an answer ends where it began. The members may have become slow.
        for (const int times : {1, 2, 4, 8}) {
            if (wait_.deadline && Clock::now() + times * round() >= *wait_.deadline) return;
            if (finds_one(times * *patience_)) return;
        }
    }

private:
    bool finds_one(milliseconds patience) {
        const Call ask{.target = "/v1/sessions/" + percent_encode(wait_.session),
                       .attempt_limit = patience};
        for (std::size_t left = client_.round_length(); left > 0; --left) {
            const auto answer = client_.attempt(ask);
            if (answer || !answer.error().retryable) return true;
        }
        return false;
    }

    milliseconds round() const {
        return patience_.value_or(milliseconds{0}) *
               static_cast<std::int64_t>(client_.round_length());
    }

    Client& client_;
    const LockWait& wait_;
    std::optional<milliseconds> patience_{};
};

Call acquire_call(const LockWait& wait, milliseconds how_long, const Scout& scout) {
    nlohmann::json body{{"session", wait.session}};
    if (wait.shared) body["mode"] = "shared";
    if (wait.limit) body["limit"] = *wait.limit;
    write_run_options(body, wait.run);
    // A member that falls silent must leave time to hear of the grant from another one.
    const milliseconds share = std::max(how_long / 2, answer_time);
    const bool leaves_time = wait.deadline && scout.has_time_in(how_long - share);
    return {.method = "PUT",
            .target = "/v1/locks/" + percent_encode(wait.lock) +
                      "?wait=" + format_duration(how_long) +
                      (how_long.count() > 0 ? "&leave_after=" + format_duration(leave_after) : ""),
            .body = body.dump(),
            .attempt_limit = std::min(wait.poll, leaves_time ? share : how_long + answer_time),
            .is_long_poll = how_long.count() > 0};
}

// The cluster sees no cycle here, because each `gavel lock` has a session of its own.
std::optional<Failure> find_deadlock(Client& client, const LockWait& wait, const Failure& refusal) {
    const auto problem = parse_json(refusal.body);
    const auto holders = array_in(problem, "holders");
    const auto holds_lock = [&](const std::string& session) {
        const auto is_it = [&](const auto& holder) {
            return text_of(holder, "session") == session;
        };
        if (std::any_of(holders.begin(), holders.end(), is_it)) return true;
        // The refusal names only the first holders of a shared lock.
        if (number_in(problem, "holder_count") <= holders.size()) return false;
        const auto shown = call_json(client, {.target = "/v1/sessions/" + percent_encode(session),
                                              .attempt_limit = account_time,
                                              .patience = account_time});
        return shown && std::ranges::count(texts_in(*shown, "held"), wait.lock) > 0;
    };
    const auto found = std::ranges::find_if(wait.enclosing_sessions, holds_lock);
    if (found == wait.enclosing_sessions.end()) return std::nullopt;
    return Failure{.status = refusal.status,
                   .code = "deadlock",
                   .detail = wait.lock + " is held by an enclosing gavel lock (session " + *found +
                             "), and locks are not reentrant"};
}

// What an attempt without a grant means; nothing: try again.
std::optional<LockWaitEnd> judge(const LockWait& wait, const Failure& failure) {
    if (failure.code == "interrupted") return LockWaitEnd{.kind = EndKind::interrupted};
    if (failure.code == "session-not-found") return LockWaitEnd{.kind = EndKind::session_ended};
    if (failure.code == "already-run") return LockWaitEnd{.kind = EndKind::skipped};
    if (wait.run.is_run() && is_refusal_of_runs(failure))
        return LockWaitEnd{.failure = runs_unsupported()};
    // It was granted, and lost again before anybody could say so.
    if (failure.code == "stale-token") return LockWaitEnd{.kind = EndKind::lost};
    if (failure.code == "lock-held") {
        if (wait.no_wait) return LockWaitEnd{.kind = EndKind::busy, .failure = failure};
        return std::nullopt;
    }
    if (failure.retryable && !wait.no_wait) return std::nullopt;
    return LockWaitEnd{.kind = EndKind::failed, .failure = failure};
}

// The last request of the wait got no response from the cluster, so it is asked once more whether
// the lock is held.
LockWaitEnd conclude_at_deadline(Client& client, const LockWait& wait, const Scout& scout) {
    Call call = acquire_call(wait, milliseconds{0}, scout);
    call.patience = account_time;
    call.attempt_limit = account_time / 2;
    const auto answer = client.call(call);
    if (answer) return read_grant(wait, *answer);
    const Failure& failure = answer.error();
    if (failure.code == "lock-held") return {.kind = EndKind::timed_out, .failure = failure};
    if (failure.is_outage()) return {.kind = EndKind::outage, .failure = failure};
    return judge(wait, failure).value_or(LockWaitEnd{.failure = failure});
}

}  // namespace

LockWaitEnd wait_for_lock(Client& client, const LockWait& wait,
                          const std::function<void(const std::string&)>& on_held) {
    milliseconds how_long{0};  // The first attempt does not queue: it tells who holds the lock.
    milliseconds pause = first_wait_pause;
    bool told = false;
    bool to_deadline = false;
    Scout scout(client, wait);
    for (;;) {
        const Call call = acquire_call(wait, how_long, scout);
        const auto sent = Clock::now();
        const auto answer = wait.no_wait ? client.call(call) : client.attempt(call);
        if (answer) return read_grant(wait, *answer);
        const Failure& failure = answer.error();
        const bool held = failure.code == "lock-held";
        if (held && !told) {
            if (auto deadlock = find_deadlock(client, wait, failure))
                return {.kind = EndKind::failed, .failure = *std::move(deadlock)};
        }
        if (const auto end = judge(wait, failure)) return *end;

        if (failure.code == "timed-out")
            scout.turn_to_a_living_member(call.attempt_limit < std::min(how_long, wait.poll));
        if (held && how_long.count() == 0) scout.note_answer(Clock::now() - sent);
        if (held && !told) on_held(held_sentence(wait, failure));
        told = told || held;
        // The wait is over where the lock is kept, perhaps a moment before it is over by our clock.
        // The session that ends with its last wait is gone with it: there is nothing to ask again.
        if (held && to_deadline) return {.kind = EndKind::timed_out, .failure = failure};
        how_long = longest_wait;
        if (wait.deadline) {
            const auto left = std::chrono::ceil<milliseconds>(*wait.deadline - Clock::now());
            if (left.count() <= 0 && held) return {.kind = EndKind::timed_out, .failure = failure};
            if (left.count() <= 0) return conclude_at_deadline(client, wait, scout);
            to_deadline = left <= how_long;
            how_long = std::min(how_long, left);
        }
        if (held || failure.code == "timed-out") {
            pause = first_wait_pause;
        } else {
            if (!client.pause(std::min(pause, how_long))) return {.kind = EndKind::interrupted};
            pause = std::min(pause * 2, longest_wait_pause);
        }
    }
}

std::string account_of_holders(Client& client, const std::string& lock, const Failure& refusal) {
    const auto told = parse_json(refusal.body);
    const std::string account = holders_account(told);
    if (account.empty()) return {};

    const auto shown = call_json(client, {.target = "/v1/locks/" + percent_encode(lock),
                                          .attempt_limit = account_time,
                                          .patience = account_time});
    // Whoever has it by now is not the one that stood in the way.
    const auto first = [](const nlohmann::json& holders) {
        return text_of(holders.at("holders").at(0), "session");
    };
    const bool same = shown && !holders_account(*shown).empty() && first(*shown) == first(told);
    return same ? holders_account(*shown) : account;
}

}  // namespace gavel::cli
