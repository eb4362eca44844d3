#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Reads JSON in place. A document finds the bounds of all its values in one pass, and a view is a
// slice of its text, so only what a command uses is decoded.
namespace gavel::cli {

struct JsonLayout {
    std::size_t indent = 0;  // With 0, the value takes one line.
    std::size_t level = 0;   // This many arrays and objects enclose the value.
    // Writing may stop once the output has this size. Only the bytes up to there are then right.
    std::size_t bytes_max = std::string::npos;
};

// Replaces or adds a member when an object is written. An empty `json` removes the member.
struct JsonMember {
    std::string_view name;
    std::string_view json;
};

// One value of a JsonDocument, which must outlive it. Whatever is looked up in a value of another
// type, or in a missing one, is missing too.
class JsonView {
    // The nodes of a document are in the order of its text. A member's name precedes its value.
    struct Node {
        std::uint32_t begin;
        std::uint32_t end;
        std::uint32_t count : 31;  // This counts the node and all nodes within it.
        std::uint32_t has_escapes : 1;
    };

public:
    class Children;

    JsonView() = default;

    bool exists() const { return node_ != nullptr; }
    bool is_object() const { return first() == '{'; }
    bool is_array() const { return first() == '['; }
    bool is_structured() const { return is_object() || is_array(); }
    bool is_string() const { return first() == '"'; }
    bool is_null() const { return first() == 'n'; }
    bool is_true() const { return first() == 't'; }
    // Returns whether the value is this string.
    bool is(std::string_view string) const;

    // Of several members with the name, this returns the last.
    JsonView operator[](std::string_view name) const;
    Children elements() const;
    // The names of an object's members, each of which has a member_value().
    Children names() const;
    JsonView member_value() const { return {text_, node_ + 1}; }

    // Returns the value as it stands in the document.
    std::string_view raw() const {
        return exists() ? std::string_view(text_ + node_->begin, text_ + node_->end) : "";
    }
    // Returns raw() without whitespace, so members keep their order and their duplicates.
    std::string compact() const;
    // Returns a string without quotes, nothing if the value is missing or null, and any other value
    // as JSON. `bytes_max` works as in JsonLayout.
    std::string text(std::size_t bytes_max = std::string::npos) const;
    // Returns `otherwise` unless the value is an unsigned integer.
    std::uint64_t number(std::uint64_t otherwise = 0) const;

    // Appends what write_json() gives for the value: members are sorted and numbers unchanged.
    void write(std::string& out, const JsonLayout& layout = {},
               std::span<const JsonMember> replacements = {}) const;

    // Builds the tree that parse_json() describes. That is slow, so long lists must avoid it.
    operator nlohmann::json() const;

private:
    friend class JsonDocument;
    class Scanner;
    class Writer;

    JsonView(const char* text, const Node* node) : text_(text), node_(node) {}
    char first() const { return exists() ? text_[node_->begin] : '\0'; }
    // Returns what stands between the quotes of a string.
    std::string_view quoted() const { return {text_ + node_->begin + 1, text_ + node_->end - 1}; }

    const char* text_ = nullptr;
    const Node* node_ = nullptr;
};

// The remaining elements of an array, or names of an object. It is its own iterator.
class JsonView::Children {
public:
    Children() = default;
    explicit Children(JsonView parent)
        : next_(parent.text_, parent.node_ + 1),
          end_(parent.node_ + parent.node_->count),
          are_names_(parent.is_object()) {}

    bool empty() const { return next_.node_ == end_; }
    std::size_t size() const;
    JsonView front() const { return empty() ? JsonView() : next_; }

    Children begin() const { return *this; }
    static std::default_sentinel_t end() { return {}; }
    bool operator==(std::default_sentinel_t) const { return empty(); }
    JsonView operator*() const { return next_; }
    Children& operator++() {
        if (are_names_) ++next_.node_;
        next_.node_ += next_.node_->count;
        return *this;
    }

private:
    JsonView next_{};
    const Node* end_ = nullptr;
    bool are_names_ = false;
};

inline JsonView::Children JsonView::elements() const {
    return is_array() ? Children(*this) : Children();
}

inline JsonView::Children JsonView::names() const {
    return is_object() ? Children(*this) : Children();
}

// A text that is validated as JSON (RFC 8259), with numbers of any size and at any depth.
class JsonDocument {
public:
    explicit JsonDocument(std::string text) : JsonDocument(std::move(text), true) {}
    // Its strings keep any bytes that are not UTF-8, such as those of a file name.
    static JsonDocument of(const nlohmann::json& tree);
    JsonDocument(const JsonDocument&) = delete;
    JsonDocument& operator=(const JsonDocument&) = delete;

    // The root is missing if the text is invalid.
    JsonView root() const { return {text_.data(), nodes_.empty() ? nullptr : nodes_.data()}; }
    const std::string& text() const { return text_; }
    // Returns how deeply arrays and objects are nested.
    std::size_t depth() const { return depth_; }
    // Returns whether a number overflows a double, as 1e400 does.
    bool has_huge_number() const;

private:
    JsonDocument(std::string text, bool requires_utf8);

    std::string text_;
    std::vector<JsonView::Node> nodes_;
    std::size_t depth_ = 0;
};

// Appends the text with quotes and escapes. Bytes that are not UTF-8 are kept.
void append_json_string(std::string& out, std::string_view text);

}  // namespace gavel::cli
