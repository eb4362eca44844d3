#include "api/watch/watch_hub.h"

#include <algorithm>
#include <utility>

#include "statemachine/history/changes.h"

namespace gavel::api {

using statemachine::Event;
using statemachine::Revision;

struct WatchHub::Group {
    core::WatchFilter filter{};
    std::vector<std::shared_ptr<Watcher>> watchers{};
    // The seats are those of its keys, lock names, prefixes, locks and members, in that order.
    std::vector<Entry::iterator> seats{};
    std::vector<Selections::List> lists{};  // Of the present batch.
};

WatchHub::WatchHub() = default;
WatchHub::~WatchHub() = default;

WatchHub::Group& WatchHub::group_of(core::WatchFilter filter) {
    // Equal wishes make one group, however they were written.
    filter.tidy();
    auto& group = groups_[filter];
    if (group == nullptr) {
        group = std::make_unique<Group>();
        auto& seats = group->seats;
        const auto sit_in = [&](Entry& entry) {
            seats.push_back(entry.insert(entry.end(), group.get()));
        };
        for (const auto& key : filter.keys) sit_in(by_key_[key]);
        for (const auto& name : filter.lock_names) sit_in(by_lock_name_[name]);
        for (const auto& prefix : filter.prefixes) sit_in(by_prefix_.at(prefix));
        for (const auto& prefix : filter.locks) sit_in(by_lock_.at(prefix));
        if (filter.members) sit_in(of_members_);
        names_ += filter.names();
        group->filter = std::move(filter);
    }
    return *group;
}

void WatchHub::erase(Group& group) {
    const core::WatchFilter filter = std::move(group.filter);
    names_ -= filter.names();
    auto seat = group.seats.begin();
    const auto leave_name = [&seat](Index& index, const std::string& name) {
        const auto at = index.find(name);
        at->second.erase(*seat++);
        if (at->second.empty()) index.erase(at);
    };
    for (const auto& key : filter.keys) leave_name(by_key_, key);
    for (const auto& name : filter.lock_names) leave_name(by_lock_name_, name);
    const auto leave = [&seat](PrefixIndex& index, const std::string& prefix) {
        Entry& entry = index.at(prefix);
        entry.erase(*seat++);
        if (entry.empty()) index.forget(prefix);
    };
    for (const auto& prefix : filter.prefixes) leave(by_prefix_, prefix);
    for (const auto& prefix : filter.locks) leave(by_lock_, prefix);
    if (filter.members) of_members_.erase(*seat);
    groups_.erase(filter);
}

bool WatchHub::has_room_for(const core::WatchFilter& tidy) const {
    const std::size_t names = tidy.names();
    return names <= few_names || names_ + names <= names_max || groups_.contains(tidy);
}

void WatchHub::add(core::WatchFilter filter, std::shared_ptr<Watcher> watcher,
                   Attention attention) {
    Group& group = group_of(std::move(filter));
    const auto token = watcher->token();
    where_[watcher.get()] = {&group, std::move(attention), group.watchers.size(), token};
    if (token) by_token_[*token].insert(watcher.get());
    if (token && !access_->tokens.contains(*token)) new_tokens_.insert(*token);
    group.watchers.push_back(std::move(watcher));
}

void WatchHub::remove(const Watcher* watcher) {
    const auto at = where_.find(watcher);
    if (at == where_.end()) return;
    if (const auto token = at->second.token) {
        auto& others = by_token_.at(*token);
        others.erase(watcher);
        if (others.empty()) {
            by_token_.erase(*token);
            new_tokens_.erase(*token);
        }
    }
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

// Thousands of filters may share an entry, so the event is noted for the entry and not for each.
void WatchHub::note(const Entry& groups) {
    if (groups.empty()) return;
    const auto [entry, is_new] = list_of_entry_.try_emplace(&groups);
    if (is_new) {
        entry->second = selections_.new_list();
        for (Group* group : groups) {
            if (group->lists.empty()) touched_.push_back(group);
            group->lists.push_back(entry->second);
        }
    }
    selections_.append_last_event(entry->second);
}

void WatchHub::match(const Event& event) {
    selections_.add(event);
    const auto [kind, name] = core::subject_of(event.body);
    if (kind == core::Subject::Kind::member) return note(of_members_);
    const auto note_it = [this](const Entry& groups) { note(groups); };
    const bool is_lock = kind == core::Subject::Kind::lock;
    const Index& by_name = is_lock ? by_lock_name_ : by_key_;
    const auto at = by_name.find(name);
    if (at != by_name.end()) note(at->second);
    (is_lock ? by_lock_ : by_prefix_).visit_prefixes_of(name, note_it);
}

void WatchHub::on_changes(const std::vector<statemachine::Ptr<statemachine::Change>>& changes,
                          core::HistoryId history) {
    Revision through = position_;
    for (const auto& change : changes) {
        for (const auto& event : change->events) match(event);
        through = std::max(through, change->revision);
    }
    hand_out(history, through);
    selections_ = {};
    // clear() would walk the buckets of the largest batch.
    list_of_entry_ = decltype(list_of_entry_)();
    touched_.clear();
    for (Group* group : std::exchange(emptied_, {})) {
        if (group->watchers.empty()) erase(*group);
    }
    age_by(changes);
}

// The watchers are copied: they leave while they are told.
void WatchHub::hand_out(core::HistoryId history, Revision through) {
    std::vector<std::pair<Group*, const Matched*>> served;
    for (Group* group : touched_) {
        if (const Matched* matched = selections_.unite(std::exchange(group->lists, {}), history)) {
            served.emplace_back(group, matched);
            continue;
        }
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
    // A quiet stream gets a bookmark whenever a quarter of the history has passed, so that it can
    // still resume.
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

void WatchHub::on_access_changed(statemachine::Ptr<statemachine::AccessState> access) {
    const auto before = std::exchange(access_, std::move(access));
    // A token that was created and revoked between the two states is in neither.
    auto tokens = std::exchange(new_tokens_, {});
    if (before->switched != access_->switched || !before->rights.is_copy_of(access_->rights)) {
        for (const auto& watcher : everyone()) watcher->on_access_changed();
        return;
    }
    for (const auto token : before->tokens.keys_missing_in(access_->tokens)) tokens.insert(token);
    std::vector<std::shared_ptr<Watcher>> affected;
    for (const auto token : tokens) {
        const auto found = by_token_.find(token);
        if (found == by_token_.end() || access_->tokens.contains(token)) continue;
        for (const Watcher* watcher : found->second) {
            const Place& place = where_.at(watcher);
            affected.push_back(place.group->watchers[place.index]);
        }
    }
    for (const auto& watcher : affected) watcher->on_access_changed();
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
