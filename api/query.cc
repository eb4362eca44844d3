#include "api/query.h"

#include <algorithm>

#include "api/http.h"
#include "api/text.h"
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

std::optional<std::string> decode_query_part(std::string_view encoded) {
    std::string text(encoded);
    std::ranges::replace(text, '+', ' ');
    return percent_decode(text);
}

Problem bad_parameter(std::string_view name, std::string_view why) {
    return {ProblemCode::bad_parameter, std::string(name) + ": " + std::string(why)};
}

Result<Parameters, Problem> Parameters::parse(std::string_view query,
                                              std::span<const std::string_view> known,
                                              std::span<const std::string_view> repeatable) {
    Parameters parsed;
    while (!query.empty()) {
        const auto part = take_part(query, '&');
        if (part.empty()) continue;
        const auto equals = std::min(part.find('='), part.size());
        auto name = decode_query_part(part.substr(0, equals));
        auto value = decode_query_part(equals < part.size() ? part.substr(equals + 1) : "");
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

}  // namespace gavel::api
