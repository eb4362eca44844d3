#include "api/watch/filters.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/names.h"
#include "api/request_input.h"

namespace gavel::api {

namespace {

constexpr std::size_t posted_names_max = 10'000;

as::Array names_into(std::vector<std::string>& names, NameCheck check) {
    return {.most = posted_names_max,
            .read_element = [&names, check](const JsonField& name) -> FieldFault {
                if (name.kind != JsonField::Kind::text) return Unfit{"must contain only strings"};
                if (auto unfit = check(name.text)) return *std::move(unfit);
                names.push_back(name.text);
                return std::nullopt;
            }};
}

Result<core::WatchFilter, Problem> parse_posted_filter(std::string_view body) {
    core::WatchFilter filter;
    const BodyField table[] = {{"prefixes", names_into(filter.prefixes, check_key_prefix)},
                               {"keys", names_into(filter.keys, check_key_name)}};
    if (const auto fields = read_body(body, table); !fields) return fields.error();
    if (filter == core::WatchFilter{})
        return bad_field("prefixes", "at least one prefix or key is required");
    filter.tidy();
    return filter;
}

}  // namespace

Result<core::WatchFilter, Problem> parse_watch_filter(const Call& call) {
    if (call.request.method == Method::post) return parse_posted_filter(call.request.body);
    RequestReader request(call);
    core::WatchFilter filter;
    filter.prefixes = request.texts("prefix", check_key_prefix);
    filter.keys = request.texts("key", check_key_name);
    filter.locks = request.texts("locks", check_lock_prefix);
    filter.lock_names = request.texts("lock", check_lock_name);
    filter.members = request.flag("members");
    filter.tidy();
    return request.result(std::move(filter));
}

core::WatchFilter readable_part(const core::WatchFilter& filter,
                                const statemachine::Rights& rights) {
    using statemachine::Realm;
    constexpr statemachine::Verbs read = statemachine::verb::read;
    if (rights.is_operator()) return filter;
    core::WatchFilter part{.members = filter.members && rights.allows(Realm::members, read, {})};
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

core::WatchFilter match_all_filter() { return {.prefixes = {""}, .locks = {""}, .members = true}; }

bool may_read_something(const statemachine::Rights& rights) {
    return readable_part(match_all_filter(), rights) != core::WatchFilter{};
}

statemachine::Revision readable_from(const core::WatchFilter& filter,
                                     const statemachine::Rights& rights) {
    statemachine::Revision oldest = 0;
    for (const auto& key : filter.keys) oldest = std::max(oldest, rights.readable_from(key, false));
    for (const auto& prefix : filter.prefixes)
        oldest = std::max(oldest, rights.readable_from(prefix, true));
    return oldest;
}

statemachine::Permission first_need_of(const core::WatchFilter& filter) {
    using statemachine::Realm;
    using Kind = statemachine::Permission::Kind;
    constexpr statemachine::Verbs read = statemachine::verb::read;
    if (!filter.keys.empty()) return {Kind::name, Realm::config, read, filter.keys.front()};
    if (!filter.prefixes.empty()) return {Kind::some, Realm::config, read, filter.prefixes.front()};
    if (!filter.locks.empty()) return {Kind::some, Realm::locks, read, filter.locks.front()};
    return {Kind::name, Realm::members, read};
}

void bind_to_rights(Call& call, core::WatchFilter requested, const core::WatchFilter& part) {
    AuthContext& auth = call.auth;
    auth.is_partial = part != requested;
    auth.needs.clear();
    auth.filter_rights = auth.principal.rights;
    // There are many streams and most may read their whole filter, so only a partial one is copied.
    auto partial = auth.is_partial ? std::make_shared<const core::WatchFilter>(part) : nullptr;
    auth.keeps_filter = [requested = std::move(requested),
                         partial](const statemachine::Rights& rights) {
        return readable_part(requested, rights) == (partial != nullptr ? *partial : requested);
    };
}

}  // namespace gavel::api
