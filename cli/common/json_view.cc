#include "cli/common/json_view.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <forward_list>
#include <limits>
#include <optional>

#include "base/text_format.h"
#include "base/utf8.h"

namespace gavel::cli {
namespace {

constexpr std::string_view escape_letters = "\"\\bfnrt/";
constexpr std::string_view escape_meanings = "\"\\\b\f\n\r\t/";

bool is_json_blank(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }
bool is_json_digit(char c) { return c >= '0' && c <= '9'; }

// Returns the first byte that a string must escape, or `end`. It tests eight bytes at a time. A
// subtraction can mark a byte wrongly only after one that is marked rightly.
inline const char* skip_unescaped(const char* at, const char* end) {
    constexpr std::uint64_t ones = 0x0101'0101'0101'0101;
    for (std::uint64_t word = 0; end - at >= 8; at += 8) {
        std::memcpy(&word, at, sizeof word);
        if constexpr (std::endian::native == std::endian::big) word = std::byteswap(word);
        const std::uint64_t borrows =
            ((word ^ ones * '"') - ones) | ((word ^ ones * '\\') - ones) | (word - ones * ' ');
        const std::uint64_t marks = borrows & ~word & ones * 0x80;
        if (marks != 0) return at + std::countr_zero(marks) / 8;
    }
    while (at != end && *at != '"' && *at != '\\' && static_cast<unsigned char>(*at) >= ' ') ++at;
    return at;
}

// Reads "uXXXX".
std::optional<char32_t> take_code_unit(const char*& at, const char* end) {
    std::uint16_t unit = 0;
    if (end - at < 5 || *at != 'u' || std::from_chars(at + 1, at + 5, unit, 16).ptr != at + 5)
        return std::nullopt;
    at += 5;
    return unit;
}

// Reads what follows a backslash, and returns the character that it stands for.
std::optional<char32_t> take_escape(const char*& at, const char* end) {
    for (std::size_t i = 0; i < escape_letters.size(); ++i) {
        if (at == end || *at != escape_letters[i]) continue;
        ++at;
        return static_cast<char32_t>(escape_meanings[i]);
    }
    const auto high = take_code_unit(at, end);
    if (!high || *high < 0xD800 || *high > 0xDFFF) return high;
    if (*high > 0xDBFF || at == end || *at != '\\') return std::nullopt;
    const auto low = take_code_unit(++at, end);
    if (!low || *low < 0xDC00 || *low > 0xDFFF) return std::nullopt;
    return static_cast<char32_t>(0x10000 + ((*high - 0xD800) << 10U) + (*low - 0xDC00));
}

std::string unescape(std::string_view quoted, std::size_t bytes_max) {
    std::string text;
    text.reserve(std::min(quoted.size(), bytes_max));
    const char* const end = quoted.data() + quoted.size();
    for (const char* at = quoted.data(); at != end && text.size() < bytes_max;) {
        const char* const plain = std::exchange(at, skip_unescaped(at, end));
        text.append(std::string_view(plain, at).substr(0, bytes_max));
        if (at != end) append_utf8(text, take_escape(++at, end).value_or(0));
    }
    return text;
}

bool overflows_double(std::string_view number) {
    const bool may_overflow = number.size() > std::numeric_limits<double>::max_exponent10 ||
                              number.contains('e') || number.contains('E');
    return may_overflow && std::isinf(std::strtod(std::string(number).c_str(), nullptr));
}

}  // namespace

// Finds the nodes of a text. It does not recurse, so no depth overflows the stack. The NUL after a
// std::string ends every token, so most steps need no test for the end.
class JsonView::Scanner {
public:
    Scanner(const std::string& text, std::vector<Node>& nodes)
        : begin_(text.data()), end_(begin_ + text.size()), at_(begin_), nodes_(nodes) {}

    bool scan() {
        if (std::string_view(begin_, end_).starts_with(utf8_byte_order_mark))
            at_ += utf8_byte_order_mark.size();
        for (;;) {
            skip_blanks();
            if (closer_ == '}' && !name()) return false;
            if (*at_ == '{' || *at_ == '[') {
                open();
                if (*at_ != closer_) continue;
            } else if (!(*at_ == '"' ? string() : number_or_word())) {
                return false;
            }
            for (skip_blanks(); !open_.empty() && take(closer_); skip_blanks()) close();
            if (open_.empty()) return at_ == end_;
            if (!take(',')) return false;
        }
    }
    std::size_t depth() const { return depth_; }

private:
    void skip_blanks() {
        while (*at_ <= ' ' && is_json_blank(*at_)) ++at_;
    }
    bool take(char c) {
        if (*at_ != c) return false;
        ++at_;
        return true;
    }
    std::uint32_t offset(const char* at) const { return static_cast<std::uint32_t>(at - begin_); }
    void add(const char* start, bool has_escapes = false) {
        nodes_.push_back({offset(start), offset(at_), 1, has_escapes});
    }

