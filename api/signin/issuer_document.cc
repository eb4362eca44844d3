#include "api/signin/issuer_document.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "api/durations.h"
#include "api/resources/resources.h"
#include "api/signin/claim_rules.h"
#include "api/signin/json_fields.h"
#include "api/signin/key_set.h"
#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

constexpr std::chrono::milliseconds default_sign_in_ttl = std::chrono::minutes(15);

bool is_issuer_text(const JsonField& field) {
    return signin::is_plain_text(field, statemachine::issuer_text_bytes_max) && !field.text.empty();
}

std::string issuer_text_requirement() {
    return "must be a string of 1 to " + std::to_string(statemachine::issuer_text_bytes_max) +
           " bytes without control characters";
}

std::optional<Unfit> parse_claim_patterns(const JsonField& field, statemachine::ClaimRule& rule) {
    const auto patterns = parse_json_object(field.raw);
    if (!patterns || patterns->size() > statemachine::claims_per_rule_max) {
        return Unfit{"claims must be an object with at most " +
                     std::to_string(statemachine::claims_per_rule_max) + " fields"};
    }
    for (const JsonField& pattern : *patterns) {
        if (!is_issuer_text({.kind = JsonField::Kind::text, .text = pattern.name}))
            return Unfit{"the name of a claim " + issuer_text_requirement()};
        if (!is_issuer_text(pattern))
            return Unfit{"the pattern for " + pattern.name + ' ' + issuer_text_requirement()};
        rule.claims.push_back({pattern.name, pattern.text});
    }
    // A client that reorders these fields must not alter the rule, which would revoke tokens.
    std::ranges::sort(rule.claims, {}, &statemachine::ClaimPattern::claim);
    return std::nullopt;
}

Result<statemachine::ClaimRule, Unfit> parse_claim_rule(const JsonField& element) {
    static_assert(fields_of<statemachine::ClaimRule> == 2);
    const Unfit malformed{R"(a rule must be {"claims": {CLAIM: PATTERN, …}, "identity": NAME})"};
    const auto fields = parse_json_object(element.raw);
    if (!fields) return malformed;
    statemachine::ClaimRule rule;
    for (const JsonField& field : *fields) {
        if (field.name == "claims") {
            if (auto invalid = parse_claim_patterns(field, rule)) return *std::move(invalid);
        } else if (field.name == "identity") {
            if (!is_issuer_text(field)) return Unfit{"the identity " + issuer_text_requirement()};
            rule.identity = field.text;
        } else {
            return malformed;
        }
    }
    if (rule.identity.empty()) return malformed;
    if (auto invalid = signin::check_claim_rule(rule)) return *std::move(invalid);
    return rule;
}

std::optional<Problem> parse_claim_rules(const JsonField& field, statemachine::Issuer& issuer) {
    const auto elements = parse_json_array(field.raw, statemachine::rules_per_issuer_max);
    if (!elements) return bad_field("rules", elements.error().why);
    for (const JsonField& element : *elements) {
        auto rule = parse_claim_rule(element);
        if (!rule) {
            return bad_field("rules", "rule " + std::to_string(issuer.rules.size() + 1) + ": " +
                                          rule.error().why);
        }
        issuer.rules.push_back(*std::move(rule));
    }
    return std::nullopt;
}

std::optional<Problem> parse_issuer_field(const JsonField& field, statemachine::Issuer& issuer) {
    if (field.name == "rules") return parse_claim_rules(field, issuer);
    if (field.name == "issuer" || field.name == "audience") {
        if (!is_issuer_text(field)) return bad_field(field.name, issuer_text_requirement());
        (field.name == "issuer" ? issuer.issuer : issuer.audience) = field.text;
    } else if (field.name == "keys") {
        auto keys = signin::normalise_key_set(field.raw);
        if (!keys) return bad_field("keys", keys.error().why);
        issuer.keys = *std::move(keys);
    } else if (field.name == "token_ttl") {
        const auto ttl =
            duration_field(field, std::chrono::seconds(1),
                           std::chrono::milliseconds(statemachine::sign_in_ttl_ms_max));
        if (!ttl) return ttl.error();
        issuer.token_ttl = ttl->count();
    } else if (field.name == "name") {
        if (field.text != issuer.name)
            return bad_field("name", "must match the name in the path, " + issuer.name);
    } else if (field.name != "revision") {
        return bad_field(field.name,
                         "unknown field; valid fields: issuer, audience, keys, rules, token_ttl");
    }
    return std::nullopt;
}

}  // namespace

Result<statemachine::Issuer, Problem> parse_issuer(const std::string& name, std::string_view body) {
    static_assert(fields_of<statemachine::Issuer> == 7);
    const auto fields = parse_json_object(body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    statemachine::Issuer issuer{.name = name, .token_ttl = default_sign_in_ttl.count()};
    for (const JsonField& field : *fields) {
        if (auto problem = parse_issuer_field(field, issuer)) return *std::move(problem);
    }
    for (const std::string_view required : {"issuer", "audience", "keys"}) {
        if (signin::find_field(*fields, required) == nullptr)
            return bad_field(required, "is required");
    }
    return issuer;
}

void write_document(JsonWriter& json, const statemachine::Issuer& issuer) {
    json.open('{').text("name", issuer.name).text("issuer", issuer.issuer);
    json.text("audience", issuer.audience).raw("keys", issuer.keys).key("rules").open('[');
    for (const statemachine::ClaimRule& rule : issuer.rules) {
        json.open('{').key("claims").open('{');
        for (const auto& [claim, pattern] : rule.claims) json.text(claim, pattern);
        json.close('}').text("identity", rule.identity).close('}');
    }
    json.close(']').text("token_ttl", format_duration(std::chrono::milliseconds(issuer.token_ttl)));
    json.number("revision", issuer.revision).close('}');
}

}  // namespace gavel::api
