#include "api/json/pattern.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <string>

#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::api {
namespace {

constexpr unsigned groups_deep_max = 64;

bool is_word(char32_t c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

// Decodes the character that ends at `at`, and moves `at` to its start.
char32_t previous_code_point(std::string_view text, std::size_t& at) {
    --at;
    while (at > 0 && !starts_character(text[at])) --at;
    std::size_t start = at;
    return next_code_point(text, start);
}

}  // namespace

bool Pattern::Set::has(char32_t c) const {
    const auto behind =
        std::ranges::upper_bound(ranges, c, {}, [](const auto& range) { return range.first; });
    const bool listed = behind != ranges.begin() && c <= std::prev(behind)->second;
    return listed != negated;
}

// Reads the text once, as parts within parts. How many steps they come to is known before one is
// written, so what a quantifier demands too often of too much costs nothing.
class PatternCompiler {
public:
    PatternCompiler(std::string_view text, Pattern::Syntax syntax)
        : text_(text), is_extended_(syntax == Pattern::Syntax::extended) {}

    bool may_be_valid() {
        parse();
        return error_.empty() || lacks_support_;
    }

    Result<Pattern, Unfit> compile() {
        const Part whole = parse();
        if (!error_.empty()) return Unfit{error_};
        Pattern pattern;
        pattern.program_.reserve(whole.size + 1 + lookaround_steps_);
        write(whole, pattern.program_);
        pattern.program_.push_back({.kind = Kind::found});
        for (auto& [body, is_ahead] : lookarounds_) {
            pattern.lookarounds_.push_back({here(pattern.program_), is_ahead});
            if (is_ahead) reverse(body);
            write(body, pattern.program_);
            pattern.program_.push_back({.kind = Kind::found});
        }
        pattern.sets_ = std::move(sets_);
        for (const auto& set : pattern.sets_) pattern.ranges_ += set.ranges.size();
        for (const auto& step : pattern.program_) {
            const bool takes = step.kind == Kind::take;
            pattern.price_ += 1 + (takes ? pattern.sets_[step.set].looks() : 0U);
        }
        // A search that gives up between two passes must not have taken more than its price.
        if (!lookarounds_.empty()) pattern.price_ += pattern.program_.size() / 16;
        return pattern;
    }

private:
    using Step = Pattern::Step;
    using Kind = Step::Kind;
    using Program = std::vector<Step>;
    using Ranges = decltype(Pattern::Set::ranges);

    struct Times {
        std::uint64_t least = 1;
        std::uint64_t most = 1;
        bool endless = false;
    };
    struct Part {
        enum class Kind : std::uint8_t { step, sequence, alternatives, repeated };
        Kind kind = Kind::sequence;
        Step step{};
        std::vector<Part> parts{};  // Of a repeated one the only. None is without a step.
        Times times{};
        std::uint64_t size{};  // In steps; never more than a pattern may have.
    };

    struct Lookaround {
        Part body{};
        bool is_ahead{};
    };

    std::size_t steps_max() const {
        return is_extended_ ? Pattern::extended_size_max : Pattern::size_max;
    }

    Part parse() {
        const std::size_t bytes_max =
            is_extended_ ? Pattern::extended_text_bytes_max : Pattern::text_bytes_max;
        if (text_.size() > bytes_max)
            unsupported("is longer than " + std::to_string(bytes_max) + " bytes");
        if (!valid_utf8(text_)) fail("is not valid UTF-8");
        Part whole = alternatives(0);
        if (!done()) fail("has an unmatched ')'");
        if (whole.size + lookaround_steps_ > steps_max()) too_large();
        return whole;
    }

    // The text may be a valid expression for other programs.
    void unsupported(std::string why) {
        if (error_.empty()) lacks_support_ = true;
        fail(std::move(why));
    }
    void too_large() {
        unsupported("is too large: it has more than " + std::to_string(steps_max()) + " steps");
    }
    void fail(std::string why) {
        if (error_.empty()) error_ = std::move(why);
        at_ = text_.size();
    }
    // Of what may be too large, nothing is left.
    Part bounded(Part part) {
        if (part.size <= steps_max()) return part;
        too_large();
        return {};
    }
    bool done() const { return at_ >= text_.size(); }
    bool take(char c) {
        if (done() || text_[at_] != c) return false;
        ++at_;
        return true;
    }

    static void reverse(Part& part) {
        if (part.kind == Part::Kind::sequence) std::ranges::reverse(part.parts);
        for (Part& each : part.parts) reverse(each);
    }

