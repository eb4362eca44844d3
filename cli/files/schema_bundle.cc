#include "cli/files/schema_bundle.h"

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "cli/command_failure.h"
#include "cli/common/json.h"
#include "cli/common/json_view.h"
#include "cli/files/files.h"
#include "cli/files/input.h"

namespace gavel::cli {
namespace {

constexpr std::size_t bundled_files_max = 1000;
constexpr std::size_t bundled_levels_max = 512;

// The keywords whose value is a schema or a list of them, a map of schemas by name, or plain data.
constexpr auto keywords_with_schemas = std::to_array<std::string_view>(
    {"additionalItems", "additionalProperties", "allOf", "anyOf", "contains", "else", "if", "items",
     "not", "oneOf", "prefixItems", "propertyNames", "then", "unevaluatedItems",
     "unevaluatedProperties"});
constexpr auto keywords_with_maps =
    std::to_array<std::string_view>({"$defs", "definitions", "dependencies", "dependentSchemas",
                                     "patternProperties", "properties"});
constexpr auto keywords_with_data =
    std::to_array<std::string_view>({"const", "default", "enum", "examples"});

std::string without_fragment(const std::string& uri) { return uri.substr(0, uri.find('#')); }

bool has_uri_scheme(std::string_view uri) {
    const auto end = uri.find_first_of(":/?");
    return end != std::string_view::npos && uri[end] == ':';
}

// Resolves a reference without a fragment (RFC 3986, section 5.2).
std::string absolute_uri(const std::string& base, const std::string& reference) {
    if (reference.empty()) return base;
    if (has_uri_scheme(reference)) return reference;
    const std::string plain = base.substr(0, base.find('?'));
    std::size_t start = plain.find(':') + 1;
    if (reference.starts_with("//")) return plain.substr(0, start) + reference;
    const bool has_authority = plain.substr(start).starts_with("//");
    if (has_authority) start = std::min(plain.find('/', start + 2), plain.size());
    std::filesystem::path path = has_authority && start == plain.size() ? "/" : plain.substr(start);
    const std::size_t query = std::min(reference.find('?'), reference.size());
    if (query != 0) path.replace_filename(reference.substr(0, query));
    return plain.substr(0, start) + path.lexically_normal().string() + reference.substr(query);
}

std::string uri_of_file(const std::filesystem::path& file) {
    std::string uri = "file://";
    for (const auto& part : file.relative_path()) uri += '/' + percent_encode(part.string());
    return uri;
}

std::filesystem::path path_in_uri(const std::string& uri) {
    const std::string path = uri.substr(0, uri.find('?'));
    return percent_decode(path).value_or(path);
}

bool is_schema_file(const std::filesystem::path& file) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(file, ignored);
}

// The few things that bundling must know about a draft.
struct BundleDialect {
    const char* id = "$id";
    const char* definitions = "$defs";

    // Returns the dialect of a schema that inherits this one.
    BundleDialect of(const nlohmann::json& schema) const {
        const std::string name = string_in(schema, "$schema");
        if (name.empty()) return *this;
        if (name.contains("/draft-04/")) return {"id", "definitions"};
        return name.contains("/draft-0") ? BundleDialect{"$id", "definitions"} : BundleDialect{};
    }

