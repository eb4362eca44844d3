#include "api/watch/watch_hub.h"

#include <algorithm>
#include <utility>

#include "api/watch/event_text.h"
#include "statemachine/history.h"

namespace gavel::api {

using statemachine::Event;
using statemachine::Revision;

struct WatchHub::Group {
    WatchFilter filter{};
    std::vector<std::shared_ptr<Watcher>> watchers{};
    std::vector<const Event*> events{};  // Of the present batch.
    bool is_passed_over{};
};

namespace {

// Of one batch: how often an event is noted for a filter, and the text beyond twice its own bytes.
constexpr std::size_t batch_notes_max = 1U << 20U;
constexpr std::size_t batch_text_bytes = 4U << 20U;
constexpr std::size_t event_overhead_bytes = 128;

std::size_t event_bytes(const Event& event) {
    const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body);
    return event_overhead_bytes + subject_of(event.body).name.size() +
           (put != nullptr ? put->value->value.size() : 0);
}

bool is_within(const std::vector<const Event*>& events, std::size_t bytes) {
    return events.size() * event_overhead_bytes <= bytes && bytes_of(events) <= bytes;
}

}  // namespace

std::size_t bytes_of(const std::vector<const Event*>& events) {
    std::size_t bytes = 0;
    for (const Event* event : events) bytes += event_bytes(*event);
    return bytes;
}

const std::shared_ptr<const std::string>& Matched::text(Budget& budget) const {
    if (text_ == nullptr && (!budget.is_overdrawn() || bytes_of(events_) <= Budget::small_bytes)) {
        text_ = budget.hold(text());
    }
    return text_;
}

std::string Matched::text() const {
    std::string text;
    for (std::size_t i = 0; i < events_.size(); ++i) {
        const bool last =
            i + 1 == events_.size() || events_[i + 1]->revision != events_[i]->revision;
        text += stream_event(*events_[i], history_, last);
    }
    return text;
}

std::vector<const Event*> select(
    const WatchFilter& filter,
    const std::vector<statemachine::Ptr<statemachine::Change>>& changes) {
    std::vector<const Event*> events;
    for (const auto& change : changes) {
        for (const auto& event : change->events) {
            if (filter.matches(event.body)) events.push_back(&event);
        }
    }
    return events;
}

WatchHub::WatchHub() = default;
WatchHub::~WatchHub() = default;

void WatchHub::PrefixIndex::add(const std::string& prefix, Group* group) {
    groups[prefix].push_back(group);
    ++lengths[prefix.size()];
}

void WatchHub::PrefixIndex::remove(const std::string& prefix, Group* group) {
    const auto at = groups.find(prefix);
    std::erase(at->second, group);
    if (at->second.empty()) groups.erase(at);
    const auto length = lengths.find(prefix.size());
    if (--length->second == 0) lengths.erase(length);
}

WatchHub::Group& WatchHub::group_of(WatchFilter filter) {
    // Equal wishes make one group, however they were written.
    for (auto* names : {&filter.prefixes, &filter.keys, &filter.locks}) {
        std::sort(names->begin(), names->end());
        names->erase(std::unique(names->begin(), names->end()), names->end());
    }
    auto& group = groups_[filter];
    if (group == nullptr) {
        group = std::make_unique<Group>();
        for (const auto& key : filter.keys) by_key_[key].push_back(group.get());
        for (const auto& prefix : filter.prefixes) by_prefix_.add(prefix, group.get());
        for (const auto& prefix : filter.locks) by_lock_.add(prefix, group.get());
        if (filter.members) of_members_.push_back(group.get());
        group->filter = std::move(filter);
    }
    return *group;
}

void WatchHub::erase(Group& group) {
    const WatchFilter filter = group.filter;
    for (const auto& key : filter.keys) {
        const auto at = by_key_.find(key);
        std::erase(at->second, &group);
        if (at->second.empty()) by_key_.erase(at);
    }
    for (const auto& prefix : filter.prefixes) by_prefix_.remove(prefix, &group);
    for (const auto& prefix : filter.locks) by_lock_.remove(prefix, &group);
    std::erase(of_members_, &group);
    groups_.erase(filter);
}

void WatchHub::add(WatchFilter filter, std::shared_ptr<Watcher> watcher, Attention attention) {
    Group& group = group_of(std::move(filter));
    where_[watcher.get()] = {&group, std::move(attention), group.watchers.size()};
    group.watchers.push_back(std::move(watcher));
}

void WatchHub::remove(const Watcher* watcher) {
    const auto at = where_.find(watcher);
    if (at == where_.end()) return;
    Group& group = *at->second.group;
    const std::size_t index = at->second.index;
    where_.at(group.watchers.back().get()).index = index;
    std::swap(group.watchers[index], group.watchers.back());
    where_.erase(at);
    group.watchers.pop_back();
    if (!group.watchers.empty()) return;
    // While a batch is handed out, on_changes() still looks at the group.
    if (touched_.empty()) return erase(group);
    emptied_.insert(&group);
}