    // Entered at the first step, and left behind the last.
    static void write(const Part& part, Program& into) {
        switch (part.kind) {
            case Part::Kind::step:
                into.push_back(part.step);
                into.back().next = here(into);
                return;
            case Part::Kind::sequence:
                for (const Part& each : part.parts) write(each, into);
                return;
            case Part::Kind::alternatives:
                return write_alternatives(part, into);
            case Part::Kind::repeated:
                return write_repeated(part, into);
        }
    }
    static std::uint32_t here(const Program& program) {
        return static_cast<std::uint32_t>(program.size());
    }
    // Goes on behind it, and elsewhere as well.
    static std::size_t split(Program& into) {
        const auto next = here(into) + 1;
        into.push_back({.kind = Kind::split, .next = next, .other = next});
        return into.size() - 1;
    }

    static void write_alternatives(const Part& part, Program& into) {
        std::vector<std::size_t> ends;
        for (std::size_t i = 0; i < part.parts.size(); ++i) {
            if (i + 1 == part.parts.size()) {
                write(part.parts[i], into);
                break;
            }
            const auto choice = split(into);
            write(part.parts[i], into);
            ends.push_back(split(into));
            into[choice].other = here(into);
        }
        for (const auto end : ends) into[end].next = into[end].other = here(into);
    }

    static void write_repeated(const Part& part, Program& into) {
        const auto& [least, most, endless] = part.times;
        const Part& body = part.parts.front();
        for (std::uint64_t i = 0; i < least; ++i) write(body, into);
        if (endless) {
            const auto first = split(into);
            write(body, into);
            const auto again = split(into);
            into[again].next = into[again].other = static_cast<std::uint32_t>(first);
            into[first].other = here(into);
            return;
        }
        // Each further one may be left out, and leaves out those that follow.
        std::vector<std::size_t> exits;
        for (std::uint64_t i = least; i < most; ++i) {
            exits.push_back(split(into));
            write(body, into);
        }
        for (const auto exit : exits) into[exit].other = here(into);
    }

    Part one(Kind kind, std::uint32_t set = 0) {
        return {.kind = Part::Kind::step,
                .step = {.kind = kind, .set = set},
                .parts = {},
                .times = {},
                .size = 1};
    }

    Part alternatives(unsigned depth) {
        Part part = sequence(depth);
        if (done() || text_[at_] != '|') return part;
        const auto size = part.size;
        Part all{.kind = Part::Kind::alternatives, .parts = {}, .size = size};
        all.parts.push_back(std::move(part));
        while (take('|')) {
            all.parts.push_back(sequence(depth));
            all.size += all.parts.back().size + 2;
        }
        return bounded(std::move(all));
    }

    Part sequence(unsigned depth) {
        Part all;
        while (!done() && text_[at_] != '|' && text_[at_] != ')') {
            Part part = quantified(atom(depth));
            if (part.size == 0) continue;
            all.size += part.size;
            all.parts.push_back(std::move(part));
        }
        // A level that adds no step would be walked for nothing, with each repetition around it.
        if (all.parts.size() == 1) return std::move(all.parts.front());
        return bounded(std::move(all));
    }

    Part quantified(Part body) {
        Times times;
        if (take('*')) {
            times = {.least = 0, .endless = true};
        } else if (take('+')) {
            times.endless = true;
        } else if (take('?')) {
            times.least = 0;
        } else if (!is_at_literal_brace() && take('{')) {
            if (!counted(times)) {
                fail(
                    "has a '{' that does not start {N}, {N,} or {N,M}; write \\{ for a literal "
                    "brace");
                return {};
            }
        } else {
            return body;
        }
        take('?');  // As few as possible: it is found all the same.
        if (!done() && (text_[at_] == '*' || text_[at_] == '+' || text_[at_] == '?')) {
            fail("has two consecutive quantifiers");
        }
        return repeated(std::move(body), times);
    }

    Part repeated(Part body, const Times& times) {
        if (body.size == 0) return {};
        if (times.least == 1 && times.most == 1 && !times.endless) return body;
        Part part{.kind = Part::Kind::repeated, .parts = {}, .times = times};
        const auto further = times.endless ? 1 : times.most - times.least;
        part.size = times.least * body.size + further * (body.size + 1) + (times.endless ? 1 : 0);
        part.parts.push_back(std::move(body));
        return bounded(std::move(part));
    }

