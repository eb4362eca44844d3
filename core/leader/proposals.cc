#include "core/leader/proposals.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/invariant.h"
#include "proto/codec.h"
#include "statemachine/legacy/level_1.h"

namespace gavel::core {
namespace {

// Recognises the empty command of LeaderDuties::shed_key_history(), which is always marked.
bool sheds_history(const Bytes& entry) {
    static const std::string empty =
        proto::encode(statemachine::Entry{.command = statemachine::PinMembers{}});
    return entry.view() == empty;
}

}  // namespace

bool Proposals::add(statemachine::RequestId request, Bytes entry) {
    // Origins resend every second until they have executed the command, but a leader loses nothing
    // while it leads. Behind a slow disk or link, the copies would clog the queue.
    if (taken_.contains(request) || context_.machine.has_executed(request)) return true;
    const CoreLimits& limits = context_.config.limits;
    const bool full = queue_.size() >= limits.queued_commands ||
                      queue_bytes_ + entry.size() > limits.queued_bytes;
    if (full || !context_.leads()) return false;
    taken_.insert(request);
    queue_bytes_ += entry.size();
    queue_.push_back(std::move(entry));
    return true;
}

void Proposals::add_forwarded(paxos::MemberId from, Bytes entry) {
    if (!context_.leads()) return;
    // Every member must execute what is chosen, so an unreadable command is never proposed. A
    // member may forward only its own requests, or the state would keep a window for any sender.
    const auto decoded = proto::decode_entry(entry.view(), context_.globals().level);
    if (!decoded || decoded->request.member != from.number || decoded->spares_room ||
        decoded->reading) {
        return;
    }
    add(decoded->request, std::move(entry));
}

void Proposals::add_own(statemachine::Command command) {
    const std::string entry = proto::encode(statemachine::Entry{.command = std::move(command)});
    invariant(proto::decode_entry(entry).has_value(), "a leader's own command can be read");
    queue_bytes_ += entry.size();
    queue_.emplace_back(entry);
}

std::size_t Proposals::own_capacity() const {
    const CoreLimits& limits = context_.config.limits;
    const std::size_t most = limits.queued_commands + limits.pace.commands;
    return most - std::min(most, queue_.size());
}

std::optional<paxos::Value> Proposals::take_next(bool spares_room) {
    if (queue_.empty() || !may_open_more() || lacks_latest_date()) return std::nullopt;
    clock_.follow(context_.globals().time);
    const Bytes entry = std::move(queue_.front());
    queue_.pop_front();
    queue_bytes_ -= entry.size();
    open_bytes_ += open_sizes_.emplace_back(entry.size());
    ++proposed_;
    return paxos::Value{Bytes(
        proto::with_stamp(entry.view(), stamp(), spares_room || sheds_history(entry), reading()))};
}

paxos::Value Proposals::leader_start() const {
    const statemachine::Entry entry{.request = *context_.term.start(),
                                    .stamp = stamp(),
                                    .command = statemachine::LeaderStart{context_.self().number},
                                    .reading = reading()};
    return {Bytes(proto::encode(entry))};
}

void Proposals::clear() {
    queue_.clear();
    queue_bytes_ = 0;
    taken_.clear();
}

bool Proposals::may_open_more() {
    for (; open_sizes_.size() > context_.replica.open_slots(); open_sizes_.pop_front()) {
        open_bytes_ -= open_sizes_.front();
    }
    return context_.replica.can_propose() && open_bytes_ < open_bytes_max_;
}

// Where clocks disagree, the latest command shows which one is right. A new leader knows that
// command only when its start is executed. So the start has no stamp, and all other commands wait
// for it.
bool Proposals::lacks_latest_date() const {
    return !context_.term.is_established() && context_.globals().time != 0 && clock_.is_in_doubt();
}

statemachine::TimeMs Proposals::stamp() const {
    const auto& globals = context_.globals();
    if (lacks_latest_date()) return 0;
    // The first command dates a new cluster. And if the upgrade is executed before this command, an
    // earlier stamp would set the date back.
    if (statemachine::level_1::applies(globals.level)) return std::max(clock_.time(), globals.time);
    return clock_.is_agreed() ? clock_.time() : 0;
}

std::optional<statemachine::Reading> Proposals::reading() const {
    if (statemachine::level_1::applies(context_.globals().level)) return std::nullopt;
    return context_.term.reading(context_.now);
}

void Proposals::check_invariants() const {
    const CoreLimits& limits = context_.config.limits;
    invariant(queue_.size() <= limits.queued_commands + limits.pace.commands,
              "queued commands are bounded");
    invariant(taken_.empty() || context_.leads(), "who does not lead has taken nothing");
}

}  // namespace gavel::core
