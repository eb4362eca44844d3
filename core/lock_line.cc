#include "core/lock_line.h"

#include <algorithm>
#include <utility>

namespace gavel::core {
namespace {

std::vector<const std::string*> locks_named_by(const statemachine::Command& command) {
    if (const auto* one = std::get_if<statemachine::AcquireLock>(&command)) return {&one->name};
    if (const auto* one = std::get_if<statemachine::ReleaseLock>(&command)) return {&one->name};
    std::vector<const std::string*> names;
    if (const auto* several = std::get_if<statemachine::AcquireLocks>(&command)) {
        for (const auto& one : several->locks) names.push_back(&one.name);
    }
    return names;
}

}  // namespace

bool LockLine::is_for(const statemachine::Command& command, bool is_heavy) const {
    if (!is_heavy && waiting_.empty()) return false;
    return std::ranges::any_of(locks_named_by(command), [&](const std::string* name) {
        return is_heavy || named_.contains(*name);
    });
}

void LockLine::hold(std::uint64_t weight, Sluice::Held held) {
    for (const auto* name : locks_named_by(held.submission.command)) ++named_[*name];
    waiting_.push_back({weight, std::move(held)});
}

std::optional<Sluice::Held> LockLine::let_go(paxos::Tick now) {
    if (waiting_.empty() || (weight_ > 0 && weight_ + waiting_.front().weight > limits_.under_way))
        return std::nullopt;
    auto [weight, held] = std::move(waiting_.front());
    waiting_.pop_front();
    forget_locks_of(held);
    weight_ += weight;
    under_way_[held.ticket] = weight;
    held.submission.timeout -= held.waited(now);
    return std::move(held);
}

void LockLine::on_done(std::uint64_t ticket) {
    const auto passage = under_way_.extract(ticket);
    if (!passage.empty()) weight_ -= passage.mapped();
}

Sluice::Refused LockLine::expire(paxos::Tick now, bool all) {
    Sluice::Refused refused;
    std::erase_if(waiting_, [&](const Waiting& one) {
        if (!all && !one.held.is_over(now)) return false;
        forget_locks_of(one.held);
        refused.push_back(one.held.ticket);
        return true;
    });
    return refused;
}

void LockLine::forget_locks_of(const Sluice::Held& held) {
    for (const auto* name : locks_named_by(held.submission.command)) {
        if (--named_.at(*name) == 0) named_.erase(*name);
    }
}

}  // namespace gavel::core
