#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "api/json/pattern.h"

namespace gavel::api {

// A value of the keyword `format` that is enforced. A string has the format if it matches the
// pattern and then passes the check; either may be absent.
//
// Stored schemas keep their meaning, so a further or stricter format needs a new dialect.
struct StringFormat {
    std::string_view name{};
    std::string_view example{};
    std::optional<Pattern> pattern{};
    bool (*check)(std::string_view text){};
    std::uint64_t effort_per_byte = 1;  // Of the check.
};

// Returns null for a format that is not enforced. The result lives as long as the program.
const StringFormat* find_string_format(std::string_view name);

}  // namespace gavel::api
