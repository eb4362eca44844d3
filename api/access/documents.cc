#include "api/access/documents.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "api/access/limits.h"
#include "api/access/permission_names.h"
#include "api/consul/agent.h"
#include "base/exhaustive.h"
#include "statemachine/access/rights.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::Allowance;
using statemachine::IdentityUsage;
using statemachine::Realm;

struct LimitField {
    std::string_view name{};
    std::uint64_t Allowance::* limit{};
    std::uint64_t IdentityUsage::* used{};  // This is null if each member enforces the limit.
};

constexpr std::array limit_fields{
    LimitField{"rate", &Allowance::rate},
    LimitField{"sessions", &Allowance::sessions, &IdentityUsage::sessions},
    LimitField{"idempotency_keys", &Allowance::idempotency_keys, &IdentityUsage::idempotency_keys},
    LimitField{"waits", &Allowance::waits, &IdentityUsage::waits},
    LimitField{"streams", &Allowance::streams},
    LimitField{"locks", &Allowance::locks, &IdentityUsage::locks},
    LimitField{"lock_bytes", &Allowance::lock_bytes, &IdentityUsage::lock_bytes},
    LimitField{"lock_delays", &Allowance::lock_delays, &IdentityUsage::lock_delays},
    LimitField{"clients", &Allowance::clients, &IdentityUsage::clients},
    LimitField{"tokens", &Allowance::tokens, &IdentityUsage::tokens},
    LimitField{"registrations", &Allowance::registrations}};
static_assert(fields_of<Allowance> == limit_fields.size());

constexpr std::uint64_t allowance_max = 1'000'000'000;

// A document's `limits` replace all of its former limits.
as::Custom limits_into(Allowance& allowance) {
    return [&allowance](const JsonField& field) -> FieldFault {
        const auto limits = parse_json_object(field.raw);
        if (!limits) return Unfit{"must be an object"};
        allowance = {};
        const auto row_of = [&](const LimitField& known) {
            return BodyField{known.name, as::Count{allowance.*known.limit, allowance_max}};
        };
        const auto table = std::apply(
            [&](const auto&... known) { return std::array{row_of(known)...}; }, limit_fields);
        return read_fields(*limits, table, {.if_unknown = "unknown limit; valid limits:"});
    };
}

std::optional<std::uint64_t> use_of_limit(const LimitField& field, const Services& services,
                                          const IdentityAccount& account) {
    if (field.used != nullptr) return account.usage.*field.used;
    const statemachine::IdentityId id = account.rights->id();
    if (field.limit == &Allowance::streams) return services.rate_limiter.streams.count_of(id);
    if (field.limit == &Allowance::registrations) return services.agent.count_of(id);
    return std::nullopt;
}

// Reads an array of strings, and keeps only the first occurrence of each.
template <class Check>
as::Array unique_strings_into(std::vector<std::string>& strings, Check check) {
    const auto add = [&strings, check](const JsonField& element) -> FieldFault {
        if (element.kind != JsonField::Kind::text) return Unfit{"must be an array of strings"};
        std::string text = element.text;
        if (auto invalid = check(text)) return invalid;
        if (std::ranges::count(strings, text) == 0) strings.push_back(std::move(text));
        return std::nullopt;
    };
    return {statemachine::listed_per_identity_max, add};
}

// This also converts a DNS name to lower case, which is the form used for lookups.
std::optional<Unfit> check_certificate_name(std::string& name) {
    if (auto invalid = check_label(name)) return invalid;
    if (name.starts_with("dns:")) name = lower(name);
    for (const std::string_view kind : {"uri:", "dns:", "cn:"}) {
        if (name.starts_with(kind) && name.size() > kind.size()) return std::nullopt;
    }
    return Unfit{"each entry must have the form uri:URI, dns:NAME or cn:NAME"};
}

std::optional<Unfit> check_rule_name(Realm realm, std::string_view name,
                                     statemachine::FormatLevel level) {
    // Until the upgrade is finalised, clients may also talk to members that do not know "*".
    if (name == all_names || (name.empty() && level < statemachine::one_holder_level))
        return std::nullopt;
    if (name.empty()) return Unfit{R"(must not be empty; "*" covers everything)"};
    if (name.ends_with('*'))
        return Unfit{
            R"(wildcards are not supported; "app/" covers everything under app, and "*" alone covers everything)"};
    const bool is_key = realm == Realm::config;
    if (auto invalid = is_key ? check_key_prefix(name) : check_lock_prefix(name)) return invalid;
    if (name.ends_with('/')) name.remove_suffix(1);
    return is_key ? check_key_name(name) : check_lock_name(name);
}

