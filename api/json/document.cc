#include "api/json/document.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "api/json/json.h"
#include "base/utf8.h"

namespace gavel::api {
namespace {

void write_document_node(JsonWriter& json, const Document& document, Document::Index index) {
    const Document::Node& node = document.nodes[index];
    if (node.kind == Document::Kind::literal) {
        json.raw(node.text);
    } else if (node.kind == Document::Kind::string) {
        json.text(node.text);
    } else {
        const bool is_object = node.kind == Document::Kind::object;
        json.open(is_object ? '{' : '[');
        for (const Document::Entry& entry : node.entries)
            write_document_node(is_object ? json.key(entry.name) : json, document, entry.node);
        json.close(is_object ? '}' : ']');
    }
}

const Document::Entry* entry_at_segment(const Document::Node& node, std::string_view segment) {
    if (node.kind == Document::Kind::array) {
        std::size_t index = node.entries.size();
        std::from_chars(segment.data(), segment.data() + segment.size(), index);
        return index < node.entries.size() ? &node.entries[index] : nullptr;
    }
    std::string name;
    for (std::size_t at = 0; at < segment.size(); ++at) {
        const bool is_escape = segment[at] == '~' && at + 1 < segment.size();
        name += !is_escape ? segment[at] : segment[++at] == '1' ? '/' : '~';
    }
    const auto found = std::ranges::find(node.entries, name, &Document::Entry::name);
    return found == node.entries.end() ? nullptr : &*found;
}

}  // namespace

Result<Document::Index, Unfit> Document::add(Node node, std::size_t line) {
    if (nodes.size() == nodes_max) return too_many_nodes_at(line);
    std::size_t bytes = node.text.size() + 3;
    for (const Entry& entry : node.entries) {
        node.levels = std::max(node.levels, nodes[entry.node].levels);
        bytes += entry.name.size() + (node.kind == Kind::object ? 3 : 0) + nodes[entry.node].bytes;
    }
    if (node.kind == Kind::array || node.kind == Kind::object) ++node.levels;
    if (node.levels > levels_max) return nested_too_deeply_at(line);
    node.bytes = static_cast<std::uint32_t>(bytes);
    nodes.push_back(std::move(node));
    return static_cast<Index>(nodes.size() - 1);
}

std::string Document::to_json(const Entry& root) const {
    JsonWriter json;
    json.reserve(nodes[root.node].bytes);
    write_document_node(json, *this, root.node);
    return json.take();
}

std::size_t Document::line_of(const Entry& root, std::string_view pointer) const {
    const Entry* entry = &root;
    while (pointer.starts_with('/')) {
        const std::size_t end = std::min(pointer.find('/', 1), pointer.size());
        const Entry* inner = entry_at_segment(nodes[entry->node], pointer.substr(1, end - 1));
        if (inner == nullptr) break;
        entry = inner;
        pointer.remove_prefix(end);
    }
    return entry->line;
}

Unfit error_at_line(const std::string& predicate, std::size_t line) {
    return {predicate + " (line " + std::to_string(line) + ')'};
}

Unfit nested_too_deeply_at(std::size_t line) {
    return error_at_line(
        "is nested too deeply: the limit is " + std::to_string(Document::levels_max) + " levels",
        line);
}

Unfit too_many_nodes_at(std::size_t line) {
    return error_at_line("has more than " + std::to_string(Document::nodes_max) + " values", line);
}

Unfit number_out_of_range_at(std::size_t line) {
    return error_at_line(
        "has a number that is infinite, undefined or too large, which a schema cannot validate",
        line);
}

std::size_t line_at_offset(std::string_view text, std::size_t offset) {
    return static_cast<std::size_t>(std::ranges::count(text.substr(0, offset), '\n')) + 1;
}

std::string_view valid_utf8_start(std::string_view text) {
    std::size_t size = 0;
    while (const std::size_t length = utf8_length(text.substr(size))) size += length;
    return text.substr(0, size);
}

}  // namespace gavel::api
