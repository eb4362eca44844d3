#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/json/json_canonical.h"
#include "api/json/json_schema_formats.h"
#include "api/json/pattern.h"

// What the sources of JsonSchema share. Not for others.
namespace gavel::api {

enum class JsonType : std::uint8_t {
    null = 1,
    boolean = 2,
    integer = 4,
    number = 8,
    string = 16,
    array = 32,
    object = 64
};

// The names are in the order of the bits.
inline constexpr std::array json_type_names{"null",   "boolean", "integer", "number",
                                            "string", "array",   "object"};

// Names may be as long as a value, so messages show only their beginning.
inline constexpr std::size_t shown_bytes_max = 500;
std::string shortened(const std::string& text, std::size_t bytes_max = shown_bytes_max);

// A schema within a schema. Others that it names belong to the whole, and may name it in turn.
// Most have one or two keywords, so each group of keywords takes memory only where it is used.
struct SchemaNode {
    using To = const SchemaNode*;
    template <class Value>
    using ByName = std::vector<std::pair<std::string, Value>>;  // In the order of the names.

    // The values allowed, as write_canonical() writes them.
    struct Listed {
        std::optional<std::vector<std::string>> one_of_these{};  // Sorted.
        std::optional<std::string> only_this{};
        std::string shown{};  // The first of the values, as JSON.
    };
    struct OfNumber {
        struct Multiple {
            Decimal of{};
            std::string shown{};
        };
        static constexpr long double endless = std::numeric_limits<long double>::infinity();
        long double minimum = -endless, maximum = endless, above = -endless, below = endless;
        std::unique_ptr<Multiple> multiple{};
    };
    struct OfText {
        std::uint64_t length_min = 0, length_max = UINT64_MAX;
        std::unique_ptr<Pattern> pattern{};
        const StringFormat* format{};
    };
    struct OfArray {
        std::uint64_t items_min = 0, items_max = UINT64_MAX;
        bool unique_items{};
        bool contains_evaluates{};  // Items that match `contains` count as evaluated.
        std::vector<To> prefix_items{};
        To items{};  // Those behind the prefix.
        To contains{};
        std::uint64_t contains_min = 1, contains_max = UINT64_MAX;
    };
    struct OfObject {
        std::uint64_t members_min = 0, members_max = UINT64_MAX;
        std::vector<std::string> required{};
        ByName<To> members{};
        std::vector<std::pair<Pattern, To>> pattern_members{};
        To further_members{};
        To member_names{};
        ByName<std::vector<std::string>> required_with{};
    };
    // Those that judge the same value as this one does, beside `reference`.
    struct Others {
        std::vector<To> all_of{}, any_of{}, exactly_one_of{};
        To none_of{};
        To condition{}, when_so{}, when_not_so{};
        ByName<To> schema_with{};
        // These apply to the children that no other keyword, here or in those schemas, evaluated.
        To unevaluated_members{}, unevaluated_items{};
    };

    std::optional<bool> constant{};  // The schemas true and false.
    std::uint8_t types{};            // Of JsonType; 0: any.
    To reference{};
    std::unique_ptr<Listed> listed{};
    std::unique_ptr<OfNumber> of_number{};
    std::unique_ptr<OfText> of_text{};
    std::unique_ptr<OfArray> of_array{};
    std::unique_ptr<OfObject> of_object{};
    std::unique_ptr<Others> others{};

    std::vector<To> in_place() const;  // `reference` and `others`.
    std::size_t bytes() const;         // Of memory, without the nodes that it names.
};

}  // namespace gavel::api