std::optional<Problem> add_verb(const JsonField& verb_name, statemachine::Rule& rule) {
    const statemachine::Verbs valid_verbs = verbs_of(rule.realm);
    const statemachine::Verbs named =
        verb_name.kind == JsonField::Kind::text ? parse_verb(verb_name.text) : 0;
    if ((named & valid_verbs) == 0) {
        return bad_field("rules", "a verb for " + std::string(realm_name(rule.realm)) +
                                      " must be " + describe_verbs(valid_verbs));
    }
    rule.verbs |= named;
    return std::nullopt;
}

Result<statemachine::Rule, Problem> parse_rule(const JsonField& element,
                                               statemachine::FormatLevel level) {
    Problem malformed = bad_field(
        "rules",
        R"(each rule must be {"config": NAME, "allow": [VERB, …]}, the same with "locks", or {"members": VERB})");
    const auto fields = parse_json_object(element.raw);
    if (!fields || fields->empty()) return malformed;
    const bool begins_with_verbs = fields->front().name == "allow";
    const JsonField& target = begins_with_verbs ? fields->back() : fields->front();
    const JsonField& allowed = begins_with_verbs ? fields->front() : fields->back();
    const auto realm = parse_realm(target.name);
    if (!realm || target.kind != JsonField::Kind::text) return malformed;
    statemachine::Rule rule{.realm = *realm};
    if (rule.realm == Realm::members) {
        if (fields->size() != 1) return malformed;
        // Write implies read, because the responses to membership changes list the members anyway.
        rule.verbs = statemachine::verb::read;
        if (auto problem = add_verb(target, rule)) return *std::move(problem);
        return rule;
    }
    if (fields->size() != 2 || allowed.name != "allow") return malformed;
    if (const auto invalid = check_rule_name(rule.realm, target.text, level))
        return bad_field(target.name, invalid->why);
    if (target.text != all_names) rule.name = target.text;
    rule.is_template = rule.name.contains(statemachine::identity_placeholder);
    const auto add = [&rule](const JsonField& verb_name) { return add_verb(verb_name, rule); };
    const BodyField verbs[] = {
        {"allow", as::Array{.most = 16, .read_element = add, .may_be_empty = false}}};
    if (auto problem = read_rows(*fields, verbs)) return *std::move(problem);
    if ((rule.verbs & statemachine::verb::backup) != 0 && !rule.name.empty()) {
        return bad_field(
            "allow", R"(a backup contains all data, so the verb backup requires "config": "*")");
    }
    return rule;
}

// Returns an empty text if the name looks intended.
std::string_view rule_name_mistake(const std::string& name) {
    const std::string segments = '/' + name + '/';
    for (const std::string_view wildcard : {"/+/", "/*/", "/**/"}) {
        if (segments.contains(wildcard))
            return "has a wildcard, which is not supported; use a prefix or ${identity}";
    }
    return quoting_mistake(name);
}

Problem mistaken_name(std::string_view field, const std::string& name, std::string_view mistake) {
    return bad_field(field, "the name '" + name + "' " + std::string(mistake));
}

}  // namespace

void write_allowance(JsonWriter& json, const Allowance& allowance) {
    json.open('{');
    for (const LimitField& field : limit_fields) {
        if (allowance.*field.limit != 0) json.number(field.name, allowance.*field.limit);
    }
    json.close('}');
}

IdentityAccount account_of(const statemachine::Machine& state,
                           statemachine::Ptr<statemachine::Rights> rights) {
    const IdentityUsage usage = state.usage_of(rights->id());
    return {std::move(rights), usage};
}

std::vector<ResourceUse> resource_uses(const Services& services, const IdentityAccount& account) {
    std::vector<ResourceUse> uses;
    uses.reserve(limit_fields.size());
    for (const LimitField& field : limit_fields) {
        uses.push_back({field.name, account.rights->allowance().*field.limit,
                        use_of_limit(field, services, account)});
    }
    return uses;
}

void write_account(JsonWriter& json, const Services& services, const IdentityAccount& account) {
    write_allowance(json.key("effective_limits"), account.rights->allowance());
    json.key("usage").open('{');
    for (const ResourceUse& use : resource_uses(services, account)) {
        if (use.used) json.number(use.resource, *use.used);
    }
    json.close('}');
}

