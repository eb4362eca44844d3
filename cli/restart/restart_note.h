#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/restart/member_poller.h"
#include "cli/survey/restart_queue.h"

namespace gavel::cli {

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
    Call delete_call() const { return if_unchanged(delete_note_call(member_.name())); }

private:
    Call if_unchanged(Call call) const;

    MemberPoller& member_;
    std::optional<std::uint64_t> revision_{};
};

}  // namespace gavel::cli
