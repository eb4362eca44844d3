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

    static constexpr std::size_t extended_text_bytes_max = 16 << 10;
    static constexpr std::size_t extended_size_max = 32 << 10;
    static constexpr std::size_t lookarounds_max = 16;

    enum class Syntax : std::uint8_t {
        basic,
        // Adds lookahead, lookbehind, named groups and literal braces, and has higher limits.
        extended,
    };
    static Result<Pattern, Unfit> compile(std::string_view text, Syntax syntax = Syntax::basic);

    // Returns false if the text is certainly no regular expression. Compilation stops at a feature
    // that this class lacks, such as a backreference, so such a text may be valid.
    static bool may_be_valid(std::string_view text);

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
        enum class Kind : std::uint8_t {
            take,
            split,
            begin,
            end,
            edge,
            no_edge,
            around,
            not_around,
            found
        };
        Kind kind{};
        std::uint32_t set{};    // Of take; for around and not_around, the index of the lookaround.
        std::uint32_t next{};   // Where it goes on.
        std::uint32_t other{};  // Of split.
    };
    struct Place {  // Between two characters.
        bool at_begin{};
        bool at_end{};
        bool at_edge{};           // Of a word.
        std::uint16_t arounds{};  // One bit for each lookaround that matches here.
    };
    // A lookaround has its own steps. One pass over the text finds all places where it matches;
    // for a lookahead, the steps are reversed and the pass runs backwards.
    struct Pass {
        std::uint32_t first_step{};
        bool is_backwards{};
    };
    struct Threads;

    // Calls `on_match` with the offset at which a match ends, until it returns true.
    template <class OnMatch>
    bool scan(const Pass& pass, std::string_view text, Threads& threads, OnMatch on_match) const;

    bool follow(std::uint32_t from, const Place& place, Threads& into) const;

    std::vector<Step> program_;  // Begins at 0.
    std::vector<Set> sets_;
    std::vector<Pass> lookarounds_;  // An inner one precedes the one that contains it.
    std::size_t ranges_{};
    std::size_t price_{};
};

}  // namespace gavel::api
