#include "cli/access/rule_syntax.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "cli/client/endpoint.h"
#include "cli/common/json.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

constexpr const char* quotes_advice = "remove the quotes, or use --file if they are meant";

bool has_outer_quote(std::string_view text) {
    constexpr std::array quotes{"\"", "'", "`", "“", "”", "„", "‘", "’"};
    return std::ranges::any_of(quotes, [text](const char* quote) {
        return text.starts_with(quote) || text.ends_with(quote);
    });
}

Complaint invalid_rule(const std::string& text, const std::string& advice) {
    return {"'" + text + "' is not a valid rule; " + advice};
}

// A claim in the identity, as in ${https://example.com/team}, may contain colons.
std::size_t end_of_rule_identity(const std::string& text) {
    std::size_t at = 0;
    while (at < text.size() && text[at] != ':') {
        at = text.compare(at, 2, "${") == 0 ? std::min(text.find('}', at), text.size()) : at + 1;
    }
    return at;
}

}  // namespace

Result<nlohmann::json, Complaint> parse_policy_rule(const std::string& realm,
                                                    const std::string& text) {
    // The last '=' is the separator, because a name may contain '=' but a verb cannot.
    const auto equals = text.rfind('=');
    if (equals == std::string::npos)
        return invalid_rule(text, "use NAME=VERB[,VERB...], such as app/=read");
    const std::string name = trimmed(text.substr(0, equals));
    // An unset shell variable, as in "$PREFIX = read", must not be widened to all names.
    if (name.empty() && equals != 0)
        return invalid_rule(text, "the name is blank; to match all names, start with '='");
    if (has_outer_quote(name)) return invalid_rule(text, "remove the quotes");
    if (('/' + name + '/').find("/+/") != std::string::npos) {
        return invalid_rule(text,
                            "wildcards such as '+' are not supported; use a prefix that ends with "
                            "'/', or ${identity}");
    }
    const nlohmann::json rule{{realm, name}, {"allow", split_endpoints(text.substr(equals + 1))}};
    return {boost::system::in_place_value, rule};
}

Result<nlohmann::json, Complaint> parse_claim_rule(const std::string& text) {
    const std::string form =
        "use IDENTITY:CLAIM=PATTERN[,CLAIM=PATTERN...], or --file for a pattern with a comma";
    const std::size_t colon = end_of_rule_identity(text);
    const std::string identity = trimmed(text.substr(0, colon));
    if (has_outer_quote(identity)) return invalid_rule(text, quotes_advice);
    const bool has_claim = identity.find("${") != std::string::npos;
    if (identity.empty() || (!has_claim && identity.find('=') != std::string::npos))
        return invalid_rule(text, form);
    auto claims = nlohmann::json::object();
    for (const auto& part : split_list(text.substr(std::min(colon + 1, text.size())))) {
        const auto equals = part.find('=');
        if (equals == std::string::npos) return invalid_rule(text, form);
        const std::string claim = trimmed(part.substr(0, equals));
        const std::string pattern = trimmed(part.substr(equals + 1));
        if (claim.empty() || pattern.empty()) return invalid_rule(text, form);
        if (has_outer_quote(claim) || has_outer_quote(pattern))
            return invalid_rule(text, quotes_advice);
        if (!claims.emplace(claim, pattern).second)
            return invalid_rule(text, "it names " + claim + " twice; use a rule for each pattern");
    }
    if (claims.empty() && !has_claim) return invalid_rule(text, form);
    const nlohmann::json rule{{"claims", claims}, {"identity", identity}};
    return {boost::system::in_place_value, rule};
}

std::string claim_rule_text(const nlohmann::json& rule) {
    const auto claims = rule.value("claims", nlohmann::json::object());
    std::vector<std::string> parts;
    for (const auto& claim : claims.items())
        parts.push_back(claim.key() + '=' + text_of(claims, claim.key()));
    return text_of(rule, "identity") + (parts.empty() ? "" : ":") + join_list(parts, ",");
}

}  // namespace gavel::cli
