#pragma once

#include <bit>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "api/names.h"
#include "base/result.h"

namespace gavel::api {

// A regular expression as JSON Schema recommends to write them: characters, classes, groups,
// alternatives, quantifiers, ^ and $ and \b, over code points. Found in a text in one pass,
// whatever both of them are: never more steps than the text has characters times the size.
//
// RE2 cannot replace this class, because a validation has a budget (Effort) and search() reports
// the steps that it took and stops at a limit. RE2 does neither, so a search would have to be
// charged in advance by the sizes of the program and the text. But `^[a-z0-9.-]{1,253}$` and
// `a[ab]{1000}c` both have about 1,000 instructions there: the first is cheap on any text, and the
// second takes several seconds for 1 MiB. Any such charge either rejects values that stored schemas
// accept, or lets one value block an HTTP thread. The parser would stay in any case, for the
// ECMA-262 syntax, for repetition counts above 1,000, and for the limits that count steps.
class Pattern {
public:
    static constexpr std::size_t text_bytes_max = 1'024;
    static constexpr std::size_t size_max = 4'096;  // Of counted repetitions each counts.

    static Result<Pattern, Unfit> compile(std::string_view text);

    // Somewhere in the text, which is UTF-8.
    bool is_found_in(std::string_view text) const { return search(text, UINT64_MAX).is_found; }
    struct Search {
        bool is_found{};
        std::uint64_t looks{};  // At a step or a range. More than were allowed: it gave up.
    };
    Search search(std::string_view text, std::uint64_t looks_max) const;
    // What is kept: steps, and ranges of characters that they take.
    std::size_t size() const { return program_.size() + ranges_; }
    std::size_t bytes() const;  // Of memory, beside its own size.
    // What a character of a text costs at most, in looks at a step or a range.
    std::size_t price() const { return price_; }

private:
    friend class PatternCompiler;

    struct Set {
        std::vector<std::pair<char32_t, char32_t>> ranges{};  // In order and apart.
        bool negated{};
        bool has(char32_t c) const;
        // The number of comparisons that has() takes.
        std::size_t looks() const {
            return static_cast<std::size_t>(std::bit_width(ranges.size()));
        }
    };
    struct Step {
        enum class Kind : std::uint8_t { take, split, begin, end, edge, no_edge, found };
        Kind kind{};
        std::uint32_t set{};    // Of take.
        std::uint32_t next{};   // Where it goes on.
        std::uint32_t other{};  // Of split.
    };
    struct Place {  // Between two characters.
        bool at_begin{};
        bool at_end{};
        bool at_edge{};  // Of a word.
    };
    struct Threads;

    bool follow(std::uint32_t from, const Place& place, Threads& into) const;

    std::vector<Step> program_;  // Begins at 0.
    std::vector<Set> sets_;
    std::size_t ranges_{};
    std::size_t price_{};
};

}  // namespace gavel::api
