#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/client/api_call.h"
#include "cli/client/client.h"
#include "cli/context.h"
#include "cli/process/signals.h"
#include "cli/survey/restart_queue.h"
#include "cli/survey/survey.h"

// A run of `gavel restart` is made of these parts: the member, its note, and its place in the
// queue.
namespace gavel::cli {

// This limits one request of a restart. An election takes less.
inline constexpr std::chrono::seconds restart_patience{3};

// Polls the member that `gavel restart` restarts. The member is down for a part of the run, so
// every request may fail, and no connection or thread has to outlive the restart. A function that
// polls or waits throws after a signal, or after a failure that waiting cannot fix. The run owns
// the poller and uses it on the main thread.
class MemberPoller {
public:
    MemberPoller(const Context& context, SignalQueue& signals)
        : context_(context), signals_(signals), client_(context.endpoints, signals.fd()) {}

    // Returns false, and leaves last() unchanged, if the member does not respond.
    bool poll();
    const Asked& last() const { return last_; }
    const std::string& name() const { return last_.status.name; }
    bool is_alone() const { return last_.members.size() == 1; }
    // Returns whether the latest poll found no process at the endpoint.
    bool has_no_listener() const { return has_no_listener_; }
    // If this is set, a wrong address aborts the run unless the member has responded before. The
    // member may be healthy, so a rescue would stop it out of turn.
    void abort_if_misaddressed(bool aborts) { aborts_if_misaddressed_ = aborts; }

    bool is_ready_soon();
    void await_response();
    Result<RestartQueue, Failure> read_queue(bool with_notes = true);
    RestartQueue await_queue();

    void pause(std::chrono::milliseconds time = std::chrono::milliseconds(250));
    // Pauses after a transient failure, and aborts the run after any other.
    void back_off(const Failure& failure);
    // Prints why the run waits, unless that is unchanged.
    void report_wait(const std::string& reason);

    Client& client() { return client_; }
    // A run makes its last calls this way. Without them, a harmless run would look to the others
    // like one that was interrupted.
    Result<HttpResponse, Failure> call_despite_signals(Call call) const;

private:
    const Context& context_;
    SignalQueue& signals_;
    Client client_;
    Asked last_{};
    bool has_no_listener_ = false;
    bool aborts_if_misaddressed_ = false;
    std::string address_error_{};  // This says why the latest poll could not have reached it.
    std::string wait_reason_{};
};

// Released versions recognise a rollback by this prefix of the stored note, so it cannot change.
inline constexpr const char* rollback_note = "it was sent back to its previous program";

// Returns whether the note cancels a run that was waiting when it was written. A run that follows
// a failed one on the same member is its remedy, so only a rollback cancels that run.
bool cancels_run(const RestartQueue::Note& note, bool is_same_member);

// Returns whether a run other than that of `session` still waits, although the member's note
// cancels it.
bool has_pending_cancellation(const RestartQueue& queue, const std::string& member,
                              const std::string& session);

// Writes and deletes the key that says why a member's restart failed. The run owns it and uses it
// on the main thread.
class RestartNote {
public:
    explicit RestartNote(MemberPoller& member) : member_(member) {}

    // Records the note's revision. A later change by another run is then not overwritten, because
    // that note may have yet to cancel the waiting runs.
    void observe(const RestartQueue& queue);
    // Returns the observed revision, which is 0 if there was no note.
    std::optional<std::uint64_t> revision() const { return revision_; }

    // Returns whether the note was written by the run with this session. A single-member cluster
    // gets no note, because it would then count as used and could not be bootstrapped again.
    bool write(const RestartQueue::Note& note, const std::string& session);
    Call delete_call() const { return if_unchanged({.method = "DELETE", .target = target()}); }

private:
    std::string target() const { return "/v1/config/" + restart_name_of(member_.name()); }
    Call if_unchanged(Call call) const;

    MemberPoller& member_;
    std::optional<std::uint64_t> revision_{};
};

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
    // Only a harmless restart releases the member's own lock explicitly.
    Call finish_call() const {
        return release_lock_call(restart_name_of(member_.name()), session_);
    }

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
