#include <array>
#include <nlohmann/json.hpp>
#include <string_view>

#include "base/base64.h"
#include "cli/common/text.h"
#include "cli/files/saved_json.h"
#include "cli/import/source.h"

namespace gavel::cli {
namespace {

using namespace std::string_view_literals;

// The parsed form takes about eight times as much memory.
constexpr std::size_t export_bytes_max = 512U << 20U;
constexpr std::size_t shown_name_columns = 100;

// Describes a binary format that users mistake for an export, and the magic bytes that identify it.
struct BinaryFormat {
    std::size_t offset;
    std::string_view magic;
    std::string_view description;
};

constexpr std::array binary_formats{
    BinaryFormat{0, "\x1F\x8B",
                 "this is a gzip file: either a Consul snapshot, which cannot be imported, or a "
                 "compressed export, which must be decompressed first"},
    BinaryFormat{0, "\x28\xB5\x2F\xFD", "this is a zstd file, which must be decompressed first"},
    BinaryFormat{0, "\xFD\x37zXZ", "this is an xz file, which must be decompressed first"},
    BinaryFormat{0, "BZh", "this is a bzip2 file, which must be decompressed first"},
    BinaryFormat{0, "PK\x03\x04", "this is a zip archive, which must be extracted first"},
    BinaryFormat{0, "ZKSN", "this is a ZooKeeper snapshot, which cannot be imported"},
    BinaryFormat{16, "\xED\xDA\x0C\xED",
                 "this is an etcd snapshot or another bbolt database, which cannot be imported"},
    BinaryFormat{
        257, "ustar\0"sv,
        "this is a tar archive, such as a decompressed Consul snapshot, which cannot be imported"},
    BinaryFormat{257, "ustar  \0"sv, "this is a tar archive, which cannot be imported"},
};

// Holds an export file's path and the command that creates a valid export.
struct ExportFile {
    const std::string& path;
    const char* command;

