#include "daemon/node/peer_start_recorder.h"

namespace gavel::daemon {

// A later Hello of the same start may tell of more writes.
bool GuestBook::has(std::uint16_t member, const proto::Acquaintance& start) const {
    const auto found = starts_.find(member);
    return found != starts_.end() && writing_ != member &&
           found->second.incarnation == start.incarnation && found->second.boot == start.boot &&
           found->second.run == start.run;
}

void GuestBook::await(std::uint16_t member, const proto::Acquaintance& start, Time now,
                      std::function<void(Word)> then) {
    guests_.push_back({now, std::move(then)});
    if (writing_) return;
    writing_ = member;
    writing_since_ = now;
    starts_[member] = start;
    write_(member, start);
}

void GuestBook::on_written(bool found_room) {
    if (writing_ && !found_room) forget(*writing_);
    writing_.reset();
    for (const Guest& guest : std::exchange(guests_, {}))
        guest.then(found_room ? Word::look_again : Word::no_room);
}

void GuestBook::tick(Time now) {
    while (!guests_.empty() && now - guests_.front().since >= patience) {
        const Guest guest = std::move(guests_.front());
        guests_.erase(guests_.begin());
        guest.then(Word::too_late);
    }
}

}  // namespace gavel::daemon