    // Like the member, this also accepts $id in draft-04.
    std::string id_of(const nlohmann::json& schema) const {
        return without_fragment(string_in(schema, schema.contains(id) ? id : "$id"));
    }
};

nlohmann::json parse_schema_file(const std::string& text, const std::string& file) {
    if (JsonDocument(text).depth() > bundled_levels_max)
        throw CommandFailure(input_name(file) + " is nested too deeply");
    return parse_json(text);
}

// Returns whether a file declares this address. Files that are not schemas declare none.
bool declares_id(const std::filesystem::path& file, const std::string& uri) try {
    if (!is_schema_file(file)) return false;
    const std::string bytes = read_input(file);
    // Most files of a large folder need not be parsed.
    if (!bytes.contains(uri.substr(uri.rfind('/') + 1))) return false;
    const JsonDocument document(decode_saved_json(bytes, file));
    return std::ranges::any_of(std::array{"$id", "id"}, [&](const char* keyword) {
        return without_fragment(std::string(document.root()[keyword].text())) == uri;
    });
} catch (const CommandFailure&) {
    return false;
}

// Returns whether a file says that it is a schema. A data file often has the name of its schema.
bool declares_schema_draft(const std::filesystem::path& file) try {
    if (!is_schema_file(file)) return false;
    const JsonDocument document(read_saved_json(file));
    const std::string draft = document.root()["$schema"].text();
    return draft.starts_with("http://json-schema.org/") ||
           draft.starts_with("https://json-schema.org/");
} catch (const CommandFailure&) {
    return false;
}

// Finds the references of one schema and of the files that they lead to.
class SchemaBundler {
public:
    SchemaBundler(nlohmann::json root, const std::string& file)
        : root_(std::move(root)),
          dialect_(BundleDialect().of(root_)),
          root_file_(std::filesystem::absolute(file.empty() ? "-" : file).lexically_normal()),
          root_uri_(absolute_uri(uri_of_file(root_file_), dialect_.id_of(root_))) {}

    // Returns nothing if there is no file to embed. Adds the paths of the files to `embedded`.
    std::optional<nlohmann::json> bundle(std::vector<std::string>& embedded) && {
        add_document(root_, {root_file_, root_uri_, dialect_});
        auto& definitions = root_[dialect_.definitions];
        for (; !references_.empty(); references_.pop_front()) {
            const Reference& reference = references_.front();
            if (known_.contains(reference.uri)) continue;
            const auto file = find_file(reference);
            if (!file && !reference.is_required) continue;
            if (!file) throw missing(reference);
            if (embedded.size() == bundled_files_max) {
                throw CommandFailure("the schema refers to more than " +
                                     std::to_string(bundled_files_max) + " files");
            }
            if (!definitions.is_null() && !definitions.is_object())
                throw CommandFailure(std::string(dialect_.definitions) + " must be an object");
            std::string name = reference.uri;
            while (definitions.contains(name)) name += '_';
            definitions[name] = load(*file, reference.uri);
            embedded.push_back(file->string());
        }
        if (embedded.empty()) return std::nullopt;
        // The member must resolve relative references against the same base.
        if (!has_uri_scheme(dialect_.id_of(root_))) root_[dialect_.id] = root_uri_;
        return std::move(root_);
    }

private:
    struct Scope {
        std::filesystem::path file;
        std::string base;
        BundleDialect dialect;
        // Under an unknown keyword, a $ref may be mere data. The member knows whether it is used.
        bool is_schema = true;
    };
    struct Reference {
        std::filesystem::path file;  // It contains the reference.
        std::string text;
        std::string uri;
        bool is_required;
    };

    nlohmann::json load(const std::filesystem::path& file, const std::string& uri) {
        auto schema = parse_schema_file(read_saved_json(file), file);
        if (schema.is_boolean()) schema = {{"allOf", nlohmann::json::array({schema})}};
        if (!schema.is_object()) throw CommandFailure(file.string() + " is not a JSON Schema");
        const BundleDialect dialect = dialect_.of(schema);
        schema[dialect.id] = uri;
        add_document(schema, {file, uri, dialect});
        return schema;
    }

    void add_document(const nlohmann::json& schema, const Scope& scope) {
        known_.insert(scope.base);
        add_keywords(schema, scope);
    }

    void add_subschemas(const nlohmann::json& schema, const Scope& outer) {
        if (schema.is_array()) {
            for (const auto& element : schema) add_subschemas(element, outer);
        }
        if (!schema.is_object()) return;
        Scope scope = outer;
        scope.dialect = outer.dialect.of(schema);
        const std::string id = scope.dialect.id_of(schema);
        if (!id.empty() && scope.is_schema) {
            scope.base = absolute_uri(outer.base, id);
            known_.insert(scope.base);
        }
        add_keywords(schema, scope);
    }

