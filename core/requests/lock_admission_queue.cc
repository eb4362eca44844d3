#include "core/requests/lock_admission_queue.h"

#include <algorithm>

#include "core/requests/cost.h"

namespace gavel::core {
namespace {

struct LocksAsked {
    statemachine::SessionId session{};
    bool waits{};
    std::vector<const std::string*> names{};  // None: it is no acquire and no release.
};

LocksAsked locks_asked_by(const statemachine::Command& command) {
    if (const auto* one = std::get_if<statemachine::AcquireLock>(&command)) {
        return {one->session, one->wait > 0, {&one->name}};
    }
    if (const auto* release = std::get_if<statemachine::ReleaseLock>(&command)) {
        return {release->session.value_or(0), false, {&release->name}};
    }
    const auto* several = std::get_if<statemachine::AcquireLocks>(&command);
    if (several == nullptr) return {};
    LocksAsked asked{several->session, several->wait > 0};
    for (const auto& one : several->locks) asked.names.push_back(&one.name);
    return asked;
}

bool is_release(const statemachine::Command& command) {
    return std::holds_alternative<statemachine::ReleaseLock>(command);
}

}  // namespace

LockAdmissionQueue::Lines LockAdmissionQueue::lines_for(const statemachine::Command& command,
                                                        const statemachine::Machine& state) const {
    const LocksAsked asked = locks_asked_by(command);
    if (!asked.waits && lines_.empty()) return {};
    Lines lines;
    bool lines_up = false;
    for (const auto* name : asked.names) {
        const auto own = asked_.find({asked.session, *name});
        const bool follows_its_own = own != asked_.end();
        const bool asks_again = follows_its_own ? own->second.line.asks_again
                                                : state.place(*name, asked.session) != 0 ||
                                                      state.holder(*name, asked.session) != nullptr;
        const auto line = lines_.find(lines.emplace_back(Line{*name, asks_again}));
        const bool follows_others = line != lines_.end() && !is_release(command) &&
                                    (asked.waits || line->second.for_this_lock > 0);
        const bool is_reason = follows_its_own || follows_others ||
                               (asked.waits && is_contended(*name, state, coming_for(*name)));
        if (is_reason && !std::exchange(lines_up, true)) std::swap(lines.front(), lines.back());
    }
    if (!lines_up) lines.clear();
    return lines;
}

void LockAdmissionQueue::pass_by(std::uint64_t ticket, const statemachine::Command& command) {
    const LocksAsked asked = locks_asked_by(command);
    if (!asked.waits) return;
    for (const auto* name : asked.names) {
        const auto coming = coming_.try_emplace(*name).first;
        ++coming->second;
        passing_.emplace(ticket, coming);
    }
}

std::size_t LockAdmissionQueue::coming_for(const std::string& lock) const {
    const auto coming = coming_.find(lock);
    return coming == coming_.end() ? 0 : coming->second;
}

AdmissionQueue::Refused LockAdmissionQueue::hold(Lines lines, std::uint64_t cost,
                                                 AdmissionQueue::Held held) {
    const auto is_full = [this](const Line& line) {
        const auto present = lines_.find(line);
        return present != lines_.end() && present->second.numbers.size() >= limits_.waiting;
    };
    const auto& command = held.submission.command;
    if (!is_release(command) && std::ranges::any_of(lines, is_full)) return {held.ticket};
    const Number number = ++last_number_;
    Waiting& one = waiting_[number];
    one.session = locks_asked_by(command).session;
    one.cost = cost;
    one.held = std::move(held);
    for (Line& line : lines) {
        Standing& standing = lines_[line];
        if (!standing.numbers.insert(number).second) continue;  // It names the lock twice.
        if (standing.numbers.size() > 1) ++one.behind;
        if (one.lines.empty()) ++standing.for_this_lock;
        if (one.session != 0) {
            Asked& own = asked_[{one.session, line.lock}];
            own = {line, own.times + 1};
        }
        one.lines.push_back(std::move(line));
    }
    if (one.behind == 0) make_ready(number);
    return {};
}

void LockAdmissionQueue::make_ready(Number number) {
    const Waiting& one = waiting_.at(number);
    if (one.cost == 0) {
        costless_.insert(number);
    } else {
        ready_.emplace(one.lines.front(), number);
    }
}

std::optional<LockAdmissionQueue::Number> LockAdmissionQueue::next_turn() {
    if (!costless_.empty()) return *costless_.begin();
    if (ready_.empty()) return std::nullopt;
    auto next = ready_.upper_bound(served_last_);
    if (next == ready_.end()) next = ready_.begin();
    const std::uint64_t cost = waiting_.at(next->second).cost;
    if (cost_ > 0 && cost_ + cost > limits_.under_way) return std::nullopt;
    served_last_ = next->first;
    return next->second;
}

std::optional<AdmissionQueue::Held> LockAdmissionQueue::admit_next(paxos::Tick now) {
    const auto number = next_turn();
    if (!number) return std::nullopt;
    Waiting one = take(*number);
    cost_ += one.cost;
    in_flight_[one.held.ticket] = one.cost;
    one.held.submission.timeout -= one.held.waited(now);
    return std::move(one.held);
}

void LockAdmissionQueue::on_done(std::uint64_t ticket) {
    const auto admitted = in_flight_.extract(ticket);
    if (!admitted.empty()) cost_ -= admitted.mapped();
    while (const auto passed = passing_.extract(ticket)) {
        if (--passed.mapped()->second == 0) coming_.erase(passed.mapped());
    }
}

AdmissionQueue::Refused LockAdmissionQueue::expire(paxos::Tick now, bool all) {
    AdmissionQueue::Refused refused;
    // What a release waits behind is older, and so over by the time that it would be.
    for (auto next = waiting_.begin(); next != waiting_.end();) {
        const auto& [number, one] = *next++;
        if (all || (!is_release(one.held.submission.command) && one.held.is_over(now))) {
            refused.push_back(take(number).held.ticket);
        }
    }
    return refused;
}

LockAdmissionQueue::Waiting LockAdmissionQueue::take(Number number) {
    Waiting one = std::move(waiting_.extract(number).mapped());
    if (one.behind == 0) ready_.erase(one.lines.front());
    costless_.erase(number);
    --lines_.at(one.lines.front()).for_this_lock;
    for (const Line& line : one.lines) {
        auto& numbers = lines_.at(line).numbers;
        const bool was_first = *numbers.begin() == number;
        numbers.erase(number);
        if (numbers.empty()) {
            lines_.erase(line);
        } else if (was_first && --waiting_.at(*numbers.begin()).behind == 0) {
            make_ready(*numbers.begin());
        }
        const auto own = asked_.find({one.session, line.lock});
        if (own != asked_.end() && --own->second.times == 0) asked_.erase(own);
    }
    return one;
}

}  // namespace gavel::core
