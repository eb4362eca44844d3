// JsonSchema: how values are judged.

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <variant>

#include "api/json/json.h"
#include "api/json/json_canonical.h"
#include "api/json/json_schema.h"
#include "api/json/json_schema_node.h"
#include "base/utf8.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using Node = JsonSchema::Node;
using Reason = JsonSchema::Reason;

constexpr std::uint64_t effort_per_byte = 4;  // To read the value.
constexpr std::uint64_t looks_to_begin = 3;   // A search takes memory first.
constexpr unsigned deep_max = 512;

struct EffortSpent {
    std::string_view why{};
};

std::uint8_t types_of(const json& value) {
    const auto bit = [](JsonType type) { return static_cast<std::uint8_t>(type); };
    if (value.is_null()) return bit(JsonType::null);
    if (value.is_boolean()) return bit(JsonType::boolean);
    if (value.is_string()) return bit(JsonType::string);
    if (value.is_array()) return bit(JsonType::array);
    if (value.is_object()) return bit(JsonType::object);
    const bool whole =
        value.is_number_integer() || std::floor(value.get<double>()) == value.get<double>();
    return static_cast<std::uint8_t>(bit(JsonType::number) | (whole ? bit(JsonType::integer) : 0U));
}

std::string names_of(std::uint8_t types) {
    std::string text;
    for (unsigned bit = 0; bit < json_type_names.size(); ++bit) {
        if ((types >> bit & 1U) != 0)
            text += (text.empty() ? "" : " or ") + std::string(json_type_names.at(bit));
    }
    return text;
}

std::string shown(long double number) {
    // A double would round a whole number above 2^53.
    if (number == std::floor(number) && std::fabs(number) < 0x1p64L) {
        return (number < 0 ? "-" : "") +
               std::to_string(static_cast<std::uint64_t>(std::fabs(number)));
    }
    std::string text;
    write_canonical(json(static_cast<double>(number)), text);
    return text;
}

// Tells for each item or member of a value, in their order, whether a keyword has evaluated it.
// It is null unless an enclosing unevaluatedProperties or unevaluatedItems needs it.
using Evaluated = std::vector<bool>;

void mark_evaluated(Evaluated* evaluated, std::size_t child) {
    if (evaluated != nullptr) (*evaluated)[child] = true;
}

Node::To unevaluated_rule(const Node& node, const json& value) {
    if (!node.others || !value.is_structured()) return nullptr;
    return value.is_object() ? node.others->unevaluated_members : node.others->unevaluated_items;
}

class Judge {
public:
    explicit Judge(Effort& effort) : effort_(effort) {}

    std::vector<Reason> judge(const Node& root, const json& value) {
        try {
            fits(root, value, true);
        } catch (const EffortSpent& end) {
            reasons_.insert(reasons_.begin(), Reason{"", std::string(end.why)});
            if (reasons_.size() > JsonSchema::reasons_max) reasons_.pop_back();
        }
        return std::move(reasons_);
    }

private:
    void spend(std::uint64_t effort) {
        if (!effort_.spend(effort)) throw EffortSpent{too_much_effort};
    }

    // `tells`: what does not fit is to be told, and not just asked.
    bool fits(const Node& node, const json& value, bool tells, Evaluated* evaluated = nullptr) {
        if (++deep_ > deep_max) {
            throw EffortSpent{
                "cannot be validated: the schema or the value is too deep (more than 512 nested "
                "subschemas)"};
        }
        const bool good = unevaluated_rule(node, value) == nullptr
                              ? fits_keywords(node, value, tells, evaluated)
                              : fits_with_unevaluated(node, value, tells, evaluated);
        --deep_;
        return good;
    }

    Evaluated none_evaluated(const json& value) {
        spend(5 + value.size());
        return Evaluated(value.size());
    }

    bool fits_with_unevaluated(const Node& node, const json& value, bool tells, Evaluated* outer) {
        if (outer != nullptr) outer->assign(value.size(), true);
        Evaluated evaluated = none_evaluated(value);
        if (!fits_keywords(node, value, tells, &evaluated)) return false;
        const Node& rule = *unevaluated_rule(node, value);
        bool good = true;
        std::size_t i = 0;
        for (auto child = value.begin(); child != value.end(); ++child, ++i) {
            if (evaluated[i]) continue;
            good &= value.is_object() ? fits_further_member(rule, child.key(), *child, tells)
                                      : fits_at(rule, *child, {.index = i}, tells);
            if (!good && (!tells || has_told_all())) break;
        }
        return good;
    }

