// One level of the tree of keys: GET /v1/config?delimiter=/

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/resources/key_response.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;

// To count a folder's keys takes up to some thousand steps on the core thread.
constexpr std::size_t folders_of_a_page_max = 256;

struct Child {
    Ptr<KeyValue> value{};  // Null: it is a folder.
    std::string folder{};
    std::optional<std::size_t> keys{};  // None: the caller may not read all of them.

    // As a cursor has it: a name, and of a folder one within it.
    std::string place() const { return value != nullptr ? value->key : folder + '~'; }
};

struct Children {
    std::vector<Child> all{};
    bool more{};
    bool keys_only{};
    bool is_partial{};

    std::size_t bytes() const {
        std::size_t sum = all.size() * item_bytes;
        for (const Child& child : all) sum += keys_only ? 0 : bytes_to_tell(child.value);
        return sum;
    }
};

// Empty: the key stands right below the prefix.
std::string folder_of(const std::string& key, std::string_view prefix) {
    const auto slash = key.find('/', prefix.size());
    return slash == std::string::npos ? std::string() : key.substr(0, slash + 1);
}

// No byte of UTF-8 is 0xff, so all names of the folder stand before it.
std::string behind_child(const std::string& name, std::string_view prefix) {
    const std::string folder = folder_of(name, prefix);
    return folder.empty() ? name : folder + '\xff';
}

Ptr<KeyValue> first_key_in(const Machine& state, const statemachine::NameRange& range,
                           const std::string& after) {
    if (!range.is_prefix) return range.text > after ? state.key(range.text) : nullptr;
    const auto found = state.keys(range.text, after, 1);
    return found.empty() ? nullptr : found.front();
}

Children take_children(const Machine& state, const statemachine::Rights& rights,
                       const std::string& prefix, const Page& page) {
    constexpr auto config = statemachine::Realm::config;
    constexpr statemachine::Verbs read = statemachine::verb::read;
    Children children{.is_partial = !rights.allows_all(config, read, prefix)};
    std::string after = behind_child(page.after, prefix);
    std::size_t folders = 0;
    for (const auto& range : rights.scope(config, read, prefix)) {
        while (const auto next = first_key_in(state, range, after)) {
            children.more = children.all.size() == page.limit || folders == folders_of_a_page_max;
            if (children.more) return children;
            Child& child = children.all.emplace_back(Child{.folder = folder_of(next->key, prefix)});
            after = behind_child(next->key, prefix);
            if (child.folder.empty()) {
                child.value = next;
                continue;
            }
            ++folders;
            if (rights.allows_all(config, read, child.folder))
                child.keys = state.key_count(child.folder);
        }
    }
    return children;
}

Response children_listed(const Call& call, const Children& children) {
    JsonWriter json;
    json.open('{').number("revision", call.revision).key("items").open('[');
    std::size_t count = 0;
    for (; count < children.all.size() && json.size() < page_bytes_max; ++count) {
        if (const auto& value = children.all[count].value)
            write_listed_item(json, *value, values_for(call.parameters, children.keys_only));
    }
    json.close(']').key("folders").open('[');
    for (const Child& child : std::span(children.all).first(count)) {
        if (child.value != nullptr) continue;
        json.open('{').text("prefix", child.folder);
        if (child.keys) json.number("keys", *child.keys);
        json.close('}');
    }
    const bool more = children.more || count < children.all.size();
    const std::string last = more ? place_of_name(children.all[count - 1].place()) : "";
    return partial_if(children.is_partial, end_page(json, call, last));
}

}  // namespace

void list_folder(const CallPtr& call) {
    if (*call->parameters.find("delimiter") != "/")
        return respond(call, bad_parameter("delimiter", "must be / or omitted"));
    if (call->parameters.find("revision") != nullptr)
        return respond(call, bad_parameter("revision", "cannot be combined with delimiter"));
    const auto prefix = prefix_of(*call);
    if (!prefix) return respond(call, prefix.error());
    const auto page = page_of_names(*call, *prefix);
    if (!page) return respond(call, page.error());
    const auto keys_only = call->parameters.flag("keys_only");
    if (!keys_only) return respond(call, keys_only.error());
    const auto list = [prefix = *prefix, page = *page,
                       keys_only = *keys_only](const CallPtr& allowed) {
        const auto take = [=](const Machine& state) {
            Children children =
                take_children(state, *rights_in(state, allowed->pass), prefix, page);
            children.keys_only = keys_only;
            return children;
        };
        read(allowed, take, children_listed);
    };
    require(call,
            {{statemachine::Need::Kind::some, statemachine::Realm::config, statemachine::verb::read,
              *prefix}},
            list);
}

}  // namespace gavel::api
