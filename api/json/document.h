#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/names.h"
#include "base/result.h"

namespace gavel::api {

// A YAML or TOML text in the data model of JSON, with the line of each part. A node that YAML
// repeats by an alias is stored once.
struct Document {
    static constexpr std::size_t levels_max = 64;
    static constexpr std::size_t nodes_max = 200'000;
    static constexpr std::size_t alias_bytes_max = 1 << 20;  // All aliases together may add this.
    // toml++ needs time that is quadratic in the number of headers and of dots in keys.
    static constexpr std::size_t toml_tables_max = 16'384;

    using Index = std::uint32_t;
    enum class Kind : std::uint8_t { literal, string, array, object };

    // A member of an object, an element of an array, or a root.
    struct Entry {
        std::string name{};
        Index node{};
        std::uint32_t line{};
    };
    struct Node {
        Kind kind{};
        std::uint8_t levels{};  // It counts the nested arrays and objects, including this one.
        std::uint32_t bytes{};  // This is about its size as JSON.
        std::string text{};     // A literal is a number, true, false or null, as JSON writes it.
        std::vector<Entry> entries{};
    };

    // Computes the node's `levels` and `bytes`. Its entries must have been added before.
    Result<Index, Unfit> add(Node node, std::size_t line);

    std::string to_json(const Entry& root) const;
    // Returns the line of the part at a JSON Pointer, or of its nearest parent that exists.
    std::size_t line_of(const Entry& root, std::string_view pointer) const;

    std::vector<Node> nodes{};
    std::vector<Entry> roots{};  // A YAML text may have several documents.
};

// Both take UTF-8 without a byte-order mark. An error is a predicate that gives the line.
// Plain scalars of YAML get their types from the core schema of YAML 1.2.
Result<Document, Unfit> read_yaml(std::string_view text);
Result<Document, Unfit> read_toml(std::string_view text);

// These word the errors that both readers share.
Unfit error_at_line(const std::string& predicate, std::size_t line);
Unfit nested_too_deeply_at(std::size_t line);
Unfit too_many_nodes_at(std::size_t line);
Unfit number_out_of_range_at(std::size_t line);

// Returns the line of a byte, counted from 1.
std::size_t line_at_offset(std::string_view text, std::size_t offset);
// Returns the longest start of a text that is valid UTF-8.
std::string_view valid_utf8_start(std::string_view text);

}  // namespace gavel::api
