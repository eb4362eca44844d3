#include "api/json/json_schema_keywords.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace gavel::api {
namespace {

constexpr auto annotation_keywords = std::to_array<std::string_view>(
    {"$comment", "title", "description", "default", "examples", "deprecated", "readOnly",
     "writeOnly", "format", "contentEncoding", "contentMediaType", "contentSchema"});

// clang-format off
constexpr auto enforced_keywords = std::to_array<std::string_view>({
    "$schema", "$id", "$anchor", "$ref", "$defs", "definitions",
    "allOf", "anyOf", "oneOf", "not", "if", "then", "else",
    "type", "enum", "const",
    "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf",
    "minLength", "maxLength", "pattern",
    "items", "prefixItems", "additionalItems", "unevaluatedItems", "minItems", "maxItems",
    "uniqueItems", "contains", "minContains", "maxContains",
    "properties", "patternProperties", "additionalProperties", "unevaluatedProperties",
    "propertyNames", "required", "minProperties", "maxProperties",
    "dependencies", "dependentRequired", "dependentSchemas"});
// clang-format on

// Other tools define these, so they are meant as they are written.
constexpr auto foreign_keywords =
    std::to_array<std::string_view>({"id", "example", "comment", "defs", "refs", "titles"});

// These mistakes are too far from the keyword to be found by their spelling.
constexpr auto common_mistakes = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"min", "minimum"}, {"max", "maximum"}, {"regex", "pattern"}, {"property", "properties"}});

// Drops case and separators, so that `min_length` equals `minLength`.
std::string bare_letters(std::string_view keyword) {
    std::string letters;
    for (const char c : keyword) {
        if (std::string_view("$_- ").contains(c)) continue;
        letters += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return letters;
}

// An edit inserts, removes or replaces a letter, or swaps two neighbours.
bool is_within_edits(std::string_view a, std::string_view b, std::size_t edits) {
    if (a.size() > b.size() + edits || b.size() > a.size() + edits) return false;
    const auto [in_a, in_b] = std::ranges::mismatch(a, b);
    a = {in_a, a.end()};
    b = {in_b, b.end()};
    if (a.empty() || b.empty()) return true;
    if (edits == 0) return false;
    const auto after = [&](std::size_t of_a, std::size_t of_b) {
        return is_within_edits(a.substr(of_a), b.substr(of_b), edits - 1);
    };
    const bool is_swap = a.size() > 1 && b.size() > 1 && a[0] == b[1] && a[1] == b[0];
    return after(1, 1) || after(1, 0) || after(0, 1) || (is_swap && after(2, 2));
}

// Short keywords are close to many ordinary words.
std::size_t edits_of_a_typo(std::string_view letters) {
    if (letters.size() < 4) return 0;
    return letters.size() < 9 ? 1 : 2;
}

auto keywords_by_letters() {
    std::array<std::pair<std::string, std::string_view>,
               enforced_keywords.size() + annotation_keywords.size()>
        all;
    const auto with_letters = [](std::string_view keyword) {
        return std::pair(bare_letters(keyword), keyword);
    };
    const auto rest = std::ranges::transform(enforced_keywords, all.begin(), with_letters).out;
    std::ranges::transform(annotation_keywords, rest, with_letters);
    return all;
}

}  // namespace

bool is_annotation(std::string_view keyword) {
    return std::ranges::contains(annotation_keywords, keyword) || keyword.starts_with("x-");
}

std::optional<std::string_view> intended_keyword(std::string_view unknown) {
    static const auto known = keywords_by_letters();
    if (std::ranges::contains(foreign_keywords, unknown)) return std::nullopt;
    const std::string letters = bare_letters(unknown);
    for (const auto& [mistake, keyword] : common_mistakes) {
        if (letters == mistake) return keyword;
    }
    for (std::size_t edits = 0; edits <= 2; ++edits) {
        for (const auto& [candidate, keyword] : known) {
            if (edits <= edits_of_a_typo(candidate) && is_within_edits(letters, candidate, edits))
                return keyword;
        }
    }
    return std::nullopt;
}

}  // namespace gavel::api
