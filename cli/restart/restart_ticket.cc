#include "cli/restart/restart_ticket.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/client/api_call.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/restart/restart_note.h"
#include "cli/survey/stop_safety.h"

namespace gavel::cli {

void RestartTicket::open(const RestartQueue& queue) {
    opened_at_revision_ = queue.revision;
    const bool is_late = queue.restart && queue.restart->elapsed > queue.restart->ready_within;
    if (is_late || is_restart_lock_abandoned(member_.last(), queue)) earlier_failure_ = queue.token;
    // The session must outlive the restart, during which it gets no keep-alives.
    const auto ttl =
        std::max<std::chrono::milliseconds>(std::chrono::minutes(30), 2 * ready_within_);
    const nlohmann::json body{{"name", session_name_of_restart(member_.name())},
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
    const auto queued = member_.client().attempt(join_queue_call(session_));
    if (!queued && queued.error().status != 0 && queued.error().code != "lock-held")
        member_.back_off(queued.error());
}

void RestartTicket::close_session(const std::string& session) const {
    if (session.empty()) return;
    const auto closed = member_.call_despite_signals(end_session_call(session));
    if (closed || closed.error().status == 404 || session != session_) return;
    context_.say(
        "cannot leave the restart queue; other restarts are blocked until you run: gavel "
        "session end " +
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
        const auto harmless = was_restart_harmless(member_.client(), *watched_);
        if (harmless && !*harmless) return "the restart of " + watched_->label() + " failed";
        harmless ? watched_.reset() : member_.back_off(harmless.error());
    }
    if (is_new_holder && queue.restart) watched_ = queue.holder;
    return is_new_holder ? queue.overdue() : std::nullopt;
}

bool RestartTicket::announce() {
    Call begin =
        begin_restart_call(member_.name(), session_,
                           {.ready_within = ready_within_, .boot = member_.last().status.boot});
    begin.attempt_limit = restart_patience;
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