    void open() {
        open_.push_back({nodes_.size(), std::exchange(closer_, *at_ == '{' ? '}' : ']')});
        depth_ = std::max(depth_, open_.size());
        add(at_++);
        skip_blanks();
    }
    void close() {
        const auto [index, outer_closer] = open_.back();
        nodes_[index].end = offset(at_);
        nodes_[index].count = (nodes_.size() - index) & 0x7FFF'FFFFU;
        closer_ = outer_closer;
        open_.pop_back();
    }

    bool name() {
        if (*at_ != '"' || !string()) return false;
        skip_blanks();
        if (!take(':')) return false;
        skip_blanks();
        return true;
    }

    bool string() {
        const char* const start = at_++;
        for (bool has_escapes = false;; has_escapes = true) {
            at_ = skip_unescaped(at_, end_);
            if (take('"')) {
                add(start, has_escapes);
                return true;
            }
            if (!take('\\') || !take_escape(at_, end_)) return false;
        }
    }

    bool number_or_word() {
        const char* const start = at_;
        const bool is_valid = *at_ == 't'   ? word("true")
                              : *at_ == 'f' ? word("false")
                              : *at_ == 'n' ? word("null")
                                            : number();
        add(start);
        return is_valid;
    }
    bool word(std::string_view letters) {
        if (!std::string_view(at_, end_).starts_with(letters)) return false;
        at_ += letters.size();
        return true;
    }
    bool digits() {
        const char* const start = at_;
        at_ = std::find_if_not(start, end_, [](char c) { return is_json_digit(c); });
        return at_ != start;
    }
    bool number() {
        take('-');
        if (!take('0') && !digits()) return false;
        if (take('.') && !digits()) return false;
        if (!take('e') && !take('E')) return true;
        if (!take('+')) take('-');
        return digits();
    }

    const char* const begin_;
    const char* const end_;
    const char* at_;
    std::vector<Node>& nodes_;
    // For each open array or object, this has its node and the previous value of `closer_`.
    std::vector<std::pair<std::size_t, char>> open_;
    char closer_ = '\0';
    std::size_t depth_ = 0;
};

class JsonView::Writer {
public:
    Writer(std::string& out, const JsonLayout& layout) : out_(out), layout_(layout) {}

    void write(JsonView value, std::size_t level, std::span<const JsonMember> replacements = {}) {
        if (is_full()) return;
        if (value.is_object()) return write_object(value, level, replacements);
        if (value.is_array()) return write_array(value, level);
        const std::size_t room = layout_.bytes_max - out_.size();
        if (value.exists() && value.node_->has_escapes != 0)
            return append_json_string(out_, unescape(value.quoted(), room));
        out_ += value.raw().substr(0, room);
    }

private:
    struct Entry {
        std::string_view name;
        // The nodes of the object are numbered first, and the replacements after them.
        std::size_t number;
    };

    // Orders a heap so that it yields the names ascending, and of equal ones the last first.
    static constexpr auto comes_later = [](const Entry& a, const Entry& b) {
        // The first bytes mostly decide, which saves a call.
        if (!a.name.empty() && !b.name.empty() && a.name[0] != b.name[0])
            return std::char_traits<char>::lt(b.name[0], a.name[0]);
        const int order = a.name.compare(b.name);
        return order != 0 ? order > 0 : a.number < b.number;
    };

    bool is_full() const { return out_.size() >= layout_.bytes_max; }
    void begin_line(std::size_t level) {
        if (layout_.indent == 0) return;
        out_ += '\n';
        out_.append(layout_.indent * level, ' ');
    }
    void begin_child(bool& is_first, std::size_t level) {
        if (!std::exchange(is_first, false)) out_ += ',';
        begin_line(level);
    }

    void write_array(JsonView array, std::size_t level) {
        out_ += '[';
        bool is_first = true;
        for (const JsonView element : array.elements()) {
            if (is_full()) return;
            begin_child(is_first, level + 1);
            write(element, level + 1);
        }
        if (!is_first) begin_line(level);
        out_ += ']';
    }

