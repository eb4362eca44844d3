#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/problem.h"
#include "base/result.h"

namespace gavel::api {

// The parameters of a request's query, decoded, in the order given. RequestReader reads them
// as flags, numbers and durations.
class Parameters {
public:
    // Refuses names that are not among `known`, repeats of those not among `repeatable`, texts that
    // are not UTF-8, and more than 256 parameters.
    static Result<Parameters, Problem> parse(std::string_view query,
                                             std::span<const std::string_view> known,
                                             std::span<const std::string_view> repeatable);

    const std::string* find(std::string_view name) const;
    std::vector<std::string> all(std::string_view name) const;
    bool empty() const { return given_.empty(); }

    struct Given {
        std::string name{};
        std::string value{};
        bool has_equals{};
    };
    const Given* look_up(std::string_view name) const;

private:
    std::vector<Given> given_{};
};

// Standard encoders of queries write a space as '+' (WHATWG URL, section 5.1).
std::optional<std::string> decode_query_part(std::string_view encoded);

Problem bad_parameter(std::string_view name, std::string_view why);

}  // namespace gavel::api