    // A schema that may fail without failing its parent evaluates children only if it matches.
    bool matches(const Node& node, const json& value, Evaluated* evaluated) {
        if (evaluated == nullptr) return fits(node, value, false);
        Evaluated own = none_evaluated(value);
        if (!fits(node, value, false, &own)) return false;
        for (std::size_t i = 0; i < own.size(); ++i) {
            if (own[i]) mark_evaluated(evaluated, i);
        }
        return true;
    }

    bool fits_keywords(const Node& node, const json& value, bool tells, Evaluated* evaluated) {
        spend(10);
        if (node.constant) return *node.constant || no(tells, "is not allowed");
        bool good = fits_itself(node, value, tells);
        // With as many reasons as are told, or none to tell, the first is enough.
        const auto goes_on = [&] { return good || (tells && !has_told_all()); };
        if (goes_on() && node.of_number && value.is_number()) {
            good &= fits_number(*node.of_number, value, tells);
        }
        if (goes_on() && node.of_text && value.is_string()) {
            good &= fits_text(*node.of_text, value.get_ref<const std::string&>(), tells);
        }
        if (goes_on() && node.of_array && value.is_array()) {
            good &= fits_array(*node.of_array, value, tells, evaluated);
        }
        if (goes_on() && node.of_object && value.is_object()) {
            good &= fits_object(*node.of_object, value, tells, evaluated);
        }
        if (!goes_on()) return false;
        if (node.reference != nullptr) good &= fits(*node.reference, value, tells, evaluated);
        if (node.others) good &= fits_others(*node.others, value, tells, evaluated);
        return good;
    }

    bool fits_itself(const Node& node, const json& value, bool tells) {
        if (node.types != 0 && (types_of(value) & node.types) == 0) {
            return no(tells, [&] { return "must be of type " + names_of(node.types); });
        }
        if (!node.listed) return true;
        const auto& [one_of_these, only_this, values] = *node.listed;
        const std::string& canonical = canonical_of(value);
        const bool allowed =
            (!one_of_these || std::ranges::binary_search(*one_of_these, canonical)) &&
            (!only_this || *only_this == canonical);
        return allowed || no(tells, [&] {
                   return (only_this ? "must be " : "must be one of the allowed values: ") + values;
               });
    }

    // Written once, however many ask. The value stays where it is.
    const std::string& canonical_of(const json& value) {
        const auto [at, fresh] = canonical_.try_emplace(&value);
        if (fresh) {
            spend(20);
            write_canonical(value, at->second, [this](std::size_t bytes) { spend(2 + bytes); });
        }
        spend(10 + at->second.size() / 16);
        return at->second;
    }

    // The reason for a bound that is not met is `rule`, followed by the bound.
    template <class Number>
    bool meets(bool is_met, const char* rule, Number bound, bool tells) {
        return is_met || no(tells, [&] { return rule + shown(static_cast<long double>(bound)); });
    }

    bool fits_number(const Node::OfNumber& rules, const json& value, bool tells) {
        const auto number = value.get<long double>();
        bool good = meets(number >= rules.minimum, "must be at least ", rules.minimum, tells);
        good &= meets(number <= rules.maximum, "must be at most ", rules.maximum, tells);
        good &= meets(number > rules.above, "must be greater than ", rules.above, tells);
        good &= meets(number < rules.below, "must be less than ", rules.below, tells);
        if (rules.multiple) {
            spend(30);
            if (!is_multiple(decimal_of(value), rules.multiple->of)) {
                good = no(tells, [&] { return "must be a multiple of " + rules.multiple->shown; });
            }
        }
        return good;
    }

    bool fits_text(const Node::OfText& rules, const std::string& text, bool tells) {
        spend(text.size() / 16);
        bool good = true;
        if (rules.length_min > 0 || rules.length_max < text.size()) {
            const std::uint64_t length = count_characters(text);
            const std::uint64_t least = rules.length_min, most = rules.length_max;
            good &= meets(length >= least, "must have a length of at least ", least, tells);
            good &= meets(length <= most, "must have a length of at most ", most, tells);
        }
        if (rules.pattern && !is_found(*rules.pattern, text)) {
            good = no(tells, "must match the pattern");
        }
        if (rules.format != nullptr && !has_format(*rules.format, text)) {
            good = no(tells, [&] {
                return "must have the format " + std::string(rules.format->name) + ", such as " +
                       std::string(rules.format->example);
            });
        }
        return good;
    }

    bool has_format(const StringFormat& format, const std::string& text) {
        if (format.pattern && !is_found(*format.pattern, text)) return false;
        spend(20 + text.size() * format.effort_per_byte);
        return format.check == nullptr || format.check(text);
    }

