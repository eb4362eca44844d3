#include "api/access/mistaken_names.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "api/access/permission_names.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

// These return an empty text if the name looks intended.
std::string_view quoting_mistake(std::string_view name) {
    if (name.starts_with(' ') || name.ends_with(' '))
        return "begins or ends with a blank; remove it";
    const auto is_quoted = [&](char quote) {
        return name.size() > 1 && name.starts_with(quote) && name.ends_with(quote);
    };
    return is_quoted('"') || is_quoted('\'') ? "is enclosed in quotes; remove them" : "";
}

std::string_view rule_name_mistake(const std::string& name) {
    const std::string segments = '/' + name + '/';
    for (const std::string_view wildcard : {"/+/", "/*/", "/**/"}) {
        if (segments.find(wildcard) != std::string::npos)
            return "has a wildcard, which is not supported; use a prefix or ${identity}";
    }
    return quoting_mistake(name);
}

Problem mistaken_name(std::string_view field, const std::string& name, std::string_view mistake) {
    return bad_field(field, "the name '" + name + "' " + std::string(mistake));
}

}  // namespace

std::optional<Problem> reject_mistaken_names(const statemachine::Policy& policy,
                                             const statemachine::AccessState& stored) {
    const auto before = stored.policies.find(policy.name);
    for (const statemachine::Rule& rule : policy.rules) {
        const std::string_view mistake = rule_name_mistake(rule.name);
        if (mistake.empty()) continue;
        if (before == stored.policies.end() ||
            std::ranges::count(before->second->rules, rule.name, &statemachine::Rule::name) == 0)
            return mistaken_name(realm_name(rule.realm), rule.name, mistake);
    }
    return std::nullopt;
}

std::optional<Problem> reject_mistaken_names(const statemachine::Identity& identity,
                                             const statemachine::AccessState& stored) {
    for (const std::string& name : identity.certificates) {
        const std::string_view mistake =
            quoting_mistake(std::string_view(name).substr(name.find(':') + 1));
        if (!mistake.empty() && !stored.certificates.contains(name))
            return mistaken_name("certificates", name, mistake);
    }
    return std::nullopt;
}

}  // namespace gavel::api
