#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/restart/member_poller.h"
#include "cli/survey/restart_queue.h"

namespace gavel::cli {

// Holds one run's session and its place in the restart queue. The run owns it and uses it on the
// main thread.
class RestartTicket {
public:
    RestartTicket(const Context& context, MemberPoller& member,
                  std::chrono::milliseconds ready_within)
        : context_(context), member_(member), ready_within_(ready_within) {}

    // Creates the session. Failures that `queue` already shows do not cancel this run.
    void open(const RestartQueue& queue);
    // Returns an empty string until open() has succeeded.
    const std::string& session() const { return session_; }
    // Keeps the session alive and in the queue. A wait expires after ten minutes without renewal.
    void renew(const RestartQueue& queue);
    // Closes this run's session or another run's.
    void close_session(const std::string& session) const;

    // Returns whether a later run for the same member is in the queue.
    bool is_superseded(const RestartQueue& queue) const;
    // `queue` must show this run and no later one. A run checks for later ones after it announces
    // its restart, so one that has announced nothing by now will never begin.
    void close_earlier_runs(const RestartQueue& queue, bool is_restart_over) const;
    // Returns a reason if another member's restart failed while this run was waiting.
    std::optional<std::string> find_cancellation(const RestartQueue& queue);

    // Announces that the restart begins. It tries only once, because the view of the other members
    // becomes stale.
    bool announce();
    // Withdraws this run's announcement if `queue` shows one. An announcement whose response was
    // lost may be in effect, and the others would count the wait as a part of the restart.
    bool withdraw_announcement(const RestartQueue& queue);
    Call finish_call() const { return end_restart_call(member_.name(), session_); }

private:
    const Context& context_;
    MemberPoller& member_;
    const std::chrono::milliseconds ready_within_;
    std::string session_{};
    std::chrono::steady_clock::time_point renew_at_{};
    std::uint64_t opened_at_revision_ = 0;
    std::uint64_t earlier_failure_ = 0;  // This is the token of a restart that had failed by then.
    std::optional<RestartQueue::Entry> watched_{};  // This other member was seen restarting.
};

}  // namespace gavel::cli
