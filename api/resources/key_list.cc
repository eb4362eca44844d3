#include <algorithm>

#include "api/resources/key_response.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::KeysAt;
using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;

struct ListAsked {
    std::string prefix{};
    PageAt page{};
    bool keys_only{};
};

struct Listed {
    KeysAt page{};
    Revision revision{};
    Revision applied{};
    bool keys_only{};

    std::size_t bytes() const {
        std::size_t sum = bytes_to_tell(page.keys);
        for (const auto& key : page.keys) sum -= keys_only ? key->value.size() : 0;
        return sum;
    }
};

Result<ListAsked, Problem> parse_list(const Call& call) {
    auto prefix = prefix_of(call);
    if (!prefix) return prefix.error();
    auto page = page_at(call, *prefix);
    if (!page) return page.error();
    const auto keys_only = call.parameters.flag("keys_only");
    if (!keys_only) return keys_only.error();
    const auto revision = call.parameters.number("revision");
    if (!revision) return revision.error();
    if (*revision && page->revision && *revision != page->revision) {
        return bad_parameter("revision", "is not that of the cursor");
    }
    if (!page->revision) page->revision = *revision;
    return ListAsked{*std::move(prefix), *std::move(page), *keys_only};
}

Listed take_listed(const Machine& state, const ListAsked& asked) {
    const auto& page = asked.page;
    Listed listed{.revision = page.revision.value_or(state.applied()),
                  .applied = state.applied(),
                  .keys_only = asked.keys_only};
    if (listed.revision < listed.applied) {
        listed.page = state.keys_at(asked.prefix, page.after, page.limit, listed.revision);
        return listed;
    }
    auto keys = state.keys(asked.prefix, page.after, page.limit + 1);
    listed.page.more = keys.size() > page.limit;
    if (listed.page.more) keys.pop_back();
    if (!keys.empty()) listed.page.last = keys.back()->key;
    listed.page.keys = std::move(keys);
    return listed;
}

Response render(const Call& call, const Listed& listed) {
    if (listed.revision > listed.applied) {
        return problem_response(call, in_the_future(listed.revision, listed.applied));
    }
    const auto& [keys, last, more, forgotten] = listed.page;
    if (forgotten) return problem_response(call, compacted(forgotten->key, forgotten->oldest));
    JsonWriter json;
    json.open('{').number("revision", listed.revision).key("items").open('[');
    std::size_t count = 0;
    for (; count < keys.size() && json.size() < page_bytes_max; ++count) {
        write_item(json, *keys[count], !listed.keys_only);
    }
    std::string next;
    if (count < keys.size()) {
        next = place_at(listed.revision, keys[count - 1]->key);
    } else if (more) {
        next = place_at(listed.revision, last);
    }
    auto response = end_page(json, call, next);
    response.applied = listed.revision;
    return response;
}

}  // namespace

void list_keys(const CallPtr& call) {
    auto asked = parse_list(*call);
    if (!asked) return respond(call, asked.error());
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    const bool goes_on = call->parameters.find("cursor") != nullptr;
    const Revision cursor = goes_on ? *asked->page.revision : 0;
    reach(call, *options, cursor,
          [asked = *std::move(asked)](const CallPtr& back, const ReadOptions& reached) {
              read(
                  back, reached,
                  [asked](const Machine& state) { return take_listed(state, asked); }, render);
          });
}

}  // namespace gavel::api
