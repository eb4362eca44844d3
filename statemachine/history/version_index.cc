#include "statemachine/history/version_index.h"

#include <utility>

namespace gavel::statemachine {

std::span<const LogPosition> VersionIndex::add(std::string_view name, LogPosition position,
                                               bool is_deletion) {
    const auto* found = keys_.find(name);
    Key* key = found != nullptr ? found->get() : nullptr;
    if (key == nullptr) {
        auto made = std::make_unique<Key>(std::string(name));
        key = made.get();
        keys_.insert(std::move(made));
    }
    key->positions.push_back(position);
    if (std::exchange(key->ends_in_deletion, is_deletion)) deleted_.erase(name);
    if (is_deletion) deleted_.emplace(key->name, position.revision);
    return {key->positions.data(), key->positions.size()};
}

std::span<const LogPosition> VersionIndex::find(std::string_view name) const {
    const auto* key = keys_.find(name);
    if (key == nullptr) return {};
    return {(*key)->positions.data(), (*key)->positions.size()};
}

void VersionIndex::prefetch(std::span<const std::string_view> keys) const {
    for (const Key* key : keys_.prefetch(keys)) {
        gavel::prefetch(key->name);
        gavel::prefetch(&key->positions.front());
        gavel::prefetch(&key->positions.back());
    }
}

VersionIndex::Removal VersionIndex::plan_removal(std::string_view name, LogPosition position,
                                                 bool is_inclusive) {
    Key& key = **keys_.find(name);
    const std::uint32_t first = key.removed;
    while (key.positions[key.removed] < position) ++key.removed;
    const std::span<const LogPosition> older(key.positions.data() + first, key.removed - first);
    if (is_inclusive) ++key.removed;
    if (first == 0 && key.removed > 0) shrinking_.push_back(&key);
    return {older, key.ends_in_deletion && key.removed == key.positions.size()};
}

void VersionIndex::finish_removals() {
    for (Key* key : shrinking_) {
        auto& positions = key->positions;
        positions.erase(positions.begin(), positions.begin() + std::exchange(key->removed, 0));
        if (positions.empty()) {
            if (key->ends_in_deletion) deleted_.erase(key->name);
            keys_.erase(key->name);
        } else if (positions.size() * 4 <= positions.capacity()) {
            positions.shrink_to_fit();
        }
    }
    shrinking_.clear();
}

}  // namespace gavel::statemachine