void WatchHub::note(const std::vector<Group*>& groups, const Event& event) {
    // An entry of one filter costs no more than the event itself.
    const bool is_too_much = groups.size() > 1 && (notes_ += groups.size()) > batch_notes_max;
    if (is_too_much && !passed_over_.insert(&groups).second) return;
    for (Group* group : groups) {
        group->is_passed_over = group->is_passed_over || is_too_much;
        // Several entries of one filter may match the same event.
        if (!group->events.empty() && group->events.back() == &event) continue;
        if (group->events.empty()) touched_.push_back(group);
        group->events.push_back(&event);
    }
}

void WatchHub::note(const PrefixIndex& index, std::string_view name, const Event& event) {
    for (const auto& [length, count] : index.lengths) {
        if (length > name.size()) return;
        const auto at = index.groups.find(name.substr(0, length));
        if (at != index.groups.end()) note(at->second, event);
    }
}

void WatchHub::match(const Event& event) {
    const auto [kind, name] = subject_of(event.body);
    if (kind == Subject::Kind::member) return note(of_members_, event);
    if (kind == Subject::Kind::lock) return note(by_lock_, name, event);
    const auto at = by_key_.find(name);
    if (at != by_key_.end()) note(at->second, event);
    note(by_prefix_, name, event);
}

void WatchHub::on_changes(const std::vector<statemachine::Ptr<statemachine::Change>>& changes,
                          HistoryId history) {
    Revision through = position_;
    std::size_t bytes = 0;
    for (const auto& change : changes) {
        for (const auto& event : change->events) {
            match(event);
            bytes += event_bytes(event);
        }
        through = std::max(through, change->revision);
    }
    hand_out(history, bytes, through);
    notes_ = 0;
    passed_over_.clear();
    touched_.clear();
    for (Group* group : std::exchange(emptied_, {})) {
        if (group->watchers.empty()) erase(*group);
    }
    age_by(changes);
}

void WatchHub::hand_out(HistoryId history, std::size_t batch_bytes, Revision through) {
    constexpr std::size_t little_bytes = 1'024;  // Costs no more than its system call.
    // Filters that differ mostly find the same events, and share their text.
    std::map<std::vector<const Event*>, Matched> found;
    std::vector<std::pair<Group*, const Matched*>> served;
    std::size_t bytes = 0;
    for (Group* group : touched_) {
        const auto events = std::exchange(group->events, {});
        const bool is_whole = !std::exchange(group->is_passed_over, false);
        auto at = is_whole ? found.find(events) : found.end();
        const bool has_room = bytes <= 2 * batch_bytes + batch_text_bytes;
        if (is_whole && at == found.end() && (has_room || is_within(events, little_bytes))) {
            bytes += bytes_of(events);
            at = found.try_emplace(events, events, history).first;
        }
        if (at != found.end()) {
            served.emplace_back(group, &at->second);
            continue;
        }
        // A copy: watchers leave while they are told.
        for (const auto& watcher : std::vector(group->watchers)) watcher->on_passed_over();
    }
    position_ = std::max(position_, through);
    for (const auto& [group, matched] : served) {
        for (const auto& watcher : std::vector(group->watchers)) watcher->on_changes(*matched);
    }
}

// The history is bounded in changes and in bytes, and others' writes push a quiet watcher's
// position out of it long before its next bookmark is due.
void WatchHub::age_by(const std::vector<statemachine::Ptr<statemachine::Change>>& changes) {
    constexpr statemachine::Limits kept;
    // Ten times what a bookmark costs, so that a crowd of watchers leaves the thread to others.
    constexpr std::chrono::microseconds rest_for_each{100};
    for (const auto& change : changes) {
        aged_bytes_ +=
            std::max(statemachine::footprint(*change), kept.history_bytes / kept.history_changes);
    }
    if (aged_bytes_ < kept.history_bytes / 4) return;
    const auto now = std::chrono::steady_clock::now();
    if (now - told_of_age_at_ < size() * rest_for_each) return;
    aged_bytes_ = 0;
    told_of_age_at_ = now;
    for (const auto& watcher : everyone()) watcher->on_aged();
}

std::vector<std::shared_ptr<WatchHub::Watcher>> WatchHub::everyone() const {
    std::vector<std::shared_ptr<Watcher>> all;
    all.reserve(where_.size());
    for (const auto& [filter, group] : groups_) {
        all.insert(all.end(), group->watchers.begin(), group->watchers.end());
    }
    return all;
}

void WatchHub::tick(std::chrono::steady_clock::time_point now) {
    for (const auto& watcher : everyone()) watcher->on_tick(now);
}

void WatchHub::end_all() {
    for (const auto& watcher : everyone()) watcher->on_end();
}

void WatchHub::stop() {
    stopped_ = true;
    end_all();
}

void WatchHub::advance(Revision applied) { position_ = std::max(position_, applied); }

}  // namespace gavel::api
