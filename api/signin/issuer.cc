#include "api/signin/issuer.h"

#include <absl/strings/str_cat.h>

#include <absl/strings/str_replace.h>
#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/access/documents.h"
#include "api/durations.h"
#include "api/request_input.h"
#include "api/signin/person_name.h"
#include "base/exhaustive.h"
#include "base/str_append.h"
#include "statemachine/access/access_state.h"
#include "statemachine/limits.h"

namespace gavel::api::signin {
namespace {

using statemachine::ClaimPattern;
using statemachine::ClaimRule;
using statemachine::PolicyGrant;

constexpr std::chrono::milliseconds default_sign_in_ttl = std::chrono::minutes(15);
constexpr std::string_view default_name_claim = "sub";

std::optional<Unfit> check_issuer_text(std::string_view text) {
    const JsonField field{.kind = JsonField::Kind::text, .text = std::string(text)};
    if (!text.empty() && is_plain_text(field, statemachine::issuer_text_bytes_max))
        return std::nullopt;
    return Unfit{"must be a string of 1 to " + std::to_string(statemachine::issuer_text_bytes_max) +
                 " bytes without control characters"};
}

std::optional<Unfit> parse_claim_patterns(const JsonField& field,
                                          std::vector<ClaimPattern>& claims) {
    const auto patterns = parse_json_object(field.raw);
    if (!patterns || patterns->size() > statemachine::claims_per_rule_max) {
        return Unfit{"claims must be an object with at most " +
                     std::to_string(statemachine::claims_per_rule_max) + " fields"};
    }
    for (const JsonField& pattern : *patterns) {
        if (const auto invalid = check_issuer_text(pattern.name))
            return Unfit{"the name of a claim " + invalid->why};
        if (const auto invalid = check_issuer_text(pattern.text))
            return Unfit{"the pattern for " + pattern.name + ' ' + invalid->why};
        claims.push_back({pattern.name, pattern.text});
    }
    // A client that reorders these fields must not alter the rule, which would revoke tokens.
    std::ranges::sort(claims, {}, &statemachine::ClaimPattern::claim);
    return std::nullopt;
}

Result<statemachine::ClaimRule, Unfit> parse_claim_rule(const JsonField& element) {
    static_assert(fields_of<statemachine::ClaimRule> == 2);
    Unfit malformed{R"(a rule must be {"claims": {CLAIM: PATTERN, …}, "identity": NAME})"};
    const auto fields = parse_json_object(element.raw);
    if (!fields) return malformed;
    statemachine::ClaimRule rule;
    for (const JsonField& field : *fields) {
        if (field.name == "claims") {
            if (auto invalid = parse_claim_patterns(field, rule.claims)) return *std::move(invalid);
        } else if (field.name == "identity") {
            if (const auto invalid = check_issuer_text(field.text))
                return Unfit{"the identity " + invalid->why};
            rule.identity = field.text;
        } else {
            return malformed;
        }
    }
    if (rule.identity.empty()) return malformed;
    if (auto invalid = check_claim_rule(rule)) return *std::move(invalid);
    return rule;
}

Result<PolicyGrant, Unfit> parse_policy_grant(const JsonField& element) {
    static_assert(fields_of<PolicyGrant> == 2);
    Unfit malformed{R"(a grant must be {"claims": {CLAIM: PATTERN, …}, "policy": NAME})"};
    const auto fields = parse_json_object(element.raw);
    if (!fields || fields->size() != 2) return malformed;
    const JsonField* claims = find_field(*fields, "claims");
    const JsonField* policy = find_field(*fields, "policy");
    if (claims == nullptr || policy == nullptr || policy->kind != JsonField::Kind::text)
        return malformed;
    if (const auto invalid = check_access_name(policy->text))
        return Unfit{"the policy is invalid: " + invalid->why};
    PolicyGrant grant{.policy = policy->text};
    if (auto invalid = parse_claim_patterns(*claims, grant.claims)) return *std::move(invalid);
    if (grant.claims.empty())
        return Unfit{"a grant must match at least one claim; to admit everyone, use sub=*"};
    if (grant.claim_bytes() > statemachine::grant_bytes_max) {
        return Unfit{"the claims and patterns must have at most " +
                     std::to_string(statemachine::grant_bytes_max) + " bytes together"};
    }
    return grant;
}

void write_claim_patterns(JsonWriter& json, const std::vector<ClaimPattern>& claims) {
    json.key("claims").open('{');
    for (const auto& [claim, pattern] : claims) json.text(claim, pattern);
    json.close('}');
}

// Decodes one segment of a JSON Pointer (RFC 6901).
std::string unescape_pointer_segment(std::string_view segment) {
    return absl::StrReplaceAll(for_abseil(segment), {{"~0", "~"}, {"~1", "/"}});
}

// Returns the fields of an object, or the elements of an array with their indexes as names.
JsonFields members_of_claim(const JsonField& claim) {
    const bool is_array = claim.kind == JsonField::Kind::array;
    auto parsed =
        is_array ? parse_json_array(claim.raw, claim.raw.size()) : parse_json_object(claim.raw);
    if (!parsed) return {};
    JsonFields members = *std::move(parsed);
    for (std::size_t at = 0; is_array && at < members.size(); ++at)
        members[at].name = std::to_string(at);
    return members;
}

std::optional<JsonField> find_claim(const JsonFields& claims, std::string_view path) {
    const bool is_pointer = path.starts_with('/');
    const auto end = is_pointer ? path.find('/', 1) : std::string_view::npos;
    const JsonField* found = find_field(
        claims, is_pointer ? unescape_pointer_segment(path.substr(1, end - 1)) : std::string(path));
    if (found == nullptr) return std::nullopt;
    if (end == std::string_view::npos) return *found;
    return find_claim(members_of_claim(*found), path.substr(end));
}

// A number or a boolean counts as the text with which it is written.
std::optional<std::string> text_of_claim(const JsonField& claim) {
    using Kind = JsonField::Kind;
    if (claim.kind == Kind::text) return claim.text;
    if (claim.kind == Kind::number || claim.kind == Kind::boolean) return std::string(claim.raw);
    return std::nullopt;
}

bool matches_claim(const statemachine::ClaimPattern& required, const JsonFields& claims) {
    const auto claim = find_claim(claims, required.claim);
    if (!claim) return false;
    const auto matches = [&](const JsonField& value) {
        const auto text = text_of_claim(value);
        return text && matches_wildcards(required.pattern, *text);
    };
    if (claim->kind != JsonField::Kind::array) return matches(*claim);
    return std::ranges::any_of(members_of_claim(*claim), matches);
}

// Replaces each "${CLAIM}" with what `value_of` returns for it. Returns nothing if that has no
// value, or if a brace is not closed.
template <class ValueOf>
std::optional<std::string> substitute_claims(std::string_view text, ValueOf value_of) {
    std::string result;
    for (auto open = text.find("${"); open != std::string_view::npos; open = text.find("${")) {
        const auto close = text.find('}', open);
        if (close == std::string_view::npos) return std::nullopt;
        const std::optional<std::string> value = value_of(text.substr(open + 2, close - open - 2));
        if (!value) return std::nullopt;
        result.append(text.substr(0, open)).append(*value);
        text.remove_prefix(close + 1);
    }
    return result.append(text);
}

// A platform that signs JWTs for all its customers under one name.
struct PublicIssuer {
    std::string_view url;
    // These claims name a customer, or something that it owns. The first is the one to recommend.
    std::vector<std::string_view> owner_claims;
    // The subject names a customer directly after one of these.
    std::vector<std::string_view> subject_prefixes;
};

const PublicIssuer* find_public_issuer(std::string_view url) {
    static const std::vector<PublicIssuer> all{
        {"https://token.actions.githubusercontent.com",
         {"repository_id", "repository", "repository_owner_id", "repository_owner", "workflow_ref",
          "enterprise_id", "enterprise"},
         {"repo:", "repository_id:", "repository_owner_id:", "repository_owner:"}},
        {"https://gitlab.com",
         {"project_id", "project_path", "namespace_id", "namespace_path", "job_project_id",
          "job_project_path", "job_namespace_id", "job_namespace_path", "groups_direct", "user_id",
          "user_login", "sub"},
         {"project_path:", "project_id:"}},
        {"https://app.terraform.io",
         {"terraform_organization_id", "terraform_organization_name", "terraform_project_id",
          "terraform_workspace_id"},
         {"organization:"}},
        {"https://agent.buildkite.com",
         {"organization_slug", "organization_id", "pipeline_id", "cluster_id"},
         {"organization:"}},
        {"https://accounts.google.com",
         {"sub", "email", "hd", "azp", "google/compute_engine/project_id",
          "google/compute_engine/project_number"},
         {}}};
    const auto found = std::ranges::find(all, url, &PublicIssuer::url);
    return found == all.end() ? nullptr : &*found;
}

bool has_part(std::string_view text, std::string_view part) { return text.contains(part); }

// Anyone can get an address there. Of Google's service accounts, only those that a project creates
// itself are in a domain of that project.
bool is_shared_domain(std::string_view domain) {
    if (domain.ends_with(".iam.gserviceaccount.com")) return domain.starts_with("gcp-sa-");
    return domain == "gmail.com" || domain == "googlemail.com" ||
           domain.ends_with(".gserviceaccount.com");
}

// The owner's name must end before the first wildcard, because "acme*" also matches "acme-evil".
bool names_owner(const PublicIssuer& platform, const ClaimPattern& required) {
    std::string_view claim = required.claim;
    if (claim.starts_with('/')) claim.remove_prefix(1);
    std::string_view pattern = required.pattern;
    if (claim == "email" && pattern.starts_with("*@")) {
        pattern.remove_prefix(2);
        if (is_shared_domain(pattern)) return false;
    }
    const std::string_view fixed = pattern.substr(0, pattern.find('*'));
    const bool is_exact = fixed == pattern;
    const auto continues_with_owner = [&](std::string_view prefix) {
        return fixed.starts_with(prefix) &&
               (is_exact || fixed.find_first_of("/:", prefix.size()) != std::string_view::npos);
    };
    if (claim == "sub" && std::ranges::any_of(platform.subject_prefixes, continues_with_owner))
        return true;
    return std::ranges::count(platform.owner_claims, claim) > 0 &&
           (is_exact || has_part(fixed, "/"));
}

// Only identities that exist can sign in, so "repo-${repository_id}" lists the owners by itself.
bool takes_identity_from_owner_id(const PublicIssuer& platform, const ClaimRule& rule) {
    const auto start = std::min(rule.identity.find("${"), rule.identity.size());
    return std::ranges::any_of(platform.owner_claims, [&](std::string_view claim) {
        return claim.ends_with("_id") &&
               rule.identity.substr(start) == "${" + std::string(claim) + '}';
    });
}

// These return an empty text if the setting looks intended.
std::string_view issuer_url_mistake(std::string_view url) {
    if (has_part(url, "/.well-known/"))
        return "is the address of a document; give the value of the iss claim";
    if (has_part(url, "*")) return "has a wildcard, which is not supported";
    if (url.ends_with('/') && find_public_issuer(url.substr(0, url.size() - 1)) != nullptr)
        return "ends with a slash, which this platform's iss claim lacks; remove it";
    return quoting_mistake(url);
}

std::string_view audience_mistake(std::string_view audience) {
    if (audience.starts_with('[') || has_part(audience, ",") || has_part(audience, "*"))
        return "is a list or a pattern; give one literal audience, such as gavel";
    return quoting_mistake(audience);
}

std::string_view pattern_mistake(const ClaimPattern& required) {
    const auto& [claim, pattern] = required;
    if (claim.ends_with('!') || pattern.starts_with('=') || pattern.starts_with('~'))
        return "uses an operator; only CLAIM=PATTERN is supported";
    // Some platforms have subjects such as "auth0|123".
    const auto bar = pattern.find('|');
    if (bar != std::string::npos && (claim != "sub" || pattern.find_first_of(":*") < bar))
        return "has alternatives; use one rule for each";
    if (pattern.starts_with('^') || pattern.ends_with("*$") || pattern == ".*" ||
        has_part(pattern, "-.*") || has_part(pattern, "/.*") || has_part(pattern, ":.*"))
        return "is a regular expression; the only wildcard is '*'";
    const std::string_view of_claim = quoting_mistake(claim);
    return of_claim.empty() ? quoting_mistake(pattern) : of_claim;
}

// Such a rule lets whoever controls the claim choose among all identities.
bool takes_any_identity(const ClaimRule& rule) {
    std::string rest = rule.identity;
    while (rest.starts_with("${")) rest.erase(0, rest.find('}') + 1);
    return rest.empty() && std::ranges::none_of(rule.claims, [&](const ClaimPattern& required) {
               return has_part(rule.identity, "${" + required.claim + '}') &&
                      required.pattern.find_first_not_of('*') != std::string::npos;
           });
}

std::string claims_mistake(const std::string& issuer, const std::vector<ClaimPattern>& claims) {
    for (const ClaimPattern& required : claims) {
        const std::string subject = "'" + required.claim + '=' + required.pattern + "' ";
        if (const auto mistake = pattern_mistake(required); !mistake.empty())
            return subject + std::string(mistake);
        if (required.claim == "iss" && !matches_wildcards(required.pattern, issuer))
            return absl::StrCat(subject, "never matches, because the issuer is ", issuer);
    }
    return {};
}

std::string strangers_mistake(const std::string& issuer, const ClaimRule& rule) {
    if (!admits_strangers(issuer, rule)) return {};
    return "any user of " + issuer +
           " could sign in; require a claim that names your project or organisation, such as " +
           std::string(find_public_issuer(issuer)->owner_claims.front());
}

std::optional<Problem> reject_mistaken_grants(const statemachine::Issuer& issuer,
                                              const statemachine::AccessState& stored) {
    if (!issuer.grants.empty() && issuer.name.size() > granting_issuer_name_bytes_max) {
        return bad_field("grants", "require an issuer name of at most " +
                                       std::to_string(granting_issuer_name_bytes_max) +
                                       " characters, because it is part of each person's name");
    }
    if (issuer.name_claim.contains("${") || !quoting_mistake(issuer.name_claim).empty())
        return bad_field("name_claim", "must be only the name of a claim, such as email");
    std::size_t number = 0;
    for (const PolicyGrant& grant : issuer.grants) {
        std::string mistake = claims_mistake(issuer.issuer, grant.claims);
        if (mistake.empty()) mistake = strangers_mistake(issuer.issuer, {.claims = grant.claims});
        if (mistake.empty() && !stored.policies.contains(grant.policy))
            mistake = "the policy " + grant.policy + " does not exist; create it first";
        ++number;
        if (!mistake.empty())
            return bad_field("grants", "grant " + std::to_string(number) + ": " + mistake);
    }
    return std::nullopt;
}

std::string claim_rule_mistake(const std::string& issuer, const ClaimRule& rule,
                               const statemachine::AccessState& stored) {
    if (std::string mistake = claims_mistake(issuer, rule.claims); !mistake.empty()) return mistake;
    if (takes_any_identity(rule))
        return "a JWT could choose any identity; add a fixed prefix, as in team-" + rule.identity;
    if (!takes_identity_from_claim(rule) && !stored.identities.contains(rule.identity))
        return "the identity " + rule.identity + " does not exist; create it first";
    return {};
}

}  // namespace

Result<statemachine::Issuer, Problem> parse_issuer(const std::string& name, std::string_view body,
                                                   std::vector<std::string>* ignored_keys) {
    static_assert(fields_of<statemachine::Issuer> == 11);
    statemachine::Issuer issuer{.name = name, .token_ttl = default_sign_in_ttl.count()};
    const auto read_keys = [&](const JsonField& field) -> FieldFault {
        auto keys = normalise_key_set(field.raw);
        if (!keys) return keys.error();
        issuer.keys = std::move(keys->text);
        if (ignored_keys != nullptr) *ignored_keys = std::move(keys->ignored);
        return std::nullopt;
    };
    const auto add_rule = [&](const JsonField& element) -> FieldFault {
        auto rule = parse_claim_rule(element);
        if (!rule)
            return Unfit{"rule " + std::to_string(issuer.rules.size() + 1) + ": " +
                         rule.error().why};
        issuer.rules.push_back(*std::move(rule));
        return std::nullopt;
    };
    const auto add_grant = [&](const JsonField& element) -> FieldFault {
        auto grant = parse_policy_grant(element);
        if (!grant)
            return Unfit{"grant " + std::to_string(issuer.grants.size() + 1) + ": " +
                         grant.error().why};
        issuer.grants.push_back(*std::move(grant));
        return std::nullopt;
    };
    const auto match_name = [&](const JsonField& field) -> FieldFault {
        if (field.text == name) return std::nullopt;
        return Unfit{"must match the name in the path, " + name};
    };
    constexpr std::chrono::milliseconds ttl_max(statemachine::sign_in_ttl_ms_max);
    const BodyField table[] = {
        {"issuer", as::Form{issuer.issuer, check_issuer_text}, Presence::required},
        {"audience", as::Form{issuer.audience, check_issuer_text}, Presence::required},
        {"keys", as::Custom(read_keys)},
        {"keys_url", as::Form{issuer.keys_url, check_keys_url}},
        {"keys_ca", as::Form{issuer.keys_ca, check_keys_ca}},
        {"rules", as::Array{.most = statemachine::rules_per_issuer_max,
                            .read_element = add_rule,
                            .if_not_array = "must be a JSON array"}},
        {"grants", as::Array{.most = statemachine::grants_per_issuer_max,
                             .read_element = add_grant,
                             .if_not_array = "must be a JSON array"}},
        {"name_claim", as::Form{issuer.name_claim, check_issuer_text}},
        {"token_ttl", as::Duration{issuer.token_ttl, std::chrono::seconds(1), ttl_max}},
        {"name", as::Custom(match_name), Presence::unlisted},
        {"revision", as::Any{}, Presence::unlisted},
    };
    if (const auto read = read_body(body, table); !read) return read.error();
    // Stating the default must not count as a change, which would remove all people.
    if (issuer.name_claim == default_name_claim) issuer.name_claim.clear();
    if (issuer.keys_url.empty() && issuer.keys.empty())
        return bad_field("keys", "is required without keys_url");
    if (issuer.keys_url.empty() && !issuer.keys_ca.empty())
        return bad_field("keys_ca", "requires keys_url");
    return issuer;
}

void write_document(JsonWriter& json, const statemachine::Issuer& issuer) {
    json.open('{').text("name", issuer.name).text("issuer", issuer.issuer);
    json.text("audience", issuer.audience);
    if (!issuer.keys.empty()) json.raw("keys", issuer.keys);
    if (!issuer.keys_url.empty()) json.text("keys_url", issuer.keys_url);
    if (!issuer.keys_ca.empty()) json.text("keys_ca", issuer.keys_ca);
    json.key("rules").open('[');
    for (const statemachine::ClaimRule& rule : issuer.rules) {
        write_claim_patterns(json.open('{'), rule.claims);
        json.text("identity", rule.identity).close('}');
    }
    json.close(']');
    if (!issuer.grants.empty()) {
        json.key("grants").open('[');
        for (const PolicyGrant& grant : issuer.grants) {
            write_claim_patterns(json.open('{'), grant.claims);
            json.text("policy", grant.policy).close('}');
        }
        json.close(']');
    }
    if (!issuer.name_claim.empty()) json.text("name_claim", issuer.name_claim);
    json.text("token_ttl", format_duration(std::chrono::milliseconds(issuer.token_ttl)));
    json.number("revision", issuer.revision).close('}');
}

bool matches_wildcards(std::string_view pattern, std::string_view text) {
    auto star = pattern.find('*');
    if (star == std::string_view::npos) return pattern == text;
    if (!text.starts_with(pattern.substr(0, star))) return false;
    text.remove_prefix(star);
    pattern.remove_prefix(star + 1);
    // The earliest match of each part leaves the most text for the others.
    for (star = pattern.find('*'); star != std::string_view::npos; star = pattern.find('*')) {
        const auto at = text.find(pattern.substr(0, star));
        if (at == std::string_view::npos) return false;
        text.remove_prefix(at + star);
        pattern.remove_prefix(star + 1);
    }
    return text.ends_with(pattern);
}

std::optional<Unfit> check_claim_rule(const statemachine::ClaimRule& rule) {
    const auto example = substitute_claims(rule.identity, [](std::string_view claim) {
        return claim.empty() ? std::nullopt : std::optional<std::string>("0");
    });
    if (!example) return Unfit{"a claim in an identity must have the form ${CLAIM}"};
    if (const auto invalid = check_access_name(*example))
        return Unfit{"the identity is invalid: " + invalid->why};
    if (rule.identity == statemachine::anonymous_name || rule.identity == statemachine::socket_name)
        return Unfit{"a workload cannot sign in as the built-in identity " + rule.identity};
    if (rule.claims.empty() && !takes_identity_from_claim(rule)) {
        return Unfit{
            "a rule must match at least one claim or take its identity from one, because it would "
            "otherwise admit every workload of the platform"};
    }
    return std::nullopt;
}

bool takes_identity_from_claim(const statemachine::ClaimRule& rule) {
    return rule.identity.contains("${");
}

std::optional<std::string> apply_claim_rule(const statemachine::ClaimRule& rule,
                                            const JsonFields& claims) {
    const auto matches = [&](const auto& required) { return matches_claim(required, claims); };
    if (!std::ranges::all_of(rule.claims, matches)) return std::nullopt;
    return substitute_claims(rule.identity, [&](std::string_view path) {
        const auto claim = find_claim(claims, path);
        const auto text = claim ? text_of_claim(*claim) : std::nullopt;
        // An empty value would turn "team${namespace}" into the unrelated identity "team".
        return text && !text->empty() ? text : std::nullopt;
    });
}

std::vector<std::uint64_t> matching_grants(const statemachine::Issuer& issuer,
                                           const JsonFields& claims) {
    const auto matches = [&](const auto& required) { return matches_claim(required, claims); };
    std::vector<std::uint64_t> positions;
    for (std::size_t at = 0; at < issuer.grants.size(); ++at) {
        if (std::ranges::all_of(issuer.grants[at].claims, matches)) positions.push_back(at);
    }
    return positions;
}

std::optional<std::string> name_from_claims(const statemachine::Issuer& issuer,
                                            const JsonFields& claims) {
    const std::string_view path =
        issuer.name_claim.empty() ? default_name_claim : std::string_view(issuer.name_claim);
    // Many platforms let their users enter any address, and only mark it as unverified.
    const JsonField* verified = find_field(claims, "email_verified");
    if ((path == "email" || path == "/email") && verified != nullptr &&
        text_of_claim(*verified) != "true") {
        return std::nullopt;
    }
    const auto claim = find_claim(claims, path);
    const auto value = claim ? text_of_claim(*claim) : std::nullopt;
    if (!value || value->empty()) return std::nullopt;
    return person_name(issuer.name, *value);
}

bool admits_strangers(std::string_view issuer, const ClaimRule& rule) {
    const PublicIssuer* platform = find_public_issuer(issuer);
    if (platform == nullptr || takes_identity_from_owner_id(*platform, rule)) return false;
    return std::ranges::none_of(rule.claims, [&](const ClaimPattern& required) {
        return names_owner(*platform, required);
    });
}

std::optional<Problem> reject_mistaken_issuer(const statemachine::Issuer& issuer,
                                              const statemachine::AccessState& stored) {
    const statemachine::Issuer none;
    const auto found = stored.issuers.find(issuer.name);
    const statemachine::Issuer& before = found == stored.issuers.end() ? none : *found->second;
    if (const auto mistake = issuer_url_mistake(issuer.issuer);
        !mistake.empty() && issuer.issuer != before.issuer)
        return bad_field("issuer", "'" + issuer.issuer + "' " + std::string(mistake));
    if (const auto mistake = audience_mistake(issuer.audience);
        !mistake.empty() && issuer.audience != before.audience)
        return bad_field("audience", "'" + issuer.audience + "' " + std::string(mistake));
    if (issuer.rules.empty() && issuer.grants.empty())
        return bad_field(
            "rules", "must have at least one rule if there is no grant, or no JWT could sign in");

    std::size_t number = 0;
    for (const ClaimRule& rule : issuer.rules) {
        std::string mistake;
        if (issuer.issuer != before.issuer || std::ranges::count(before.rules, rule) == 0)
            mistake = claim_rule_mistake(issuer.issuer, rule, stored);
        if (mistake.empty()) mistake = strangers_mistake(issuer.issuer, rule);
        ++number;
        if (!mistake.empty())
            return bad_field("rules", "rule " + std::to_string(number) + ": " + mistake);
    }
    return reject_mistaken_grants(issuer, stored);
}

}  // namespace gavel::api::signin
