#include "api/watch/resumption.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "api/call.h"
#include "statemachine/history.h"

namespace gavel::api {
namespace {

constexpr std::size_t events_per_segment = 256;
constexpr std::size_t events_indexed_per_call = 4'096;
constexpr std::size_t searches_per_call = 1'024;  // One search looks up one name in one segment.
constexpr std::uint64_t change_weight = 384;      // In addition to its footprint.

// This is half as much again as both parts of the history can hold.
std::uint64_t index_weight_max(const statemachine::Limits& limits) {
    const std::uint64_t recent = limits.history_bytes + limits.history_changes * change_weight;
    return (recent + limits.retained_history_bytes) / 2 * 3;
}

}  // namespace

bool HistoryIndex::Segment::matches(const core::WatchFilter& filter) const {
    const auto has = [this](core::Subject::Kind kind, const std::vector<std::string>& names,
                            bool exact) {
        return std::ranges::any_of(names, [&](const std::string& name) {
            using SubjectView = std::pair<core::Subject::Kind, std::string_view>;
            const auto at =
                std::ranges::lower_bound(subjects, SubjectView(kind, name), {},
                                         [](const auto& subject) { return SubjectView(subject); });
            return at != subjects.end() && at->first == kind &&
                   (exact ? at->second == name : at->second.starts_with(name));
        });
    };
    return has(core::Subject::Kind::key, filter.keys, true) ||
           has(core::Subject::Kind::key, filter.prefixes, false) ||
           has(core::Subject::Kind::lock, filter.locks, false) ||
           has(core::Subject::Kind::lock, filter.lock_names, true) ||
           (filter.members && has(core::Subject::Kind::member, {""}, false));
}

void HistoryIndex::restart(bool covers_retained) {
    segments_.clear();
    covers_retained_ = covers_retained;
    weight_ = 0;
}

void HistoryIndex::extend(const statemachine::Machine& state) {
    const auto floor = covers_retained_ ? 0 : state.globals().history_floor;
    while (!segments_.empty() && segments_.front().through <= floor) segments_.pop_front();
    for (std::size_t indexed = 0; indexed < events_indexed_per_call;) {
        const auto changes =
            state.history(segments_.empty() ? floor : segments_.back().through, events_per_segment);
        std::size_t count = 0;
        std::size_t events = 0;
        while (count < changes.size() && events < events_per_segment)
            events += changes[count++]->events.size();
        if (events < events_per_segment) return;
        Segment& segment = segments_.emplace_back();
        segment.through = changes[count - 1]->revision;
        segment.subjects.reserve(events);
        for (const auto& change : std::span(changes).first(count)) {
            if (covers_retained_) weight_ += change_weight + statemachine::footprint(*change);
            for (const auto& event : change->events) {
                const auto [kind, name] = core::subject_of(event.body);
                segment.subjects.emplace_back(kind, name);
            }
        }
        indexed += events;
        std::ranges::sort(segment.subjects);
    }
}

statemachine::Revision HistoryIndex::skip(const statemachine::Machine& state,
                                          const core::WatchFilter& filter,
                                          statemachine::Revision after) {
    if (after + events_per_segment > state.applied()) return after;
    const bool needs_retained = after < state.globals().history_floor;
    if (needs_retained && after < filter.history_floor(state)) return after;
    if ((needs_retained && !covers_retained_) || weight_ > index_weight_max(state.limits()))
        restart(needs_retained);
    extend(state);
    std::size_t searches = 0;
    for (const Segment& segment : segments_) {
        if (segment.through <= after) continue;
        searches += filter.names();
        if (searches > searches_per_call || segment.matches(filter)) break;
        after = segment.through;
    }
    return after;
}

void WatchStartLimiter::schedule(std::shared_ptr<Call> call, std::function<void()> start) {
    waiting_.push_back({std::move(call), std::move(start)});
    ++arrivals_;
    if (!awaits_core_) start_waiting();
}

// While watches still arrive quickly, batches are small and the thread mostly reads, because one of
// the unread sockets may carry a write.
void WatchStartLimiter::next_batch() {
    const bool is_burst = std::exchange(arrivals_, 0) >= batch / 4;
    started_ = is_burst ? batch - batch / 32 : 0;
    start_waiting();
}

void WatchStartLimiter::start_waiting() {
    for (; !waiting_.empty() && started_ < batch; waiting_.pop_front()) {
        if (waiting_.front().call->is_gone()) continue;
        ++started_;
        waiting_.front().start();
    }
    awaits_core_ = !waiting_.empty();
    if (!awaits_core_) return;
    // The call keeps its thread's hub alive, and the hub owns this limiter.
    const auto call = waiting_.front().call;
    call->services.gateway.read({.stale = true, .timeout = std::chrono::milliseconds(100)},
                                [this, call](const auto*, const auto&) {
                                    call->services.mailbox.post([this, call] { next_batch(); });
                                });
}

}  // namespace gavel::api
