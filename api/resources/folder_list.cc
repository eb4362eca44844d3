// This handler lists one level of the key tree, for GET /v1/config?delimiter=/.

#include <optional>
#include <string>
#include <vector>

#include "api/access/authorisation.h"
#include "api/resources/key_response.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;

// Counting a folder's keys takes up to a few thousand steps on the core thread.
constexpr std::size_t folders_per_page_max = 256;

struct FolderEntry {
    Ptr<KeyValue> value{};  // It is null for a folder.
    std::string folder{};
    std::optional<std::size_t> keys{};  // It is empty unless the caller may read them all.

    // A cursor contains the name of a key, or a name inside a folder.
    std::string cursor_position() const { return value != nullptr ? value->key : folder + '~'; }
};

struct FolderListing {
    std::vector<FolderEntry> all{};
    bool more{};
    bool keys_only{};
    bool is_partial{};

    std::size_t bytes() const {
        std::size_t sum = all.size() * item_bytes;
        for (const FolderEntry& entry : all) {
            sum += entry.folder.size() + bytes_to_tell(entry.value);
            if (keys_only && entry.value != nullptr) sum -= entry.value->value.size();
        }
        return sum;
    }
};

// Returns an empty text if the key is directly below the prefix.
std::string folder_of(const std::string& key, std::string_view prefix) {
    const auto slash = key.find('/', prefix.size());
    return slash == std::string::npos ? std::string() : key.substr(0, slash + 1);
}

// UTF-8 never contains the byte 0xff, so all names in the folder sort before the result.
std::string position_after(const std::string& name, std::string_view prefix) {
    const std::string folder = folder_of(name, prefix);
    return folder.empty() ? name : folder + '\xff';
}

FolderListing read_folder(const Machine& state, const statemachine::Rights& rights,
                          const std::string& prefix, const Page& page) {
    constexpr auto config = statemachine::Realm::config;
    constexpr statemachine::Verbs read = statemachine::verb::read;
    FolderListing listing{.is_partial = !rights.allows_all(config, read, prefix)};
    std::string after = position_after(page.after, prefix);
    std::size_t folders = 0;
    for (const auto& range : rights.scope(config, read, prefix)) {
        while (const auto next = first_key_in(state, range, after)) {
            listing.more = listing.all.size() == page.limit || folders == folders_per_page_max;
            if (listing.more) return listing;
            FolderEntry& entry =
                listing.all.emplace_back(FolderEntry{.folder = folder_of(next->key, prefix)});
            after = position_after(next->key, prefix);
            if (entry.folder.empty()) {
                entry.value = next;
                continue;
            }
            ++folders;
            if (rights.allows_all(config, read, entry.folder))
                entry.keys = state.key_count(entry.folder);
        }
    }
    return listing;
}

Response folder_response(const Call& call, const FolderListing& listing) {
    JsonWriter json;
    json.open('{').number("revision", call.revision).key("items").open('[');
    std::size_t count = 0;
    for (; count < listing.all.size() && json.size() < page_bytes_max; ++count) {
        if (const auto& value = listing.all[count].value)
            write_listed_item(json, *value, item_style(call, listing.keys_only));
    }
    json.close(']').key("folders").open('[');
    for (const FolderEntry& entry : std::span(listing.all).first(count)) {
        if (entry.value != nullptr) continue;
        json.open('{').text("prefix", entry.folder);
        if (entry.keys) json.number("keys", *entry.keys);
        json.close('}');
    }
    const bool more = listing.more || count < listing.all.size();
    const std::string last = more ? place_of_name(listing.all[count - 1].cursor_position()) : "";
    return mark_partial_if(listing.is_partial, end_page(json, call, last));
}

}  // namespace

Ptr<KeyValue> first_key_in(const Machine& state, const statemachine::NameRange& range,
                           const std::string& after) {
    if (!range.is_prefix) return range.text > after ? state.key(range.text) : nullptr;
    const auto found = state.keys(range.text, after, 1);
    return found.empty() ? nullptr : found.front();
}

void list_folder(const CallPtr& call) {
    RequestReader request(*call);
    if (*call->parameters.find("delimiter") != "/")
        request.reject("delimiter", "must be / or omitted");
    if (call->parameters.find("revision") != nullptr)
        request.reject("revision", "cannot be combined with delimiter");
    const std::string prefix = request.text("prefix", check_key_prefix).value_or("");
    const Page page = request.take(page_of_names(*call, prefix));
    const bool keys_only = request.flag("keys_only");
    if (request.problem()) return respond(call, *request.problem());
    const auto list = [prefix, page, keys_only](const CallPtr& allowed) {
        const auto take = [=](const Machine& state) {
            FolderListing listing =
                read_folder(state, *rights_in(state, allowed->auth), prefix, page);
            listing.keys_only = keys_only;
            return listing;
        };
        read(allowed, take, folder_response);
    };
    require_rights(call,
                   {{statemachine::Permission::Kind::some, statemachine::Realm::config,
                     statemachine::verb::read, prefix}},
                   list);
}

}  // namespace gavel::api
