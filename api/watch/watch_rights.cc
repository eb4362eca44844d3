#include "api/watch/watch_rights.h"

#include <memory>
#include <utility>

namespace gavel::api {

WatchFilter readable_part(const WatchFilter& filter, const statemachine::Rights& rights) {
    using statemachine::Realm;
    constexpr statemachine::Verbs read = statemachine::verb::read;
    if (rights.is_operator()) return filter;
    WatchFilter part{.members = filter.members && rights.allows(Realm::members, read, {})};
    for (const auto& key : filter.keys) {
        if (rights.allows(Realm::config, read, key)) part.keys.push_back(key);
    }
    for (const auto& lock : filter.lock_names) {
        if (rights.allows(Realm::locks, read, lock)) part.lock_names.push_back(lock);
    }
    for (const auto& prefix : filter.prefixes) {
        for (auto& range : rights.scope(Realm::config, read, prefix)) {
            (range.is_prefix ? part.prefixes : part.keys).push_back(std::move(range.text));
        }
    }
    for (const auto& prefix : filter.locks) {
        for (auto& range : rights.scope(Realm::locks, read, prefix)) {
            (range.is_prefix ? part.locks : part.lock_names).push_back(std::move(range.text));
        }
    }
    part.tidy();
    return part;
}

WatchFilter all_there_is() { return {.prefixes = {""}, .locks = {""}, .members = true}; }

bool may_read_something(const statemachine::Rights& rights) {
    return readable_part(all_there_is(), rights) != WatchFilter{};
}

statemachine::Need first_need_of(const WatchFilter& filter) {
    using statemachine::Realm;
    using Kind = statemachine::Need::Kind;
    constexpr statemachine::Verbs read = statemachine::verb::read;
    if (!filter.keys.empty()) return {Kind::name, Realm::config, read, filter.keys.front()};
    if (!filter.prefixes.empty()) return {Kind::some, Realm::config, read, filter.prefixes.front()};
    if (!filter.locks.empty()) return {Kind::some, Realm::locks, read, filter.locks.front()};
    return {Kind::name, Realm::members, read};
}

void bind_to_rights(Call& call, WatchFilter asked, const WatchFilter& part) {
    Pass& pass = call.pass;
    pass.is_partial = part != asked;
    pass.needs.clear();
    pass.fitted = pass.who.rights;
    // Streams are many, and most see all that they ask for.
    auto other = pass.is_partial ? std::make_shared<const WatchFilter>(part) : nullptr;
    pass.still_fits = [asked = std::move(asked), other](const statemachine::Rights& rights) {
        return readable_part(asked, rights) == (other != nullptr ? *other : asked);
    };
}

}  // namespace gavel::api
