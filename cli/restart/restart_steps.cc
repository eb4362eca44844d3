#include "cli/restart/restart_steps.h"

#include <algorithm>
#include <csignal>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/exit_code.h"
#include "cli/runner.h"
#include "cli/survey/stop_safety.h"

namespace gavel::cli {

bool MemberPoller::poll() {
    const Asked asked = take_survey_of(context_.endpoints, restart_patience).asked.front();
    const bool is_mistaken =
        aborts_if_misaddressed_ && asked.is_misaddressed && last_.status.id == 0;
    if (asked.refuses_caller || is_mistaken) throw asked.failure();
    if (asked.answered()) last_ = asked;
    has_no_listener_ = asked.has_no_listener;
    address_error_ = asked.is_misaddressed ? ": " + asked.cause : "";
    return asked.answered();
}

bool MemberPoller::is_ready_soon() {
    const auto end = std::chrono::steady_clock::now() + restart_patience;
    for (; std::chrono::steady_clock::now() < end; pause()) {
        if (poll() && last_.status.ready) return true;
    }
    return false;
}

void MemberPoller::await_response() {
    for (; !poll(); pause())
        report_wait("no member responds at " + client_.present().url() + address_error_);
}

Result<RestartQueue, Failure> MemberPoller::read_queue(bool with_notes) {
    return read_restart_queue(client_,
                              {.attempt_limit = restart_patience, .patience = restart_patience},
                              false, with_notes ? last_.members : std::vector<KnownMember>());
}

RestartQueue MemberPoller::await_queue() {
    for (;;) {
        auto queue = read_queue();
        if (queue) return *std::move(queue);
        back_off(queue.error());
    }
}

void MemberPoller::pause(std::chrono::milliseconds time) {
    if (!client_.pause(time)) throw exit_with(exit_by_signal(signals_.take().value_or(SIGTERM)));
}

void MemberPoller::back_off(const Failure& failure) {
    pause(std::chrono::milliseconds(0));
    if (failure.status >= 400 && failure.status < 500 && failure.status != 429)
        throw CommandFailure(failure);
    report_wait(failure.status == 0 && !poll() ? "the member does not respond"
                : failure.status == 429 || failure.status == 507
                    ? failure.code
                    : "the member cannot reach a quorum");
    pause();
}

void MemberPoller::report_wait(const std::string& reason) {
    if (std::exchange(wait_reason_, reason) != reason) context_.say("waiting: " + reason);
}

Result<HttpResponse, Failure> MemberPoller::call_despite_signals(Call call) const {
    call.patience = restart_patience;
    return Client(context_.endpoints).call(call);
}

bool cancels_run(const RestartQueue::Note& note, bool is_same_member) {
    return note.cancels_waiters && (!is_same_member || note.why.starts_with(rollback_note));
}

bool has_pending_cancellation(const RestartQueue& queue, const std::string& member,
                              const std::string& session) {
    const auto note = queue.notes.find(member);
    if (note == queue.notes.end()) return false;
    const auto is_cancelled = [&](const RestartQueue::Entry& run) {
        return run.session != session && !run.member().empty() &&
               run.number() < note->second.revision &&
               cancels_run(note->second, run.member() == member);
    };
    return std::ranges::any_of(queue.waiters, is_cancelled) ||
           (queue.holder && !queue.restart && is_cancelled(*queue.holder));
}

void RestartNote::observe(const RestartQueue& queue) {
    const auto note = queue.notes.find(member_.name());
    revision_ = note != queue.notes.end() ? note->second.revision : 0;
}

bool RestartNote::write(const RestartQueue::Note& note, const std::string& session) {
    if (member_.last().members.size() <= 1) return false;
    const nlohmann::json body{{"why", note.why}, {"ends_turn", note.cancels_waiters}};
    const Call put = write_call("PUT", target(), body.dump());
    if (note.cancels_waiters) return member_.client().call(put).has_value();
    const auto queue = member_.read_queue();
    if (!queue || has_pending_cancellation(*queue, member_.name(), session)) return false;
    if (!revision_) observe(*queue);
    return member_.client().call(if_unchanged(put)).has_value();
}

Call RestartNote::if_unchanged(Call call) const {
    if (revision_) add_condition(call, *revision_);
    return call;
}

void RestartTicket::open(const RestartQueue& queue) {
    opened_at_revision_ = queue.revision;
    const bool is_late = queue.restart && queue.restart->elapsed > queue.restart->ready_within;
    if (is_late || is_restart_lock_abandoned(member_.last(), queue)) earlier_failure_ = queue.token;
    // The session must outlive the restart, during which it gets no keep-alives.
    const auto ttl =
        std::max<std::chrono::milliseconds>(std::chrono::minutes(30), 2 * ready_within_);
    const nlohmann::json body{{"name", std::string(restart_session) + member_.name()},
                              {"ttl", format_duration(ttl)}};
    while (session_.empty()) {
        const auto opened = call_json(member_.client(), create_session_call(body));
        if (opened) {
            session_ = text_of(*opened, "id");
        } else {
            member_.back_off(opened.error());
        }
    }
}

void RestartTicket::renew(const RestartQueue& queue) {
    if (queue.has(session_) && std::chrono::steady_clock::now() < renew_at_) return;
    const auto kept = member_.client().attempt(
        {.method = "POST", .target = "/v1/sessions/" + session_ + "/keepalive"});
    if (!kept) return member_.back_off(kept.error());
    renew_at_ = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    if (queue.holder && queue.holder->session == session_) return;
    // The place in the queue belongs to the session, so there is no need to wait for the response.
    const auto queued =
        member_.client().attempt({.method = "PUT",
                                  .target = "/v1/locks/" + std::string(restart_lock) + "?wait=10m",
                                  .body = nlohmann::json{{"session", session_}}.dump(),
                                  .attempt_limit = std::chrono::seconds(1)});
    if (!queued && queued.error().status != 0 && queued.error().code != "lock-held")
        member_.back_off(queued.error());
}

void RestartTicket::close_session(const std::string& session) const {
    if (session.empty()) return;
    Call call = end_session_call(session);
    auto closed = member_.call_despite_signals(call);
    // The session of another identity is only asked to stop, but a superseded run never releases.
    if (closed && flag_in(parse_json(closed->body), "asked")) {
        call.target += "?force=true&ask_first=false";
        closed = member_.call_despite_signals(call);
    }
    if (closed || closed.error().status == 404 || session != session_) return;
    context_.say(
        "cannot leave the restart queue; other restarts are blocked until you run: gavel "
        "session end --immediately " +
            session,
        Tone::bad);
}

bool RestartTicket::is_superseded(const RestartQueue& queue) const {
    const std::uint64_t own = RestartQueue::Entry{session_}.number();
    return std::ranges::any_of(
        queue.runs_of(member_.name()),
        [own](const RestartQueue::Entry& run) { return run.number() > own; });
}

void RestartTicket::close_earlier_runs(const RestartQueue& queue, bool is_restart_over) const {
    for (const RestartQueue::Entry& run : queue.runs_of(member_.name())) {
        const bool has_begun = queue.restart && queue.holder->session == run.session;
        if (run.session != session_ && (!has_begun || is_restart_over)) close_session(run.session);
    }
}

std::optional<std::string> RestartTicket::find_cancellation(const RestartQueue& queue) {
    for (const auto& [member, note] : queue.notes) {
        if (note.revision > opened_at_revision_ && cancels_run(note, member == member_.name()))
            return member + ": " + note.why;
    }
    const bool is_new_holder =
        queue.holder && queue.holder->member() != member_.name() && queue.token != earlier_failure_;
    // The watched session may have been closed by a later run or an operator, or have expired.
    while (watched_ && !(queue.restart && queue.holder->session == watched_->session)) {
        const std::string name = restart_name_of(watched_->member());
        const auto lock =
            call_json(member_.client(), {.target = "/v1/locks/" + percent_encode(name)});
        if (!lock) {
            member_.back_off(lock.error());
            continue;
        }
        const auto release = object_in(*lock, "last_release");
        if (text_of(release, "session") != watched_->session ||
            text_of(release, "reason") != "released")
            return "the restart of " + watched_->label() + " failed";
        watched_.reset();
    }
    if (is_new_holder && queue.restart) watched_ = queue.holder;
    return is_new_holder ? queue.overdue() : std::nullopt;
}

bool RestartTicket::announce() {
    const nlohmann::json metadata{{"ready_within", format_duration(ready_within_)},
                                  {"boot", member_.last().status.boot}};
    const Call begin{.method = "PUT",
                     .target = "/v1/locks/" + restart_name_of(member_.name()),
                     .body = nlohmann::json{{"session", session_}, {"metadata", metadata}}.dump(),
                     .attempt_limit = restart_patience};
    if (const auto begun = member_.client().attempt(begin); !begun) {
        member_.back_off(begun.error());
        return false;
    }
    const auto queue = member_.read_queue(false);
    if (queue && queue->has(session_) && !is_superseded(*queue)) return true;
    static_cast<void>(member_.client().call(finish_call()));
    return false;
}

bool RestartTicket::withdraw_announcement(const RestartQueue& queue) {
    if (!queue.restart || queue.holder->session != session_) return false;
    static_cast<void>(member_.client().call(finish_call()));
    return true;
}

}  // namespace gavel::cli
