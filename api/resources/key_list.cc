#include <algorithm>
#include <iterator>

#include "api/access/authorisation.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::KeysAt;
using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Revision;

struct ListAsked {
    std::string prefix{};
    PageAt page{};
    bool keys_only{};
    bool has_cursor{};
    std::optional<Point> point{};  // This is set only for a first page.
};

struct Listed {
    KeysAt page{};
    Revision revision{};
    Revision applied{};
    bool keys_only{};
    bool is_partial{};
    std::optional<statemachine::Denied> denied{};
    Revision history_floor{};  // Of a denial.

    std::size_t bytes() const {
        std::size_t sum = bytes_to_tell(page.keys);
        for (const auto& key : page.keys) sum -= keys_only ? key->value.size() : 0;
        return sum;
    }
};

Result<ListAsked, Problem> parse_list(const Call& call) {
    RequestReader request(call);
    ListAsked asked{.prefix = request.text("prefix", check_key_prefix).value_or(""),
                    .has_cursor = call.parameters.find("cursor") != nullptr};
    asked.page = request.take(page_at(call, asked.prefix));
    asked.keys_only = request.flag("keys_only");
    const auto point = request.take(point_parameter(call, "revision"));
    // A time or a tag may mean another revision by now, so the cursor's takes its place.
    const auto* revision = point ? std::get_if<Revision>(&point->value) : nullptr;
    if (revision != nullptr && asked.page.revision && *revision != *asked.page.revision)
        request.reject("revision", "must match the revision of the cursor");
    if (!asked.page.revision) asked.point = point;
    return request.result(std::move(asked));
}

KeysAt keys_of_range(const Machine& state, const statemachine::NameRange& range,
                     const std::string& after, std::size_t limit, Revision revision) {
    KeysAt found;
    if (!range.is_prefix) {
        if (range.text <= after) return found;
        auto [value, is_known] = state.key_at(range.text, revision);
        if (!is_known) found.forgotten = {range.text, state.key_changes(range.text, 0, 0).oldest};
        if (value != nullptr) found.keys.push_back(std::move(value));
    } else if (revision < state.revision()) {
        return state.keys_at(range.text, after, limit, revision);
    } else {
        found.keys = state.keys(range.text, after, limit + 1);
    }
    found.more = found.keys.size() > limit;
    if (found.more) found.keys.pop_back();
    if (!found.keys.empty()) found.last = found.keys.back()->key;
    return found;
}

// The same for a list whose prefix is pinned at that revision.
KeysAt pinned_keys_of_range(const Machine& state, const std::string& pinned,
                            const statemachine::NameRange& range, const std::string& after,
                            std::size_t limit, Revision revision) {
    if (range.is_prefix) return state.pinned_keys(pinned, range.text, after, limit, revision);
    if (range.text <= after) return {};
    // A key is the first one with its name as a prefix.
    KeysAt found = state.pinned_keys(pinned, range.text, {}, 1, revision);
    if (found.keys.empty() || found.keys.front()->key != range.text) return {};
    if (limit == 0) return {.more = true};
    return {.keys = std::move(found.keys), .last = range.text};
}

// A list that lost some of its keys between two pages would pass for whole, so it is refused.
void check_history_right(const statemachine::Rights& rights,
                         const std::vector<statemachine::NameRange>& scope, Listed& listed) {
    using Kind = statemachine::Permission::Kind;
    for (const auto& [text, is_prefix] : scope) {
        const Revision floor = rights.readable_from(text, is_prefix);
        if (floor <= std::max(listed.revision, listed.history_floor)) continue;
        listed.history_floor = floor;
        listed.denied =
            rights.denial({is_prefix ? Kind::prefix : Kind::name, statemachine::Realm::config,
                           statemachine::verb::history, text});
    }
}

