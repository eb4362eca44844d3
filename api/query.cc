#include "api/query.h"

#include <algorithm>

#include "api/durations.h"
#include "api/http.h"
#include "api/numbers.h"
#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::api {
namespace {

constexpr std::size_t parameters_max = 256;

Problem unknown(std::string_view name, std::span<const std::string_view> known) {
    std::size_t shown = 64;
    while (shown < name.size() && !starts_character(name[shown])) --shown;
    std::string detail = "unknown parameter '" + std::string(name.substr(0, shown)) + "'";
    if (!known.empty()) {
        detail += "; valid parameters:";
        for (const auto& each : known)
            detail.append(detail.ends_with(':') ? " " : ", ").append(each);
    }
    return {ProblemCode::unknown_parameter, detail};
}

}  // namespace

Problem bad_parameter(std::string_view name, std::string_view why) {
    return {ProblemCode::bad_parameter, std::string(name) + ": " + std::string(why)};
}

Result<Parameters, Problem> Parameters::parse(std::string_view query,
                                              std::span<const std::string_view> known,
                                              std::span<const std::string_view> repeatable) {
    Parameters parsed;
    while (!query.empty()) {
        const auto part = query.substr(0, query.find('&'));
        query.remove_prefix(std::min(part.size() + 1, query.size()));
        if (part.empty()) continue;
        const auto equals = std::min(part.find('='), part.size());
        auto name = percent_decode(part.substr(0, equals));
        auto value = percent_decode(equals < part.size() ? part.substr(equals + 1) : "");
        if (!name || !value || !valid_utf8(*name) || !valid_utf8(*value)) {
            return Problem{ProblemCode::bad_parameter,
                           "the query string must be percent-encoded UTF-8"};
        }
        if (!among(known, *name)) return unknown(*name, known);
        if (!among(repeatable, *name) && parsed.find(*name) != nullptr) {
            return bad_parameter(*name, "must not be given more than once");
        }
        if (parsed.given_.size() == parameters_max) {
            return bad_parameter(*name, "the query string has more than 256 parameters");
        }
        parsed.given_.push_back({*std::move(name), *std::move(value), equals < part.size()});
    }
    return parsed;
}

const Parameters::Given* Parameters::look_up(std::string_view name) const {
    const auto found = std::ranges::find(given_, name, &Given::name);
    return found != given_.end() ? &*found : nullptr;
}

const std::string* Parameters::find(std::string_view name) const {
    const auto* given = look_up(name);
    return given != nullptr ? &given->value : nullptr;
}

std::vector<std::string> Parameters::all(std::string_view name) const {
    std::vector<std::string> values;
    for (const auto& given : given_) {
        if (given.name == name) values.push_back(given.value);
    }
    return values;
}

Result<bool, Problem> Parameters::flag(std::string_view name) const {
    const auto* value = find(name);
    // Python writes True.
    if (value == nullptr || lower(*value) == "false") return false;
    if (lower(*value) == "true" || value->empty()) return true;
    return bad_parameter(name, "must be true or false");
}

Result<bool, Problem> Parameters::permission(std::string_view name) const {
    const auto* given = look_up(name);
    if (given != nullptr && given->has_equals && given->value.empty()) {
        return bad_parameter(name, "must be true or false, but the value after '=' is empty");
    }
    return flag(name);
}

Result<std::optional<std::uint64_t>, Problem> Parameters::number(std::string_view name) const {
    const auto* value = find(name);
    if (value == nullptr) return std::optional<std::uint64_t>();
    const auto number = parse_number(*value);
    if (!number) return bad_parameter(name, "must be a non-negative integer below 2^53");
    return number;
}

Result<std::optional<std::chrono::milliseconds>, Problem> Parameters::duration(
    std::string_view name, std::chrono::milliseconds longest) const {
    const auto* value = find(name);
    if (value == nullptr) return std::optional<std::chrono::milliseconds>();
    const auto duration = parse_duration(*value);
    if (!duration) return bad_parameter(name, "must be a duration such as 250ms, 15s or 2m");
    if (*duration > longest) {
        return bad_parameter(name, "must not be longer than " + format_duration(longest));
    }
    return duration;
}

}  // namespace gavel::api
