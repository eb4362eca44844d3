#include "daemon/node/peer_start_recorder.h"

namespace gavel::daemon {

// A later Hello of the same start may report more writes.
bool PeerStartRecorder::is_recorded(std::uint16_t member, const proto::Acquaintance& start) const {
    const auto found = starts_.find(member);
    return found != starts_.end() && writing_ != member &&
           found->second.incarnation == start.incarnation && found->second.boot == start.boot &&
           found->second.run == start.run;
}

void PeerStartRecorder::record(std::uint16_t member, const proto::Acquaintance& start, Time now,
                               std::function<void(Outcome)> then) {
    waiting_.push_back({now, std::move(then)});
    if (writing_) return;
    writing_ = member;
    writing_since_ = now;
    starts_[member] = start;
    write_(member, start);
}

void PeerStartRecorder::on_written(bool found_space) {
    if (writing_ && !found_space) forget(*writing_);
    writing_.reset();
    for (const Handshake& handshake : std::exchange(waiting_, {}))
        handshake.then(found_space ? Outcome::written : Outcome::no_space);
}

void PeerStartRecorder::tick(Time now) {
    while (!waiting_.empty() && now - waiting_.front().since >= wait_max) {
        const Handshake handshake = std::move(waiting_.front());
        waiting_.erase(waiting_.begin());
        handshake.then(Outcome::timed_out);
    }
}

}  // namespace gavel::daemon
