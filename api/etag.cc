#include "api/etag.h"

#include <algorithm>
#include <optional>

#include "api/numbers.h"
#include "api/text.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

using statemachine::Precondition;
using statemachine::Revision;

constexpr std::size_t tags_max = 128;

// Takes one tag off `text`, and returns its revision or nothing if it is malformed. Revision 0 is
// never issued, and so stands for every tag that cannot match.
std::optional<Revision> take_tag(std::string_view& text, bool accepts_weak) {
    const bool weak = text.starts_with("W/");
    if (weak) text.remove_prefix(2);
    const auto end = text.find('"', 1);
    if (!text.starts_with('"') || end == std::string_view::npos) return std::nullopt;
    const Revision revision = parse_number(text.substr(1, end - 1)).value_or(0);
    text = trimmed(text.substr(end + 1));
    return weak && !accepts_weak ? 0 : revision;
}

Result<Precondition, Unfit> parse_tags(std::string_view text, Precondition::Kind of_star,
                                       Precondition::Kind of_list) {
    text = trimmed(text);
    if (text == "*") return Precondition{of_star, {}};
    if (text.starts_with('*')) return Unfit{"must not combine '*' with other values"};
    const char* const malformed = "must be a list of quoted entity tags";
    Precondition condition{of_list, {}};
    while (!text.empty()) {
        // RFC 9110, section 5.6.1: empty elements of a list are ignored.
        if (!text.starts_with(',')) {
            const auto revision = take_tag(text, of_list == Precondition::Kind::none_matches);
            if (!revision) return Unfit{malformed};
            condition.revisions.push_back(*revision);
        }
        if (condition.revisions.size() > tags_max)
            return Unfit{"must not contain more than 128 entity tags"};
        if (!take_part(text, ',').empty()) return Unfit{malformed};
        text = trimmed(text);
    }
    if (condition.revisions.empty()) return Unfit{"must not be empty"};
    std::erase(condition.revisions, Revision{0});
    return condition;
}

// RFC 9110, section 13.2.2: a write is done where If-Match and If-None-Match both hold.
Result<Precondition, Unfit> both_of(Precondition match, const Precondition& none_match) {
    using Kind = Precondition::Kind;
    if (none_match.kind == Kind::absent) return Precondition{Kind::matches, {}};
    if (match.kind == Kind::present && !none_match.revisions.empty()) {
        return Unfit{"If-Match: * cannot be combined with revisions in If-None-Match"};
    }
    std::erase_if(match.revisions, [&](Revision revision) {
        return std::ranges::find(none_match.revisions, revision) != none_match.revisions.end();
    });
    return match;
}

}  // namespace

std::string etag(Revision revision) { return '"' + std::to_string(revision) + '"'; }

Result<Precondition, Unfit> parse_if_match(std::string_view text) {
    return parse_tags(text, Precondition::Kind::present, Precondition::Kind::matches);
}

Result<Precondition, Unfit> parse_if_none_match(std::string_view text) {
    return parse_tags(text, Precondition::Kind::absent, Precondition::Kind::none_matches);
}

Result<Precondition, Unfit> parse_precondition(const std::string* if_match,
                                               const std::string* if_none_match) {
    static_assert(fields_of<statemachine::Precondition> == 2);
    auto match = if_match != nullptr ? parse_if_match(*if_match) : Precondition{};
    if (!match) return Unfit{"If-Match: " + match.error().why};
    if (if_none_match == nullptr) return match;
    auto none_match = parse_if_none_match(*if_none_match);
    if (!none_match) return Unfit{"If-None-Match: " + none_match.error().why};
    return if_match != nullptr ? both_of(*match, *none_match) : none_match;
}

}  // namespace gavel::api
