#include "core/watch/watch_filter.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace gavel::core {
namespace {

bool any_prefix(const std::vector<std::string>& prefixes, std::string_view name) {
    const auto behind = std::upper_bound(prefixes.begin(), prefixes.end(), name);
    return behind != prefixes.begin() && name.starts_with(*std::prev(behind));
}

// What a prefix covers stands right behind it.
void keep_shortest(std::vector<std::string>& prefixes) {
    std::sort(prefixes.begin(), prefixes.end());
    std::vector<std::string> kept;
    for (std::string& prefix : prefixes) {
        if (kept.empty() || !prefix.starts_with(kept.back())) kept.push_back(std::move(prefix));
    }
    prefixes = std::move(kept);
}

void tidy_names(std::vector<std::string>& prefixes, std::vector<std::string>& names) {
    keep_shortest(prefixes);
    std::erase_if(names, [&](const std::string& name) { return any_prefix(prefixes, name); });
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
}

}  // namespace

std::vector<statemachine::Selector> WatchFilter::selectors() const {
    using Kind = Subject::Kind;
    std::vector<statemachine::Selector> all;
    if (members) all.push_back({{Kind::member, {}}, false});
    const auto include = [&all](Kind kind, const std::vector<std::string>& names, bool is_prefix) {
        for (const std::string& name : names) all.push_back({{kind, name}, is_prefix});
    };
    include(Kind::key, prefixes, true);
    include(Kind::key, keys, false);
    include(Kind::lock, locks, true);
    include(Kind::lock, lock_names, false);
    return all;
}

statemachine::Revision WatchFilter::history_floor(const statemachine::Machine& state) const {
    statemachine::Revision floor = 0;
    for (const auto& [subject, is_prefix] : selectors())
        floor = std::max(floor, state.history_floor(subject, is_prefix));
    return floor;
}

void WatchFilter::tidy() {
    tidy_names(prefixes, keys);
    tidy_names(locks, lock_names);
}

bool WatchFilter::matches_lock(std::string_view name) const {
    return any_prefix(locks, name) ||
           std::binary_search(lock_names.begin(), lock_names.end(), name);
}

bool WatchFilter::matches(const statemachine::EventBody& body) const {
    const auto [kind, name] = subject_of(body);
    if (kind == Subject::Kind::member) return members;
    if (kind == Subject::Kind::lock) return matches_lock(name);
    return any_prefix(prefixes, name) || std::binary_search(keys.begin(), keys.end(), name);
}

}  // namespace gavel::core
