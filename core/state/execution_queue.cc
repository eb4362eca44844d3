#include "core/state/execution_queue.h"

#include <utility>

#include "proto/codec.h"

namespace gavel::core {

using Fate = Turn::Named::Fate;

ExecutionQueue::ExecutionQueue(const Context& context, Turn& turn)
    : context_(context), turn_(turn) {
    for (const paxos::Slot slot : context.config.skipped) {
        const bool behind = slot <= context.machine.slot();
        turn.named.push_back({slot, behind ? Fate::behind : Fate::awaited});
    }
}

void ExecutionQueue::push(paxos::Chosen&& chosen) {
    commands_ += proto::command_count(chosen.value);
    bytes_ += chosen.value.command.size();
    chosen_.push_back(std::move(chosen));
}

paxos::Chosen ExecutionQueue::pop() {
    paxos::Chosen first = std::move(chosen_.front());
    chosen_.pop_front();
    commands_ -= proto::command_count(first.value);
    bytes_ -= first.value.command.size();
    return first;
}

bool ExecutionQueue::is_far_behind() const {
    const CoreLimits& limits = context_.config.limits;
    return commands_ > limits.unexecuted || bytes_ > limits.unexecuted_bytes;
}

void ExecutionQueue::begin_turn() {
    turn_cost_ = 0;
    if (!chosen_.empty()) announced_ = chosen_.back().slot;
}

bool ExecutionQueue::has_due() const {
    if (chosen_.empty()) return false;
    if (is_far_behind() || !undecodable_.empty()) return true;
    // Estimating a cost can be slow, so a postponed command is not examined twice in one turn.
    const bool is_postponed = turn_.long_command_follows && chosen_.front().slot > announced_;
    return turn_cost_ < context_.config.limits.turn_cost && !is_postponed;
}

// A command that can be decoded is executed even if its slot is named as skipped. Otherwise the
// members that have the option would differ from those that do not.
std::vector<std::optional<statemachine::Entry>> ExecutionQueue::decode_first() {
    const paxos::Chosen& first = chosen_.front();
    const CoreConfig& config = context_.config;
    auto [entries, has_undecodable] = proto::decode_slot(first.value, config.newest_level);
    if (config.skipped.contains(first.slot)) {
        const Fate if_decoded = first.value.is_noop() ? Fate::empty : Fate::executed;
        turn_.named.push_back({first.slot, has_undecodable ? Fate::skipped : if_decoded});
    } else if (has_undecodable) {
        undecodable_.insert(first.slot);
    }
    return std::move(entries);
}

// The other members first learn that a long command is chosen. All then execute it at the same
// time, and not one after the other.
bool ExecutionQueue::postpone_first(std::uint64_t cost) {
    const CoreConfig& config = context_.config;
    const paxos::Chosen& first = chosen_.front();
    const bool is_long = cost >= config.limits.turn_cost &&
                         cost >= config.limits.admission.expensive &&
                         first.value.command.size() < cost / 2;
    if (!is_long) return false;
    turn_.long_command_follows =
        first.slot > announced_ && !is_far_behind() && !config.skipped.contains(first.slot);
    return turn_.long_command_follows;
}

}  // namespace gavel::core
