#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/names.h"
#include "base/result.h"

namespace gavel::api {

// What judging may take of a thread that others wait for, in units of some ten nanoseconds. All
// values of one command share one.
struct Effort {
    static constexpr std::uint64_t most = 20'000'000;
    std::uint64_t left = most;

    bool spend(std::uint64_t effort) {
        const bool enough = effort <= left;
        left = enough ? left - effort : 0;
        return enough;
    }
    bool operator==(const Effort&) const = default;
};
inline constexpr std::string_view too_much_effort = "is too expensive to validate";

struct SchemaNode;

// A compiled JSON Schema (docs/schemas.md). Neither a schema nor a value is trusted: every step is
// counted, and a value that takes too many is invalid. Immutable; shared between threads.
class JsonSchema {
public:
    static constexpr std::size_t levels_max = 64;
    static constexpr std::size_t reasons_max = 10;
    // These limit the number of subschemas plus the steps of all patterns.
    static constexpr std::size_t size_max = 1 << 16;
    static constexpr std::size_t extended_size_max = 1 << 18;

    // A stored schema is always read in the dialect in which it was set, so it keeps its meaning.
    enum class Dialect : std::uint8_t {
        basic,     // Up to format level 8. Its rules must not change.
        extended,  // From format level 9 on.
    };

    // Why a value does not fit, and the place in it (RFC 6901).
    struct Reason {
        std::string pointer{};
        std::string text{};  // A predicate without a subject, such as "must be at most 3".
        bool operator==(const Reason&) const = default;
    };

    static Result<JsonSchema, Unfit> compile(std::string_view text,
                                             Dialect dialect = Dialect::extended);

    // Describes the keywords and formats of the schema that have no effect on validation.
    const std::vector<std::string>& not_enforced() const { return not_enforced_; }

    // Empty: the value, which is JSON, fits. What it took is taken from `effort`; what would take
    // more than is left does not fit.
    std::vector<Reason> judge(std::string_view value, Effort& effort) const;

    std::size_t bytes() const { return bytes_; }  // Of memory, about.

    using Node = SchemaNode;

private:
    using Nodes = std::vector<std::unique_ptr<Node>>;

    std::shared_ptr<const Nodes> nodes_;  // The first is the root.
    std::vector<std::string> not_enforced_;
    std::size_t bytes_{};
};

}  // namespace gavel::api