    bool number(std::uint64_t& value) {
        const std::size_t begin = at_;
        value = 0;
        for (; !done() && text_[at_] >= '0' && text_[at_] <= '9'; ++at_) {
            value = std::min<std::uint64_t>(value * 10 + static_cast<unsigned>(text_[at_] - '0'),
                                            steps_max() + 1);
        }
        return at_ > begin;
    }

    // A brace that no digit follows cannot start a quantifier, as in `^\${\w+}$`. Other dialects
    // read `{,3}` as one, so that stays an error.
    bool is_at_literal_brace() const {
        const auto rest = text_.substr(at_);
        return is_extended_ && rest.starts_with('{') &&
               (rest.size() == 1 || !std::string_view("0123456789,").contains(rest[1]));
    }

    bool counted(Times& times) {
        if (!number(times.least)) return false;
        times.most = times.least;
        if (take(',')) times.endless = !number(times.most);
        return take('}') && (times.endless || times.most >= times.least);
    }

    Part atom(unsigned depth) {
        if (take('(')) return group(depth);
        if (take('[')) return one(Kind::take, set_of(bracket()));
        if (take('.')) {
            return one(Kind::take, set_of({.ranges = {{'\n', '\n'}, {'\r', '\r'}, {0x2028, 0x2029}},
                                           .negated = true}));
        }
        if (take('^')) return one(Kind::begin);
        if (take('$')) return one(Kind::end);
        if (take('\\')) {
            if (take('b')) return one(Kind::edge);
            if (take('B')) return one(Kind::no_edge);
            return one(Kind::take, set_of(escape()));
        }
        const bool is_literal = is_at_literal_brace();
        const char32_t c = next_code_point(text_, at_);
        if (c == '*' || c == '+' || c == '?' || (c == '{' && !is_literal)) {
            fail("has a quantifier with nothing to repeat");
        }
        return one(Kind::take, set_of({.ranges = {{c, c}}}));
    }

    Part group(unsigned depth) {
        if (depth >= groups_deep_max) {
            unsupported("nests groups more than 64 levels deep");
            return {};
        }
        if (!take('?') || take(':')) return group_body(depth);
        if (!is_extended_) {
            unsupported(
                "uses a lookahead, a lookbehind or a named group; only (…) and (?:…) are "
                "supported");
            return {};
        }
        const bool is_ahead = !take('<');
        if (take('=')) return lookaround({group_body(depth), is_ahead}, Kind::around);
        if (take('!')) return lookaround({group_body(depth), is_ahead}, Kind::not_around);
        if (!is_ahead && take_group_name()) return group_body(depth);
        unsupported("has an unsupported kind of group, such as one with flags");
        return {};
    }

    Part group_body(unsigned depth) {
        Part part = alternatives(depth + 1);
        if (!take(')')) fail("has an unmatched '('");
        return part;
    }

    bool take_group_name() {
        const std::size_t begin = at_;
        while (!done() && is_word(static_cast<unsigned char>(text_[at_]))) ++at_;
        return at_ > begin && take('>');
    }

    Part lookaround(Lookaround around, Kind kind) {
        if (lookarounds_.size() == Pattern::lookarounds_max) {
            unsupported("has more than 16 lookaheads and lookbehinds");
            return {};
        }
        lookaround_steps_ += around.body.size + 1;
        lookarounds_.push_back(std::move(around));
        return one(kind, static_cast<std::uint32_t>(lookarounds_.size() - 1));
    }

    std::uint32_t set_of(Pattern::Set set) {
        put_in_order(set.ranges);
        sets_.push_back(std::move(set));
        return static_cast<std::uint32_t>(sets_.size() - 1);
    }

    static void put_in_order(Ranges& ranges) {
        std::ranges::sort(ranges);
        Ranges apart;
        for (const auto& [first, last] : ranges) {
            if (apart.empty() || first > apart.back().second + 1) {
                apart.emplace_back(first, last);
            } else {
                apart.back().second = std::max(apart.back().second, last);
            }
        }
        ranges = std::move(apart);
    }

