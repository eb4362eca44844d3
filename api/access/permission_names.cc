#include "api/access/permission_names.h"

#include <algorithm>
#include <array>

namespace gavel::api {
namespace {

constexpr std::array<std::string_view, 3> realm_names{"config", "locks", "members"};
// The names are in the order of their bits.
constexpr std::array<std::string_view, 8> verb_names{"read",  "write",  "acquire", "break",
                                                     "quota", "schema", "history", "backup"};

}  // namespace

std::string_view realm_name(statemachine::Realm realm) {
    return realm_names.at(static_cast<std::size_t>(realm));
}

std::optional<statemachine::Realm> parse_realm(std::string_view name) {
    const auto* found = std::ranges::find(realm_names, name);
    if (found == realm_names.end()) return std::nullopt;
    return static_cast<statemachine::Realm>(found - realm_names.begin());
}

std::vector<std::string_view> verb_names_of(statemachine::Verbs verbs) {
    std::vector<std::string_view> names;
    for (std::size_t bit = 0; bit < verb_names.size(); ++bit) {
        if ((verbs >> bit & 1U) != 0) names.push_back(verb_names[bit]);
    }
    return names;
}

statemachine::Verbs parse_verb(std::string_view name) {
    const auto* found = std::ranges::find(verb_names, name);
    if (found == verb_names.end()) return 0;
    return static_cast<statemachine::Verbs>(1U << (found - verb_names.begin()));
}

std::string describe_verbs(statemachine::Verbs verbs) {
    const auto names = verb_names_of(verbs);
    std::string text;
    for (std::size_t i = 0; i < names.size(); ++i) {
        text.append(i == 0 ? "" : i + 1 == names.size() ? " or " : ", ").append(names[i]);
    }
    return text;
}

std::string describe_missing_right(const statemachine::Denied& denied) {
    const std::string verbs = describe_verbs(denied.verbs);
    const std::string realm(realm_name(denied.realm));
    if (denied.realm == statemachine::Realm::members) return verbs + " on members";
    if (!denied.is_prefix) return verbs + " on " + realm + " '" + denied.name + "'";
    return verbs + " on " + realm + (denied.name.empty() ? "" : " under '" + denied.name + "'");
}

}  // namespace gavel::api
