#include "core/requests/admission_queue.h"

#include <algorithm>
#include <utility>

#include "statemachine/rules/rules.h"

namespace gavel::core {
namespace {

constexpr std::uint64_t cheap_window_ms = 1'000;
// More than ten cheap commands a second count as frequent.
constexpr std::uint64_t ms_per_cheap_command = 100;
constexpr std::uint64_t pause_ms_max = 200;
constexpr std::uint64_t busy_pause_factor = 3;

// Describes a release as an acquire that does not wait. Other commands name no locks.
statemachine::Acquire requested_locks(const statemachine::Command& command) {
    if (const auto* release = std::get_if<statemachine::ReleaseLock>(&command)) {
        return {.session = release->session.value_or(0), .locks = {{.name = release->name}}};
    }
    return acquire_of(command).value_or(statemachine::Acquire{});
}

bool is_release(const statemachine::Command& command) {
    return std::holds_alternative<statemachine::ReleaseLock>(command);
}

}  // namespace

void AdmissionQueue::on_cheap_command(paxos::Tick now) {
    cheap_active_until_ = now + cheap_window_ms;
    cheap_credit_until_ = std::min(std::max(cheap_credit_until_, now) + ms_per_cheap_command,
                                   now + 2 * cheap_window_ms);
}

AdmissionQueue::Refused AdmissionQueue::hold(std::uint64_t cost, Held held) {
    waiting_.push(cost, std::move(held));
    Refused refused;
    while (waiting_.weight() > limits_.waiting) refused.push_back(waiting_.take_last().item.ticket);
    return refused;
}

std::optional<AdmissionQueue::Held> AdmissionQueue::admit_next(paxos::Tick now) {
    const std::uint64_t budget = limits_.in_flight * (now < cheap_active_until_ ? 1 : 4);
    if (waiting_.empty()) return std::nullopt;
    // With a trickle of small commands, the cost in flight never reaches zero. A command of any
    // cost is therefore admitted while three quarters of the budget are free.
    if (cost_ > budget / 4 && cost_ + waiting_.first().weight > budget) return std::nullopt;
    auto [cost, held] = waiting_.take_first();
    cost_ += cost;
    in_flight_[held.ticket] = {cost, now,
                               static_cast<std::uint64_t>(held.submission.timeout.count()) / 4};
    held.submission.timeout -= held.waited(now);
    return std::move(held);
}

void AdmissionQueue::on_done(std::uint64_t ticket, paxos::Tick now) {
    const auto admitted = in_flight_.extract(ticket);
    if (admitted.empty()) return;
    if (now < cheap_active_until_) {
        done_.push_back(admitted.mapped());
    } else {
        cost_ -= admitted.mapped().cost;
    }
}

// While cheap commands are running, each expensive one is followed by a pause as long as it took.
// Its response needs only the journals of a majority, so the pause lets the slowest member, the
// log's tables and the states catch up. Frequent cheap commands would be hit by every disk stall,
// so the pause is longer then. It never exceeds a quarter of the request timeout.
void AdmissionQueue::tick(paxos::Tick now) {
    const std::uint64_t factor =
        cheap_credit_until_ > now + cheap_window_ms ? busy_pause_factor : 1;
    for (const Admitted& admitted : std::exchange(done_, {})) {
        const std::uint64_t pause = factor * std::min(now - admitted.since, pause_ms_max);
        paused_.emplace(now + std::min(pause, admitted.pause_max), admitted.cost);
    }
    for (; !paused_.empty() && paused_.begin()->first <= now; paused_.erase(paused_.begin())) {
        cost_ -= paused_.begin()->second;
    }
}

AdmissionQueue::Refused AdmissionQueue::expire(paxos::Tick now, bool all) {
    Refused refused;
    waiting_.erase_if([&](const Held& held) {
        const bool is_rejected = all || held.is_expired(now);
        if (is_rejected) refused.push_back(held.ticket);
        return is_rejected;
    });
    return refused;
}

LockAdmissionQueue::Lanes LockAdmissionQueue::lanes_for(const statemachine::Command& command,
                                                        const statemachine::Machine& state) const {
    const auto requested = requested_locks(command);
    const bool waits = requested.wait > 0;
    if (!waits && lanes_.empty()) return {};
    Lanes lanes;
    bool must_queue = false;
    for (const auto& wanted : requested.locks) {
        const std::string& name = wanted.name;
        const auto own = session_lanes_.find({requested.session, name});
        const bool follows_own_session = own != session_lanes_.end();
        const bool has_claim = follows_own_session
                                   ? own->second.lane.has_claim
                                   : state.place(name, requested.session) != 0 ||
                                         state.holder(name, requested.session) != nullptr;
        const auto lane = lanes_.find(lanes.emplace_back(Lane{name, has_claim}));
        const bool follows_others = lane != lanes_.end() && !is_release(command) &&
                                    (waits || lane->second.primary_count > 0);
        const bool is_reason = follows_own_session || follows_others ||
                               (waits && bypassing_waits(name) + state.contender_count(name) >=
                                             statemachine::contention_min);
        if (is_reason && !std::exchange(must_queue, true)) std::swap(lanes.front(), lanes.back());
    }
    if (!must_queue) lanes.clear();
    return lanes;
}

void LockAdmissionQueue::record_bypass(std::uint64_t ticket, const statemachine::Command& command) {
    const auto requested = requested_locks(command);
    if (requested.wait <= 0) return;
    for (const auto& wanted : requested.locks) {
        const auto entry = bypass_counts_.try_emplace(wanted.name).first;
        ++entry->second;
        bypassing_.emplace(ticket, entry);
    }
}

std::size_t LockAdmissionQueue::bypassing_waits(const std::string& lock) const {
    const auto entry = bypass_counts_.find(lock);
    return entry == bypass_counts_.end() ? 0 : entry->second;
}

AdmissionQueue::Refused LockAdmissionQueue::hold(Lanes lanes, std::uint64_t cost,
                                                 AdmissionQueue::Held held) {
    const auto is_full = [this](const Lane& lane) {
        const auto present = lanes_.find(lane);
        return present != lanes_.end() && present->second.numbers.size() >= limits_.waiting;
    };
    const auto& command = held.submission.command;
    if (!is_release(command) && std::ranges::any_of(lanes, is_full)) return {held.ticket};
    const Number number = ++last_number_;
    Waiting& one = waiting_[number];
    one.session = requested_locks(command).session;
    one.cost = cost;
    one.held = std::move(held);
    for (Lane& lane : lanes) {
        LaneState& lane_state = lanes_[lane];
        if (!lane_state.numbers.insert(number).second)
            continue;  // The command names the lock twice.
        if (lane_state.numbers.size() > 1) ++one.blocked_lanes;
        if (one.lanes.empty()) ++lane_state.primary_count;
        if (one.session != 0) {
            SessionLane& own = session_lanes_[{one.session, lane.lock}];
            own = {lane, own.commands + 1};
        }
        one.lanes.push_back(std::move(lane));
    }
    if (one.blocked_lanes == 0) make_ready(number);
    return {};
}

void LockAdmissionQueue::make_ready(Number number) {
    const Waiting& one = waiting_.at(number);
    if (one.cost == 0) {
        ready_without_cost_.insert(number);
    } else {
        ready_.emplace(one.lanes.front(), number);
    }
}

std::optional<LockAdmissionQueue::Number> LockAdmissionQueue::select_next() {
    if (!ready_without_cost_.empty()) return *ready_without_cost_.begin();
    if (ready_.empty()) return std::nullopt;
    auto next = ready_.upper_bound(served_last_);
    if (next == ready_.end()) next = ready_.begin();
    const std::uint64_t cost = waiting_.at(next->second).cost;
    if (cost_ > 0 && cost_ + cost > limits_.in_flight) return std::nullopt;
    served_last_ = next->first;
    return next->second;
}

std::optional<AdmissionQueue::Held> LockAdmissionQueue::admit_next(paxos::Tick now) {
    const auto number = select_next();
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
    while (const auto bypassed = bypassing_.extract(ticket)) {
        if (--bypassed.mapped()->second == 0) bypass_counts_.erase(bypassed.mapped());
    }
}

AdmissionQueue::Refused LockAdmissionQueue::expire(paxos::Tick now, bool all) {
    AdmissionQueue::Refused refused;
    // A release never expires. The commands ahead of it are older, so they expire before it would.
    for (auto next = waiting_.begin(); next != waiting_.end();) {
        const auto& [number, one] = *next++;
        if (all || (!is_release(one.held.submission.command) && one.held.is_expired(now))) {
            refused.push_back(take(number).held.ticket);
        }
    }
    return refused;
}

LockAdmissionQueue::Waiting LockAdmissionQueue::take(Number number) {
    Waiting one = std::move(waiting_.extract(number).mapped());
    if (one.blocked_lanes == 0) ready_.erase(one.lanes.front());
    ready_without_cost_.erase(number);
    --lanes_.at(one.lanes.front()).primary_count;
    for (const Lane& lane : one.lanes) {
        auto& numbers = lanes_.at(lane).numbers;
        const bool was_first = *numbers.begin() == number;
        numbers.erase(number);
        if (numbers.empty()) {
            lanes_.erase(lane);
        } else if (was_first && --waiting_.at(*numbers.begin()).blocked_lanes == 0) {
            make_ready(*numbers.begin());
        }
        const auto own = session_lanes_.find({one.session, lane.lock});
        if (own != session_lanes_.end() && --own->second.commands == 0) session_lanes_.erase(own);
    }
    return one;
}

}  // namespace gavel::core