    Pattern::Set bracket() {
        Pattern::Set set{.ranges = {}, .negated = take('^')};
        while (!take(']')) {
            if (done()) {
                fail("has an unmatched '['");
                return set;
            }
            const auto low = member();
            const bool single = low.ranges.size() == 1 && !low.negated &&
                                low.ranges[0].first == low.ranges[0].second;
            if (low.negated) {
                add_all_but(low.ranges, set.ranges);
                continue;
            }
            if (!(single && at_ + 1 < text_.size() && text_[at_] == '-' && text_[at_ + 1] != ']')) {
                set.ranges.insert(set.ranges.end(), low.ranges.begin(), low.ranges.end());
                continue;
            }
            ++at_;
            const auto high = member();
            if (high.ranges.size() != 1 || high.negated ||
                high.ranges[0].first != high.ranges[0].second ||
                high.ranges[0].first < low.ranges[0].first) {
                fail("has a reversed or incomplete range in a character class");
                return set;
            }
            set.ranges.emplace_back(low.ranges[0].first, high.ranges[0].first);
        }
        return set;
    }
    // `ranges` in order and apart, as those of escapes are.
    static void add_all_but(const Ranges& ranges, Ranges& into) {
        char32_t from = 0;
        for (const auto& [first, last] : ranges) {
            if (first > from) into.emplace_back(from, first - 1);
            from = last + 1;
        }
        into.emplace_back(from, 0x10FFFF);
    }
    Pattern::Set member() {
        if (!take('\\')) {
            const char32_t c = next_code_point(text_, at_);
            return {.ranges = {{c, c}}};
        }
        if (take('b')) return {.ranges = {{'\b', '\b'}}};
        return escape();
    }

    // Behind a backslash.
    Pattern::Set escape() {
        if (done()) {
            fail("ends with a backslash");
            return {};
        }
        const char32_t c = next_code_point(text_, at_);
        const auto just = [](char32_t one) { return Pattern::Set{.ranges = {{one, one}}}; };
        switch (c) {
            case 'd':
            case 'D':
                return {.ranges = {{'0', '9'}}, .negated = c == 'D'};
            case 'w':
            case 'W':
                return {.ranges = {{'0', '9'}, {'A', 'Z'}, {'_', '_'}, {'a', 'z'}},
                        .negated = c == 'W'};
            case 's':
            case 'S':
                return {.ranges = {{'\t', '\r'},
                                   {' ', ' '},
                                   {0xA0, 0xA0},
                                   {0x1680, 0x1680},
                                   {0x2000, 0x200A},
                                   {0x2028, 0x2029},
                                   {0x202F, 0x202F},
                                   {0x205F, 0x205F},
                                   {0x3000, 0x3000},
                                   {0xFEFF, 0xFEFF}},
                        .negated = c == 'S'};
            case 't':
                return just('\t');
            case 'n':
                return just('\n');
            case 'r':
                return just('\r');
            case 'f':
                return just('\f');
            case 'v':
                return just('\v');
            case 'x':
                return just(hexadecimal(2));
            case 'u':
                return just(code_point());
            default:
                break;
        }
        if (is_word(c) || c > 0x7E) {
            unsupported(
                "has an unsupported escape; the supported escapes are \\d \\w \\s \\b, their "
                "negations, \\t \\n \\r \\f \\v \\xHH \\uHHHH, and escaped punctuation");
        }
        return just(c);
    }
    // A character beyond U+FFFF is written as two escapes, a surrogate pair.
    char32_t code_point() {
        if (is_extended_ && take('{')) unsupported("has an unsupported escape: \\u{…}");
        const char32_t high = hexadecimal(4);
        if (high < 0xD800 || high > 0xDBFF || !text_.substr(at_).starts_with("\\u")) return high;
        const std::size_t behind = at_;
        at_ += 2;
        const char32_t low = hexadecimal(4);
        if (low >= 0xDC00 && low <= 0xDFFF) {
            return 0x10000 + ((high - 0xD800) << 10U) + (low - 0xDC00);
        }
        if (error_.empty()) at_ = behind;
        return high;
    }
    char32_t hexadecimal(int digits) {
        char32_t value = 0;
        for (int i = 0; i < digits; ++i) {
            const auto digit = done() ? std::nullopt : parse_hex(text_.substr(at_++, 1));
            if (!digit) {
                fail(
                    "has an incomplete escape: \\x requires two hexadecimal digits and \\u "
                    "requires four");
                return 0;
            }
            value = value << 4U | static_cast<char32_t>(*digit);
        }
        return value;
    }