    Complaint with_hint(const std::string& error) const {
        return {error + "; create an export with: " + command};
    }
    Complaint reject(const std::string& why) const {
        return with_hint((path == "-" ? "standard input" : path) + ": " + why);
    }
};

Result<nlohmann::json, Complaint> read_export(const ExportFile& file) {
    Complaint complaint;
    auto text = read_input(file.path, complaint, export_bytes_max);
    if (!text) return complaint;
    for (const auto& [offset, magic, description] : binary_formats) {
        if (text->size() > offset && std::string_view(*text).substr(offset).starts_with(magic))
            return file.reject(std::string(description));
    }
    text = decode_saved_json(*text, file.path, complaint);
    if (!text) return file.with_hint(complaint.text);
    if (text->find_first_not_of(" \t\r\n") == std::string::npos)
        return file.reject("the input is empty");
    return {boost::system::in_place_value, nlohmann::json::parse(*text, nullptr, false)};
}

// Returns null if the entry lacks the field.
const nlohmann::json* entry_field(const nlohmann::json& entry,
                                  std::initializer_list<const char*> spellings) {
    for (const char* name : spellings) {
        const auto found = entry.find(name);
        if (found != entry.end() && !found->is_null()) return &*found;
    }
    return nullptr;
}

// The owner is a Consul session or an etcd lease.
bool has_owner(const nlohmann::json& entry, const char* name) {
    const auto* owner = entry_field(entry, {name});
    return owner != nullptr && *owner != 0 && *owner != "0" && *owner != nlohmann::json("");
}

// Decodes a base64 field. Exports omit an empty value, so a missing field is valid.
Result<std::string, Complaint> decode_field(const nlohmann::json* field, const std::string& name) {
    if (field == nullptr) return {boost::system::in_place_value};
    const std::string subject = "field \"" + name + "\" ";
    if (!field->is_string())
        return Complaint{subject + "must be a base64 string, but its type is " +
                         field->type_name()};
    const auto& text = field->get_ref<const std::string&>();
    if (auto bytes = decode_base64(text)) return {boost::system::in_place_value, *std::move(bytes)};
    const bool has_line_breaks = text.find_first_of("\r\n") != std::string::npos;
    return Complaint{subject + (has_line_breaks
                                    ? "contains line breaks, but must be base64 on a single line"
                                    : "is not valid base64")};
}

Complaint entry_error(std::size_t index, const std::string& why) {
    return {"entry " + std::to_string(index + 1) + ": " + why};
}

Complaint key_error(const std::string& key, const std::string& why) {
    return {"key '" + shorten(printable(key), shown_name_columns) + "': " + why};
}

Result<SourceKey, Complaint> read_consul_entry(const nlohmann::json& entry, std::size_t index) {
    const auto* key = entry_field(entry, {"key", "Key"});
    if (key == nullptr || !key->is_string())
        return entry_error(index, "field \"key\" is missing or not a string");
    const auto& name = key->get_ref<const std::string&>();
    auto value = decode_field(entry_field(entry, {"value", "Value"}), "value");
    if (!value) return key_error(name, value.error().text);
    const auto* flags = entry_field(entry, {"flags", "Flags"});
    if (flags != nullptr && !flags->is_number_unsigned()) {
        return key_error(
            name, "field \"flags\" must be an unsigned integer, not " +
                      shorten(flags->is_primitive() ? flags->dump()
                                                    : std::string("an ") + flags->type_name(),
                              shown_name_columns));
    }
    return SourceKey{.name = name,
                     .value = *std::move(value),
                     .flags = flags != nullptr ? flags->get<std::uint64_t>() : 0,
                     .is_ephemeral = has_owner(entry, "Session")};
}

Result<SourceKey, Complaint> read_etcd_entry(const nlohmann::json& entry, std::size_t index) {
    auto name = decode_field(entry_field(entry, {"key"}), "key");
    if (!name) return entry_error(index, name.error().text);
    if (name->empty()) return entry_error(index, "field \"key\" is missing or empty");
    auto value = decode_field(entry_field(entry, {"value"}), "value");
    if (!value) return key_error(*name, value.error().text);
    return SourceKey{.name = *std::move(name),
                     .value = *std::move(value),
                     .is_ephemeral = has_owner(entry, "lease")};
}

SourceKeys read_entries(const ExportFile& file, const nlohmann::json& entries,
                        Result<SourceKey, Complaint> (*read_entry)(const nlohmann::json&,
                                                                   std::size_t)) {
    std::vector<SourceKey> keys;
    for (const auto& entry : entries) {
        auto key = read_entry(entry, keys.size());
        if (!key) return file.reject(key.error().text);
        keys.push_back(*std::move(key));
    }
    return keys;
}

// Every etcdctl response has a header, and an export of no keys has nothing else. Returns why a
// response without keys is not such an export.
std::optional<std::string> check_empty_etcd_export(const nlohmann::json& document) {
    for (const auto& field : document.items()) {
        const std::string& name = field.key();
        if (name == "header" || name == "kvs" || name == "more") continue;
        if (name != "count") {
            return "this is the output of a different etcdctl command: it has the field \"" +
                   shorten(printable(name), shown_name_columns) + "\" and no keys";
        }
        if (field.value() != 0 && field.value() != "0")
            return "it has a key count but no keys, as with --count-only";
    }
    return std::nullopt;
}

}  // namespace

SourceKeys read_consul_export(const std::string& path) {
    const ExportFile file{path, "consul kv export"};
    const auto document = read_export(file);
    if (!document) return document.error();
    if (!document->is_array()) return file.reject("expected a JSON array of keys");
    return read_entries(file, *document, read_consul_entry);
}

SourceKeys read_etcd_export(const std::string& path) {
    const ExportFile file{path, "etcdctl get --prefix '' -w json"};
    const auto document = read_export(file);
    if (!document) return document.error();
    if (!document->contains("header"))
        return file.reject("expected a JSON object with the field \"header\"");
    const auto* more = entry_field(*document, {"more"});
    if (more != nullptr && *more == true) return file.reject("the export was truncated by --limit");
    const auto* entries = entry_field(*document, {"kvs"});
    if (entries != nullptr && !entries->is_array())
        return file.reject("field \"kvs\" must be an array");
    if (entries != nullptr && !entries->empty())
        return read_entries(file, *entries, read_etcd_entry);
    if (const auto why = check_empty_etcd_export(*document)) return file.reject(*why);
    return std::vector<SourceKey>{};
}

}  // namespace gavel::cli
