#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "cli/import/source.h"
#include "cli/saved_json.h"

namespace gavel::cli {
namespace {

// Its parsed form takes some eight times as much.
constexpr std::size_t export_bytes_max = 512U << 20U;

Result<nlohmann::json, Complaint> read_export(const std::string& file) {
    Complaint complaint;
    const auto text = read_saved_json(file, complaint, export_bytes_max);
    if (!text) return complaint;
    return {boost::system::in_place_value, nlohmann::json::parse(*text, nullptr, false)};
}

// Null: the entry lacks it.
const nlohmann::json* entry_field(const nlohmann::json& entry,
                                  std::initializer_list<const char*> spellings) {
    for (const char* name : spellings) {
        const auto found = entry.find(name);
        if (found != entry.end() && !found->is_null()) return &*found;
    }
    return nullptr;
}

// A session or a lease.
bool has_owner(const nlohmann::json& entry, const char* name) {
    const auto* owner = entry_field(entry, {name});
    return owner != nullptr && *owner != 0 && *owner != "0" && *owner != nlohmann::json("");
}

// Exports leave an empty value out. None: it is no base64.
std::optional<std::string> bytes_in_export(const nlohmann::json* field) {
    if (field == nullptr) return "";
    return field->is_string() ? decode_base64(field->get_ref<const std::string&>()) : std::nullopt;
}

Complaint not_an_export(const std::string& file, const std::string& why, const char* command) {
    return {(file == "-" ? "standard input" : file) + ": " + why + "; it should be what " +
            command + " prints"};
}

std::string unfit_entry(std::size_t before) {
    return "entry " + std::to_string(before + 1) + " is no key with its value";
}

}  // namespace

ForeignKeys read_consul_export(const std::string& file) {
    constexpr const char* command = "consul kv export";
    const auto document = read_export(file);
    if (!document) return document.error();
    if (!document->is_array()) return not_an_export(file, "this is no list", command);
    std::vector<ForeignKey> keys;
    for (const auto& entry : *document) {
        const auto* name = entry_field(entry, {"key", "Key"});
        const auto* flags = entry_field(entry, {"flags", "Flags"});
        auto value = bytes_in_export(entry_field(entry, {"value", "Value"}));
        if (name == nullptr || !name->is_string() || !value ||
            (flags != nullptr && !flags->is_number_unsigned()))
            return not_an_export(file, unfit_entry(keys.size()), command);
        keys.push_back({.name = name->get<std::string>(),
                        .value = *std::move(value),
                        .flags = flags != nullptr ? flags->get<std::uint64_t>() : 0,
                        .is_ephemeral = has_owner(entry, "Session")});
    }
    return keys;
}

ForeignKeys read_etcd_export(const std::string& file) {
    constexpr const char* command = "etcdctl get --prefix '' -w json";
    const auto document = read_export(file);
    if (!document) return document.error();
    if (!document->contains("header")) return not_an_export(file, "it has no header", command);
    const auto* more = entry_field(*document, {"more"});
    if (more != nullptr && *more == true)
        return not_an_export(file, "a limit has cut it short", command);
    std::vector<ForeignKey> keys;
    const auto* entries = entry_field(*document, {"kvs"});
    if (entries == nullptr) return keys;
    for (const auto& entry : *entries) {
        auto name = bytes_in_export(entry_field(entry, {"key"}));
        auto value = bytes_in_export(entry_field(entry, {"value"}));
        if (!name || name->empty() || !value)
            return not_an_export(file, unfit_entry(keys.size()), command);
        keys.push_back({.name = *std::move(name),
                        .value = *std::move(value),
                        .is_ephemeral = has_owner(entry, "lease")});
    }
    return keys;
}

}  // namespace gavel::cli