    std::string_view text_;
    bool is_extended_;
    std::size_t at_ = 0;
    std::string error_;
    bool lacks_support_ = false;  // Of `error_`.
    std::vector<Lookaround> lookarounds_;
    std::size_t lookaround_steps_ = 0;
    std::vector<Pattern::Set> sets_;
};

Result<Pattern, Unfit> Pattern::compile(std::string_view text, Syntax syntax) {
    return PatternCompiler(text, syntax).compile();
}

bool Pattern::may_be_valid(std::string_view text) {
    return PatternCompiler(text, Syntax::extended).may_be_valid();
}

// Steps that wait for a character, each once.
struct Pattern::Threads {
    Threads(std::size_t size, std::uint64_t allowed) : seen(size), looks_max(allowed) {}
    void clear() {
        waiting.clear();
        ++round;
    }
    std::vector<std::uint32_t> waiting{};
    std::vector<std::uint32_t> seen;  // The round in which a step was last reached.
    std::vector<std::uint32_t> ahead{};
    std::uint32_t round = 1;
    std::uint64_t looks = 0;
    std::uint64_t looks_max;
    std::vector<std::uint16_t> arounds{};  // Place::arounds by offset; empty without lookarounds.
};

// Reaches what no character is needed for. True: the pattern is found. A lookaround needs all
// matches, so only a match of the whole pattern, whose steps come first, ends this early.
bool Pattern::follow(std::uint32_t from, const Place& place, Threads& into) const {
    bool is_found = false;
    into.ahead.assign(1, from);
    while (!into.ahead.empty()) {
        const std::uint32_t at = into.ahead.back();
        into.ahead.pop_back();
        if (into.seen[at] == into.round) continue;
        into.seen[at] = into.round;
        ++into.looks;
        const Step& step = program_[at];
        switch (step.kind) {
            case Step::Kind::found:
                if (lookarounds_.empty() || at < lookarounds_.front().first_step) return true;
                is_found = true;
                continue;
            case Step::Kind::take:
                into.waiting.push_back(at);
                continue;
            case Step::Kind::split:
                into.ahead.push_back(step.other);
                break;
            case Step::Kind::begin:
                if (!place.at_begin) continue;
                break;
            case Step::Kind::end:
                if (!place.at_end) continue;
                break;
            case Step::Kind::edge:
                if (!place.at_edge) continue;
                break;
            case Step::Kind::no_edge:
                if (place.at_edge) continue;
                break;
            case Step::Kind::around:
            case Step::Kind::not_around:
                if (((place.arounds >> step.set & 1) != 0) != (step.kind == Step::Kind::around))
                    continue;
                break;
        }
        into.ahead.push_back(step.next);
    }
    return is_found;
}

std::size_t Pattern::bytes() const {
    std::size_t bytes = program_.capacity() * sizeof(Step) + sets_.capacity() * sizeof(Set) +
                        lookarounds_.capacity() * sizeof(Pass);
    for (const Set& set : sets_) bytes += set.ranges.capacity() * sizeof(set.ranges.front());
    return bytes;
}

template <class OnMatch>
bool Pattern::scan(const Pass& pass, std::string_view text, Threads& threads,
                   OnMatch on_match) const {
    const auto is_word_at = [&](std::size_t at) {
        return at < text.size() && is_word(static_cast<unsigned char>(text[at]));
    };
    const std::size_t last = pass.is_backwards ? 0 : text.size();
    std::vector<std::uint32_t> arrived{pass.first_step};
    for (std::size_t at = text.size() - last;;) {
        const Place place{at == 0, at == text.size(),
                          is_word_at(at) != (at > 0 && is_word_at(at - 1)),
                          threads.arounds.empty() ? std::uint16_t{0} : threads.arounds[at]};
        threads.clear();
        for (const std::uint32_t each : arrived) {
            if (follow(each, place, threads) && on_match(at)) return true;
        }
        if (at == last || threads.looks > threads.looks_max) return false;
        const char32_t c =
            pass.is_backwards ? previous_code_point(text, at) : next_code_point(text, at);
        arrived.assign(1, pass.first_step);  // It may begin at any place.
        for (const std::uint32_t each : threads.waiting) {
            const Set& set = sets_[program_[each].set];
            threads.looks += set.looks();
            if (set.has(c)) arrived.push_back(program_[each].next);
        }
    }
}

Pattern::Search Pattern::search(std::string_view text, std::uint64_t looks_max) const {
    Threads threads(program_.size(), looks_max);
    threads.looks = program_.size() / 16;  // To clear `seen`.
    if (!lookarounds_.empty()) threads.arounds.resize(text.size() + 1);
    for (std::size_t i = 0; i < lookarounds_.size(); ++i) {
        scan(lookarounds_[i], text, threads, [&](std::size_t at) {
            threads.arounds[at] |= static_cast<std::uint16_t>(1U << i);
            return false;
        });
        if (threads.looks > looks_max) return {false, threads.looks};
    }
    const bool is_found = scan({}, text, threads, [](std::size_t) { return true; });
    return {is_found, threads.looks};
}

}  // namespace gavel::api
