#include "api/signin/claim_rules.h"

#include <algorithm>
#include <string_view>

#include "api/access/documents.h"
#include "statemachine/access/access_state.h"

namespace gavel::api::signin {
namespace {

// Decodes one segment of a JSON Pointer (RFC 6901).
std::string unescape_pointer_segment(std::string_view segment) {
    std::string name;
    for (; !segment.empty(); segment.remove_prefix(1)) {
        const bool is_escape = segment.starts_with("~0") || segment.starts_with("~1");
        if (is_escape) segment.remove_prefix(1);
        name += !is_escape ? segment.front() : segment.front() == '0' ? '~' : '/';
    }
    return name;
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

}  // namespace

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
    return rule.identity.find("${") != std::string::npos;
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

}  // namespace gavel::api::signin