    void add_keywords(const nlohmann::json& schema, const Scope& scope) {
        for (const auto& [keyword, value] : schema.items()) {
            if ((keyword == "$ref" || keyword == "$dynamicRef") && value.is_string()) {
                const std::string text = without_fragment(value.get<std::string>());
                if (text.empty()) continue;
                references_.push_back(
                    {scope.file, text, absolute_uri(scope.base, text), scope.is_schema});
            } else if (std::ranges::contains(keywords_with_maps, keyword)) {
                for (const auto& named : value) add_subschemas(named, scope);
            } else if (std::ranges::contains(keywords_with_schemas, keyword)) {
                add_subschemas(value, scope);
            } else if (value.is_structured() &&
                       !std::ranges::contains(keywords_with_data, keyword)) {
                add_subschemas(value, {scope.file, scope.base, scope.dialect, false});
            }
        }
    }

    std::optional<std::filesystem::path> find_file(const Reference& reference) const {
        const auto folder = reference.file.parent_path();
        const bool is_relative = !has_uri_scheme(reference.text) && reference.text.front() != '/';
        if (is_relative || reference.uri.starts_with("file:///")) {
            const auto path = path_in_uri(is_relative ? reference.text : reference.uri.substr(7));
            if (is_schema_file(folder / path)) return (folder / path).lexically_normal();
        }
        std::vector folders{folder};
        if (folder != root_file_.parent_path()) folders.push_back(root_file_.parent_path());
        const auto name = path_in_uri(reference.uri).filename();
        for (const auto& place : folders) {
            if (declares_id(place / name, reference.uri)) return place / name;
            if (auto file = file_with_id(place, reference.uri)) return file;
        }
        for (const auto& place : folders) {
            // A file that only forwards to a URL often has the name of that URL.
            if (!is_relative && place / name != reference.file &&
                declares_schema_draft(place / name))
                return place / name;
        }
        return std::nullopt;
    }

    static std::optional<std::filesystem::path> file_with_id(const std::filesystem::path& folder,
                                                             const std::string& uri) {
        std::set<std::filesystem::path> files;
        std::error_code ignored;
        for (const auto& entry : std::filesystem::directory_iterator(folder, ignored)) {
            if (entry.path().extension() == ".json") files.insert(entry.path());
        }
        const auto found =
            std::ranges::find_if(files, [&](const auto& file) { return declares_id(file, uri); });
        return found == files.end() ? std::nullopt : std::optional(*found);
    }

    static CommandFailure missing(const Reference& reference) {
        const std::string name = reference.file.filename();
        CommandFailure failure((name == "-" ? input_name(name) : name) + " refers to " +
                               reference.text + ", which is not a local file");
        if (has_uri_scheme(reference.text)) {
            failure.advice = {
                "gavel fetches nothing; save that schema in " +
                reference.file.parent_path().string() +
                ", with its $id, or under its file name with a json-schema.org $schema"};
        }
        return failure;
    }

    nlohmann::json root_;
    BundleDialect dialect_;
    std::filesystem::path root_file_;
    std::string root_uri_;
    std::set<std::string> known_{};  // The bundle has a schema for each of these addresses.
    std::deque<Reference> references_{};
};

}  // namespace

BundledSchema read_bundled_schema(const std::string& file) {
    std::string text = read_saved_json(file);
    auto root = parse_schema_file(text, file);
    // The member reports what is no schema.
    if (!root.is_object()) return {.text = std::move(text)};
    std::vector<std::string> embedded;
    const auto bundle = SchemaBundler(std::move(root), file).bundle(embedded);
    return {bundle ? write_json(*bundle) : std::move(text), std::move(embedded)};
}

}  // namespace gavel::cli
