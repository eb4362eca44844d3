#include "api/access/documents.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/access/permission_names.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "base/exhaustive.h"
#include "statemachine/access/rights.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::Realm;

Result<std::vector<JsonField>, Problem> parse_elements(const JsonField& field, std::size_t limit) {
    if (field.kind != JsonField::Kind::array) return bad_field(field.name, "must be an array");
    auto elements = parse_json_array(field.raw, limit);
    if (!elements) return bad_field(field.name, elements.error().why);
    return *std::move(elements);
}

// Parses an array of strings, and keeps only the first occurrence of each.
template <class Check>
Result<std::vector<std::string>, Problem> parse_unique_strings(const JsonField& field,
                                                               Check check) {
    const auto elements = parse_elements(field, statemachine::listed_per_identity_max);
    if (!elements) return elements.error();
    std::vector<std::string> strings;
    for (const JsonField& element : *elements) {
        if (element.kind != JsonField::Kind::text)
            return bad_field(field.name, "must be an array of strings");
        std::string text = element.text;
        if (const auto invalid = check(text)) return bad_field(field.name, invalid->why);
        if (std::ranges::count(strings, text) == 0) strings.push_back(std::move(text));
    }
    return strings;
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

std::optional<Unfit> check_rule_name(Realm realm, std::string_view name) {
    if (name.empty()) return std::nullopt;
    if (name.ends_with('*'))
        return Unfit{
            R"(wildcards are not supported; "app/" covers everything under app, and "" covers everything)"};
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

Result<statemachine::Rule, Problem> parse_rule(const JsonField& element) {
    const Problem malformed = bad_field(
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
    if (const auto invalid = check_rule_name(rule.realm, target.text))
        return bad_field(target.name, invalid->why);
    rule.name = target.text;
    rule.is_template = rule.name.find(statemachine::identity_placeholder) != std::string::npos;
    const auto verb_names = parse_elements(allowed, 16);
    if (!verb_names) return verb_names.error();
    for (const JsonField& verb_name : *verb_names) {
        if (auto problem = add_verb(verb_name, rule)) return *std::move(problem);
    }
    if (rule.verbs == 0) return bad_field("allow", "must not be empty");
    if ((rule.verbs & statemachine::verb::backup) != 0 && !rule.name.empty()) {
        return bad_field("allow",
                         R"(a backup contains all data, so the verb backup requires "config": "")");
    }
    return rule;
}

// Omits the name and the revision, so that a client can send back a document that it has read.
Result<std::vector<JsonField>, Problem> parse_writable_fields(const std::string& name,
                                                              std::string_view body) {
    auto fields = parse_json_object(body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    for (const JsonField& field : *fields) {
        if (field.name == "name" && field.text != name)
            return bad_field("name", "must match the name in the path, " + name);
    }
    std::erase_if(*fields, [](const JsonField& field) {
        return field.name == "name" || field.name == "revision";
    });
    return *std::move(fields);
}

}  // namespace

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

Result<statemachine::Policy, Problem> parse_policy(const std::string& name, std::string_view body) {
    static_assert(fields_of<statemachine::Policy> == 5);
    const auto fields = parse_writable_fields(name, body);
    if (!fields) return fields.error();
    statemachine::Policy policy{.name = name};
    for (const JsonField& field : *fields) {
        if (field.name == "operator") {
            if (field.kind != JsonField::Kind::boolean)
                return bad_field("operator", "must be true or false");
            policy.is_operator = field.raw == "true";
            continue;
        }
        if (field.name == "limits") {
            if (auto problem = parse_allowance(field, policy.allowance)) return *std::move(problem);
            continue;
        }
        if (field.name != "rules")
            return bad_field(field.name, "unknown field; valid fields: rules, operator, limits");
        const auto elements = parse_elements(field, statemachine::rules_per_policy_max);
        if (!elements) return elements.error();
        for (const JsonField& element : *elements) {
            auto rule = parse_rule(element);
            if (!rule) return rule.error();
            policy.rules.push_back(*std::move(rule));
        }
    }
    return policy;
}

Result<statemachine::Identity, Problem> parse_identity(const std::string& name,
                                                       std::string_view body) {
    static_assert(fields_of<statemachine::Identity> == 6);
    const auto fields = parse_writable_fields(name, body);
    if (!fields) return fields.error();
    statemachine::Identity identity{.name = name};
    for (const JsonField& field : *fields) {
        if (field.name == "limits") {
            if (auto problem = parse_allowance(field, identity.allowance))
                return *std::move(problem);
        } else if (field.name == "policies" || field.name == "certificates") {
            const bool are_policies = field.name == "policies";
            auto strings = are_policies ? parse_unique_strings(field, check_access_name)
                                        : parse_unique_strings(field, check_certificate_name);
            if (!strings) return strings.error();
            (are_policies ? identity.policies : identity.certificates) = *std::move(strings);
        } else if (field.name != "effective_limits" && field.name != "usage") {
            return bad_field(field.name,
                             "unknown field; valid fields: policies, certificates, limits");
        }
    }
    return identity;
}

void write_rule(JsonWriter& json, const statemachine::Rule& rule) {
    json.open('{');
    if (rule.realm == Realm::members) {
        json.text("members", (rule.verbs & statemachine::verb::write) != 0 ? "write" : "read");
    } else {
        json.text(realm_name(rule.realm), rule.name).texts("allow", verb_names_of(rule.verbs));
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
    write_account(json, services, account);
    json.number("revision", identity.revision).close('}');
}

}  // namespace gavel::api
