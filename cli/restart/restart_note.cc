#include "cli/restart/restart_note.h"

#include <algorithm>

namespace gavel::cli {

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
    const Call put = put_note_call(member_.name(), note);
    if (note.cancels_waiters) return member_.client().call(put).has_value();
    const auto queue = member_.read_queue();
    if (!queue || has_pending_cancellation(*queue, member_.name(), session)) return false;
    if (!revision_) observe(*queue);
    return member_.client().call(if_unchanged(put)).has_value();
}

Call RestartNote::if_unchanged(Call call) const {
    if (revision_ == 0U) call.headers.emplace_back("If-None-Match", "*");
    if (revision_ > 0U)
        call.headers.emplace_back("If-Match", '"' + std::to_string(*revision_) + '"');
    return call;
}

}  // namespace gavel::cli