    bool is_found(const Pattern& pattern, const std::string& text) {
        const auto [is_found, looks] = pattern.search(text, effort_.left / 2);
        // Never more than 705a2b5 asks, so what fits there fits here.
        spend(2 * std::min(looks + looks_to_begin, (text.size() + 1) * pattern.price()));
        return is_found;
    }

    bool fits_array(const Node::OfArray& rules, const json& value, bool tells,
                    Evaluated* evaluated) {
        const std::uint64_t size = value.size();
        const std::uint64_t least = rules.items_min, most = rules.items_max;
        bool good = meets(size >= least, "has too few items; the minimum is ", least, tells);
        good &= meets(size <= most, "has too many items; the maximum is ", most, tells);
        for (std::size_t i = 0; i < size && (good || (tells && !has_told_all())); ++i) {
            const bool in_prefix = i < rules.prefix_items.size();
            const Node::To to = in_prefix ? rules.prefix_items[i] : rules.items;
            if (to == nullptr) break;
            mark_evaluated(evaluated, i);
            good &= fits_at(*to, value[i], {.index = i}, tells);
        }
        if (rules.unique_items) good &= has_no_item_twice(value, tells);
        if (rules.contains != nullptr) good &= contains_enough(rules, value, tells, evaluated);
        return good;
    }

    bool has_no_item_twice(const json& value, bool tells) {
        std::set<std::string_view> seen;
        for (std::size_t i = 0; i < value.size(); ++i) {
            spend(20);
            if (!seen.insert(canonical_of(value[i])).second) {
                return no(tells,
                          [&] { return "has a duplicate item at index " + std::to_string(i); });
            }
        }
        return true;
    }

    bool contains_enough(const Node::OfArray& rules, const json& value, bool tells,
                         Evaluated* evaluated) {
        std::uint64_t count = 0;
        for (std::size_t i = 0; i < value.size(); ++i) {
            if (!fits(*rules.contains, value[i], false)) continue;
            ++count;
            if (rules.contains_evaluates) mark_evaluated(evaluated, i);
        }
        if (count < rules.contains_min)
            return no(tells, "has too few items that match the 'contains' schema");
        const bool many = count > rules.contains_max;
        return !many || no(tells, "has too many items that match the 'contains' schema");
    }

    bool fits_object(const Node::OfObject& rules, const json& value, bool tells,
                     Evaluated* evaluated) {
        const std::uint64_t size = value.size();
        const std::uint64_t least = rules.members_min, most = rules.members_max;
        bool good = meets(size >= least, "has too few properties; the minimum is ", least, tells);
        good &= meets(size <= most, "has too many properties; the maximum is ", most, tells);
        const auto goes_on = [&] { return good || (tells && !has_told_all()); };
        for (const auto& name : rules.required) {
            if (!goes_on()) break;
            if (!has(value, name)) {
                good = no(tells, [&] { return "is missing the required property '" + name + "'"; });
            }
        }
        for (const auto& [name, needed] : rules.required_with) {
            if (!goes_on()) break;
            if (has(value, name)) good &= has_with(value, name, needed, tells);
        }
        std::size_t index = 0;
        for (const auto& [name, member] : value.get_ref<const json::object_t&>()) {
            if (!goes_on()) break;
            bool known = false;
            good &= fits_member(rules, name, member, tells, known);
            if (known || rules.further_members != nullptr) mark_evaluated(evaluated, index);
            ++index;
        }
        return good;
    }

    // Every look is paid for, also where there is nothing.
    bool has(const json& object, const std::string& name) {
        spend(5 + name.size() / 16);
        return object.contains(name);
    }

    bool has_with(const json& value, const std::string& name,
                  const std::vector<std::string>& needed, bool tells) {
        bool good = true;
        for (const auto& other : needed) {
            if (has(value, other)) continue;
            good = no(tells, [&] {
                return "has the property '" + name + "', which requires the property '" + other +
                       "'";
            });
            if (!tells || has_told_all()) break;
        }
        return good;
    }

