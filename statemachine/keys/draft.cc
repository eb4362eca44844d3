#include "statemachine/keys/draft.h"

#include <algorithm>
#include <iterator>

#include "statemachine/keys/long_names.h"

namespace gavel::statemachine {

Ptr<KeyValue> Draft::find(std::string_view key) const {
    const auto at = places_.find(key);
    return at == places_.end() ? keys_.find(key) : changes_[at->second].after;
}

KeyChange& Draft::change_of(std::string_view key) {
    auto at = places_.find(key);
    if (at == places_.end()) {
        const auto before = keys_.find(key);
        at = places_.emplace(std::string(key), changes_.size()).first;
        changes_.push_back({before, before});
    }
    return changes_[at->second];
}

std::uint64_t Draft::put(const PutOperation& operation) {
    return put(operation, marks_after(change_of(operation.key).after, operation.session))->version;
}

Ptr<KeyValue> Draft::put(const PutOperation& operation, const KeyMarks& marks) {
    KeyChange& change = change_of(operation.key);
    change.after = successor(step_, change.after, operation, marks);
    return change.after;
}

std::uint64_t Draft::remove(std::string_view key) {
    const bool exists = find(key) != nullptr;
    // One that is gone already was looked at once more.
    if (exists || places_.contains(key)) visited_ += deletion_weight(key);
    if (exists) change_of(key).after = nullptr;
    return exists ? 1 : 0;
}

std::uint64_t Draft::remove_prefix(std::string_view key) {
    const auto below = names_with(tree_of(key), keys_.limits().deleted_at_once + 1);
    std::uint64_t count = names_a_tree(key) ? 0 : remove(key);
    for (const auto& name : below) count += remove(name);
    return count;
}

std::vector<std::string> Draft::names_with(std::string_view prefix, std::size_t most) const {
    std::vector<std::string> names;
    for (const auto& value : keys_.list(prefix, "", most)) names.push_back(value->key);
    for (auto at = places_.lower_bound(prefix);
         at != places_.end() && at->first.starts_with(prefix); ++at) {
        if (changes_[at->second].before == nullptr) names.push_back(at->first);
    }
    return names;
}

std::size_t Draft::deletable_count(const std::vector<std::string>& names) const {
    std::size_t weight = 0;
    for (std::size_t count = 0; count < names.size(); ++count) {
        weight += deletion_weight(names[count]);
        if (weight > keys_.limits().deleted_at_once) return count;
    }
    return names.size();
}

std::vector<KeyChange> Draft::changes() const {
    std::vector<KeyChange> changes;
    std::ranges::copy_if(changes_, std::back_inserter(changes), &KeyChange::changes_anything);
    return changes;
}

}  // namespace gavel::statemachine