// Only what may be read is looked at, so neither the time nor the cursor tells of the rest.
Listed take_listed(const Machine& state, const ListAsked& asked,
                   const statemachine::Rights& rights) {
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    Listed listed{.revision = asked.page.revision.value_or(state.revision()),
                  .applied = state.revision(),
                  .keys_only = asked.keys_only};
    const auto scope = rights.scope(Realm::config, verb::read, asked.prefix);
    listed.is_partial = !rights.allows_all(Realm::config, verb::read, asked.prefix);
    if (listed.revision < listed.applied) check_history_right(rights, scope, listed);
    if (listed.denied) return listed;
    const bool is_pinned = asked.has_cursor && state.renew_list_pin(asked.prefix, listed.revision);
    KeysAt& page = listed.page;
    const Revision revision = std::min(listed.revision, listed.applied);
    for (const auto& range : scope) {
        const std::size_t limit = asked.page.limit - page.keys.size();
        KeysAt part = is_pinned ? pinned_keys_of_range(state, asked.prefix, range, asked.page.after,
                                                       limit, revision)
                                : keys_of_range(state, range, asked.page.after, limit, revision);
        page.keys.insert(page.keys.end(), std::move_iterator(part.keys.begin()),
                         std::move_iterator(part.keys.end()));
        page.last = std::max(page.last, part.last);
        page.more = part.more;
        page.forgotten = std::move(part.forgotten);
        if (page.more || page.forgotten) break;
    }
    // Rendering ends a page early if it grows too large, and JSON may take six bytes for one.
    const bool may_continue = page.more || listed.bytes() >= page_bytes_max / 6;
    if (is_pinned && !may_continue) state.release_list_pin(asked.prefix, listed.revision);
    if (!is_pinned && may_continue && listed.revision == listed.applied)
        state.pin_list(asked.prefix);
    return listed;
}

// These are the fields that the libraries use. They take half the time to write and to parse.
void write_minimal_item(JsonWriter& json, const KeyValue& value, const ItemStyle& style) {
    write_value(json.open('{').text("key", value.key), value, style.values);
    write_expiry(json, value, style);
    json.text("content_type", value.content_type).number("revision", value.modified);
    json.number("version", value.version).close('}');
}

Response render(Call& call, const Listed& listed) {
    if (listed.denied && call.parameters.find("cursor") != nullptr) {
        return problem_response(call, compacted({}, listed.history_floor));
    }
    if (listed.denied) return denial_response(call, problem_of(call, *listed.denied));
    if (listed.revision > listed.applied) {
        return problem_response(call, in_the_future(listed.revision, listed.applied));
    }
    const auto& [keys, last, more, forgotten] = listed.page;
    if (forgotten) return problem_response(call, compacted(forgotten->key, forgotten->oldest));
    JsonWriter json;
    json.reserve(std::min(listed.bytes(), page_bytes_max) * 3 / 2);  // This allows for base64.
    json.open('{').number("revision", listed.revision).key("items").open('[');
    const auto write =
        call.request.prefers("return=minimal") ? write_minimal_item : write_listed_item;
    const ItemStyle style = item_style(call, listed.keys_only);
    std::size_t count = 0;
    for (; count < keys.size() && json.size() < page_bytes_max; ++count)
        write(json, *keys[count], style);
    std::string next;
    if (count < keys.size()) {
        next = place_at(listed.revision, keys[count - 1]->key);
    } else if (more) {
        next = place_at(listed.revision, last);
    }
    auto response = end_page(json, call, next);
    response.applied = listed.revision;
    return mark_partial_if(listed.is_partial, std::move(response));
}

void read_listed(const CallPtr& call, const core::ReadOptions& options, const ListAsked& asked) {
    reach(call, options, asked.has_cursor ? *asked.page.revision : 0,
          [asked](const CallPtr& back, const core::ReadOptions& reached) {
              read(
                  back, reached,
                  [back, asked](const Machine& state) {
                      return take_listed(state, asked, *rights_in(state, back->auth));
                  },
                  render);
          });
}

}  // namespace

void write_listed_item(JsonWriter& json, const KeyValue& value, const ItemStyle& style) {
    write_item_members(json.open('{'), value, style);
    json.number("size", value.value.size()).close('}');
}

void list_keys(const CallPtr& call) {
    if (call->parameters.find("delimiter") != nullptr) return list_folder(call);
    auto asked = parse_list(*call);
    if (!asked) return respond(call, asked.error());
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    statemachine::Permissions needs{{statemachine::Permission::Kind::some,
                                     statemachine::Realm::config, statemachine::verb::read,
                                     asked->prefix}};
    require_rights(call, std::move(needs),
                   [options = *options, asked = *std::move(asked)](const CallPtr& allowed) {
                       if (!asked.point) return read_listed(allowed, options, asked);
                       resolve_points(allowed, {asked.prefix, true}, {asked.point},
                                      [=](const CallPtr& back, const ResolvedPoints& revisions) {
                                          ListAsked resolved = asked;
                                          resolved.page.revision = revisions[0];
                                          read_listed(back, options, resolved);
                                      });
                   });
}

}  // namespace gavel::api