Result<JsonFields, Problem> parse_writable_fields(const std::string& name, std::string_view body) {
    auto fields = parse_body(body);
    if (!fields) return fields;
    for (const JsonField& field : *fields) {
        if (field.name == "name" && field.text != name)
            return bad_field("name", "must match the name in the path, " + name);
    }
    std::erase_if(*fields, [](const JsonField& field) {
        return field.name == "name" || field.name == "revision" ||
               field.name == "effective_limits" || field.name == "usage";
    });
    return fields;
}

std::optional<Unfit> check_access_name(std::string_view name) {
    const auto is_alphanumeric = [](char c) { return is_digit(c) || (c >= 'a' && c <= 'z'); };
    const auto is_allowed = [&](char c) {
        return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
    };
    if (!name.empty() && name.size() <= statemachine::access_name_bytes_max &&
        is_alphanumeric(name.front()) && std::ranges::all_of(name, is_allowed)) {
        return std::nullopt;
    }
    return Unfit{
        "a name must have 1 to 63 characters from a-z, 0-9, '-', '_' and '.', and start with a "
        "letter or digit"};
}

Result<statemachine::Policy, Problem> with_fields(statemachine::Policy policy,
                                                  const JsonFields& fields,
                                                  statemachine::FormatLevel level) {
    static_assert(fields_of<statemachine::Policy> == 5);
    const bool has_rules = find_field(fields, "rules") != nullptr;
    if (policy.is_operator && has_rules && find_field(fields, "operator") == nullptr) {
        return bad_field("operator",
                         "is required, because " + policy.name +
                             " is an administrator's policy, which rules do not restrict");
    }
    if (has_rules) policy.rules.clear();
    const auto add_rule = [&](const JsonField& element) -> FieldFault {
        auto rule = parse_rule(element, level);
        if (!rule) return rule.error();
        policy.rules.push_back(*std::move(rule));
        return std::nullopt;
    };
    const BodyField table[] = {
        {"rules", as::Array{statemachine::rules_per_policy_max, add_rule}},
        {"operator", as::Flag{policy.is_operator}},
        {"limits", limits_into(policy.allowance)},
    };
    if (auto problem = read_fields(fields, table)) return *std::move(problem);
    return policy;
}

Result<statemachine::Identity, Problem> with_fields(statemachine::Identity identity,
                                                    const JsonFields& fields,
                                                    statemachine::FormatLevel) {
    static_assert(fields_of<statemachine::Identity> == 8);
    if (find_field(fields, "policies") != nullptr) identity.policies.clear();
    if (find_field(fields, "certificates") != nullptr) identity.certificates.clear();
    const BodyField table[] = {
        {"policies", unique_strings_into(identity.policies, check_access_name)},
        {"certificates", unique_strings_into(identity.certificates, check_certificate_name)},
        {"limits", limits_into(identity.allowance)},
    };
    if (auto problem = read_fields(fields, table)) return *std::move(problem);
    return identity;
}

void write_rule(JsonWriter& json, const statemachine::Rule& rule) {
    json.open('{');
    if (rule.realm == Realm::members) {
        json.text("members", (rule.verbs & statemachine::verb::write) != 0 ? "write" : "read");
    } else {
        json.text(realm_name(rule.realm), rule.name.empty() ? all_names : rule.name);
        json.texts("allow", verb_names_of(rule.verbs));
    }
    json.close('}');
}

void write_document(JsonWriter& json, const statemachine::Policy& policy) {
    json.open('{')
        .text("name", policy.name)
        .flag("operator", policy.is_operator)
        .key("rules")
        .open('[');
    for (const auto& rule : policy.rules) write_rule(json, rule);
    json.close(']');
    if (policy.allowance != statemachine::Allowance{})
        write_allowance(json.key("limits"), policy.allowance);
    json.number("revision", policy.revision).close('}');
}

void write_document(JsonWriter& json, const Services& services, const IdentityAccount& account) {
    const statemachine::Identity& identity = account.rights->identity();
    json.open('{').text("name", identity.name).texts("policies", identity.policies);
    json.texts("certificates", identity.certificates);
    write_allowance(json.key("limits"), identity.allowance);
    if (const auto& person = identity.person)
        json.text("issuer", person->issuer).text("subject", person->subject);
    write_account(json, services, account);
    json.number("revision", identity.revision).close('}');
}

std::string_view quoting_mistake(std::string_view name) {
    if (name.starts_with(' ') || name.ends_with(' '))
        return "begins or ends with a blank; remove it";
    const auto is_quoted = [&](char quote) {
        return name.size() > 1 && name.starts_with(quote) && name.ends_with(quote);
    };
    return is_quoted('"') || is_quoted('\'') ? "is enclosed in quotes; remove them" : "";
}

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