    // A heap sorts only as many members as are written.
    void write_object(JsonView object, std::size_t level,
                      std::span<const JsonMember> replacements) {
        const std::size_t nodes = object.node_->count;
        std::vector<Entry> entries;
        entries.reserve(object.names().size() + replacements.size());
        std::forward_list<std::string> decoded;
        for (const JsonView name : object.names()) {
            const bool is_plain = name.node_->has_escapes == 0;
            entries.push_back({is_plain ? name.quoted() : decoded.emplace_front(name.text()),
                               static_cast<std::size_t>(name.node_ + 1 - object.node_)});
        }
        for (std::size_t i = 0; i < replacements.size(); ++i)
            entries.push_back({replacements[i].name, nodes + i});

        out_ += '{';
        bool is_first = true;
        std::optional<std::string_view> previous;
        std::make_heap(entries.begin(), entries.end(), comes_later);
        for (; !entries.empty() && !is_full(); entries.pop_back()) {
            std::pop_heap(entries.begin(), entries.end(), comes_later);
            const auto [name, number] = entries.back();
            if (std::exchange(previous, name) == name) continue;
            if (number >= nodes && replacements[number - nodes].json.empty()) continue;
            begin_child(is_first, level + 1);
            append_json_string(out_, name);
            out_ += ':';
            if (layout_.indent != 0) out_ += ' ';
            if (number >= nodes)
                out_ += replacements[number - nodes].json;
            else
                write({object.text_, object.node_ + number}, level + 1);
        }
        if (!is_first) begin_line(level);
        out_ += '}';
    }

    std::string& out_;
    const JsonLayout& layout_;
};

bool JsonView::is(std::string_view string) const {
    return is_string() && (node_->has_escapes != 0 ? text() == string : quoted() == string);
}

JsonView JsonView::operator[](std::string_view name) const {
    JsonView found;
    for (const JsonView each : names()) {
        if (each.node_->has_escapes != 0 ? each.is(name) : each.quoted() == name)
            found = each.member_value();
    }
    return found;
}

std::size_t JsonView::Children::size() const {
    std::size_t count = 0;
    for (Children rest = *this; !rest.empty(); ++rest) ++count;
    return count;
}

std::string JsonView::compact() const {
    std::string text(raw());
    char* to = text.data();
    bool is_quoted = false;
    bool is_escaped = false;
    for (const char c : raw()) {
        *to = c;
        to += is_quoted || !is_json_blank(c) ? 1 : 0;
        if (c == '"' && !is_escaped) is_quoted = !is_quoted;
        is_escaped = c == '\\' && !is_escaped;
    }
    text.resize(static_cast<std::size_t>(to - text.data()));
    return text;
}

std::string JsonView::text(std::size_t bytes_max) const {
    if (!exists() || is_null()) return {};
    if (node_->has_escapes != 0) return unescape(quoted(), bytes_max);
    if (!is_structured()) return std::string((is_string() ? quoted() : raw()).substr(0, bytes_max));
    std::string json;
    write(json, {.bytes_max = bytes_max});
    return json;
}

std::uint64_t JsonView::number(std::uint64_t otherwise) const {
    return parse_integer(raw()).value_or(otherwise);
}

void JsonView::write(std::string& out, const JsonLayout& layout,
                     std::span<const JsonMember> replacements) const {
    Writer(out, layout).write(*this, layout.level, replacements);
}

JsonDocument::JsonDocument(std::string text, bool requires_utf8) : text_(std::move(text)) {
    if (text_.size() > std::numeric_limits<std::int32_t>::max()) return;
    if (requires_utf8 && !valid_utf8(text_)) return;
    // Few documents have more nodes, and reserved memory costs nothing until it is used.
    nodes_.reserve(std::min<std::size_t>(text_.size() / 4, 1U << 20U));
    JsonView::Scanner scanner(text_, nodes_);
    if (!scanner.scan()) nodes_.clear();
    depth_ = scanner.depth();
}

bool JsonDocument::has_huge_number() const {
    return std::ranges::any_of(nodes_, [this](const JsonView::Node& node) {
        const std::string_view raw = JsonView(text_.data(), &node).raw();
        return (raw[0] == '-' || is_json_digit(raw[0])) && overflows_double(raw);
    });
}

void append_json_string(std::string& out, std::string_view text) {
    constexpr std::string_view digits = "0123456789abcdef";
    out += '"';
    const char* const end = text.data() + text.size();
    for (const char* at = text.data();; ++at) {
        const char* const plain = std::exchange(at, skip_unescaped(at, end));
        out += std::string_view(plain, at);
        if (at == end) break;
        out += '\\';
        const auto code = static_cast<unsigned char>(*at);
        if (const std::size_t known = escape_meanings.find(*at); known != std::string_view::npos)
            out += escape_letters[known];
        else
            out += {'u', '0', '0', digits[code / 16], digits[code % 16]};
    }
    out += '"';
}

}  // namespace gavel::cli
