#include "core/lock_line.h"

#include <vector>

#include "core/weight.h"

namespace gavel::core {
namespace {

struct LocksAsked {
    statemachine::SessionId session{};
    bool waits{};
    std::vector<const std::string*> names{};  // None: it is no acquire.
};

LocksAsked locks_asked_by(const statemachine::Command& command) {
    if (const auto* one = std::get_if<statemachine::AcquireLock>(&command)) {
        return {one->session, one->wait > 0, {&one->name}};
    }
    const auto* several = std::get_if<statemachine::AcquireLocks>(&command);
    if (several == nullptr) return {};
    LocksAsked asked{several->session, several->wait > 0};
    for (const auto& one : several->locks) asked.names.push_back(&one.name);
    return asked;
}

bool lets_go(const Sluice::Held& held) {
    return std::holds_alternative<statemachine::ReleaseLock>(held.submission.command);
}

}  // namespace

std::optional<LockLine::Line> LockLine::line_for(const statemachine::Command& command,
                                                 const statemachine::Machine& state) const {
    if (const auto* release = std::get_if<statemachine::ReleaseLock>(&command)) {
        if (!release->session || asked_.empty()) return std::nullopt;
        const auto own = asked_.find({*release->session, release->name});
        return own == asked_.end() ? std::nullopt : std::optional(own->second.line);
    }
    const LocksAsked asked = locks_asked_by(command);
    if (!asked.waits && lines_.empty()) return std::nullopt;
    for (const auto* name : asked.names) {
        Line line{*name, asked.session != 0 && (state.place(*name, asked.session) != 0 ||
                                                state.holder(*name, asked.session) != nullptr)};
        const auto ahead =
            asked.waits && !line.asks_again ? elsewhere_.find(*name) : elsewhere_.end();
        if (ahead != elsewhere_.end()) return ahead->second.line;
        if (lines_.contains(line) || (asked.waits && is_crowded(*name, state))) return line;
    }
    return std::nullopt;
}

Sluice::Refused LockLine::hold(const Line& line, std::uint64_t weight, Sluice::Held held) {
    const auto present = lines_.find(line);
    const bool is_full = present != lines_.end() && present->second.size() >= limits_.waiting;
    if (is_full && !lets_go(held)) return {held.ticket};
    const LocksAsked asked = locks_asked_by(held.submission.command);
    for (const auto* name : asked.names) {
        Asked& own = asked_[{asked.session, *name}];
        own = {line, own.times + 1};
        if (*name == line.lock) continue;
        Asked& other = elsewhere_[*name];
        other = {line, other.times + 1};
    }
    lines_[line].push_back({weight, std::move(held)});
    return {};
}

std::optional<Sluice::Held> LockLine::let_go(paxos::Tick now) {
    if (lines_.empty()) return std::nullopt;
    auto next = lines_.upper_bound(served_last_);
    if (next == lines_.end()) next = lines_.begin();
    auto& waiting = next->second;
    if (weight_ > 0 && weight_ + waiting.front().weight > limits_.under_way) return std::nullopt;
    auto [weight, held] = std::move(waiting.front());
    waiting.pop_front();
    served_last_ = next->first;
    if (waiting.empty()) lines_.erase(next);
    forget(served_last_, held);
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
    // What a release waits behind is older, and so over by the time that it would be.
    for (auto& line : lines_) {
        std::erase_if(line.second, [&](const Waiting& one) {
            if (!all && (lets_go(one.held) || !one.held.is_over(now))) return false;
            forget(line.first, one.held);
            refused.push_back(one.held.ticket);
            return true;
        });
    }
    std::erase_if(lines_, [](const auto& line) { return line.second.empty(); });
    return refused;
}

void LockLine::forget(const Line& line, const Sluice::Held& held) {
    const LocksAsked asked = locks_asked_by(held.submission.command);
    for (const auto* name : asked.names) {
        const auto own = asked_.find({asked.session, *name});
        if (--own->second.times == 0) asked_.erase(own);
        if (*name != line.lock && --elsewhere_.at(*name).times == 0) elsewhere_.erase(*name);
    }
}

}  // namespace gavel::core