    // Sets `known` if `properties` or `patternProperties` applies to the member.
    bool fits_member(const Node::OfObject& rules, const std::string& name, const json& member,
                     bool tells, bool& known) {
        spend(10 + name.size() / 8);
        bool good = true;
        const auto at = std::ranges::lower_bound(rules.members, name, {},
                                                 &Node::ByName<Node::To>::value_type::first);
        if (at != rules.members.end() && at->first == name) {
            known = true;
            good &= fits_at(*at->second, member, {.name = &name}, tells);
        }
        for (const auto& [pattern, to] : rules.pattern_members) {
            if (!is_found(pattern, name)) continue;
            known = true;
            good &= fits_at(*to, member, {.name = &name}, tells);
        }
        if (!known && rules.further_members != nullptr) {
            good &= fits_further_member(*rules.further_members, name, member, tells);
        }
        if (rules.member_names != nullptr && !fits(*rules.member_names, as_value(name), false)) {
            good = no(tells, [&] { return "has an invalid property name: " + quoted(name); });
        }
        return good;
    }

    bool fits_further_member(const Node& rule, const std::string& name, const json& member,
                             bool tells) {
        if (rule.constant != false) return fits_at(rule, member, {.name = &name}, tells);
        return no(tells, [&] { return "has a property that is not allowed: " + quoted(name); });
    }

    static std::string quoted(const std::string& text) { return "'" + text + "'"; }

    // The name of a member, which stays where it is.
    const json& as_value(const std::string& name) {
        const auto [at, fresh] = names_.try_emplace(&name);
        if (fresh) at->second = name;
        return at->second;
    }

    bool fits_others(const Node::Others& rules, const json& value, bool tells,
                     Evaluated* evaluated) {
        bool good = true;
        const auto is_match = [&](Node::To to) { return matches(*to, value, evaluated); };
        for (const Node::To to : rules.all_of) good &= fits(*to, value, tells, evaluated);
        if (!rules.any_of.empty()) {
            // Every schema that matches evaluates children, so the first is not always enough.
            const bool any = evaluated == nullptr
                                 ? std::ranges::any_of(rules.any_of, is_match)
                                 : std::ranges::count_if(rules.any_of, is_match) > 0;
            if (!any) good = no(tells, "must match at least one schema in anyOf");
        }
        if (!rules.exactly_one_of.empty()) {
            const auto count = std::ranges::count_if(rules.exactly_one_of, is_match);
            if (count == 0)
                good = no(tells, "must match exactly one schema in oneOf, but matches none");
            if (count > 1)
                good = no(tells, "must match exactly one schema in oneOf, but matches several");
        }
        if (rules.none_of != nullptr && fits(*rules.none_of, value, false)) {
            good = no(tells, "must not match the schema in 'not'");
        }
        if (rules.condition != nullptr) {
            const Node::To then = is_match(rules.condition) ? rules.when_so : rules.when_not_so;
            if (then != nullptr) good &= fits(*then, value, tells, evaluated);
        }
        if (value.is_object()) {
            for (const auto& [name, to] : rules.schema_with) {
                if (has(value, name)) good &= fits(*to, value, tells, evaluated);
            }
        }
        return good;
    }

    // A level of the way into the value: a member of an object, or an item.
    struct Step {
        const std::string* name{};
        std::size_t index{};
    };

    bool fits_at(const Node& node, const json& value, const Step& step, bool tells) {
        way_.push_back(step);
        const bool good = fits(node, value, tells);
        way_.pop_back();
        return good;
    }

    std::string pointer() const {
        std::string text;
        for (const Step& step : way_) {
            // More of a name would not be shown.
            text += '/' + (step.name != nullptr
                               ? pointer_segment(step.name->substr(0, shown_bytes_max + 1))
                               : std::to_string(step.index));
        }
        return shortened(text);
    }

    // Always false, so that it may stand for the answer. `why` is a text, or makes one.
    template <class Why>
    bool no(bool tells, const Why& why) {
        if (!tells || has_told_all()) return false;
        if constexpr (std::is_invocable_v<const Why&>) {
            reasons_.push_back({pointer(), shortened(why())});
        } else {
            reasons_.push_back({pointer(), why});
        }
        return false;
    }
    bool has_told_all() const { return reasons_.size() >= JsonSchema::reasons_max; }

    Effort& effort_;
    std::vector<Reason> reasons_;
    std::vector<Step> way_;
    std::unordered_map<const json*, std::string> canonical_;
    std::unordered_map<const std::string*, json> names_;
    unsigned deep_ = 0;
};

}  // namespace

std::vector<JsonSchema::Reason> JsonSchema::judge(std::string_view value, Effort& effort) const {
    if (!effort.spend(value.size() * effort_per_byte)) return {{"", std::string(too_much_effort)}};
    const auto read = read_strictly(value, levels_max);
    if (const auto* unfit = std::get_if<Unfit>(&read)) return {{"", unfit->why}};
    return Judge(effort).judge(*nodes_->front(), std::get<json>(read));
}

}  // namespace gavel::api
