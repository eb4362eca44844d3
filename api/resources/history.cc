#include <algorithm>
#include <limits>
#include <optional>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/json/json_patch.h"
#include "api/numbers.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/access/rights.h"

namespace gavel::api {
namespace {

using statemachine::KeyAt;
using statemachine::KeyChanges;
using statemachine::KeyDeletion;
using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;

struct Changes {
    KeyChanges changes{};
    Revision applied{};
    bool is_foreign{};  // The cursor is of another key.
    bool is_partial{};
    bool keys_only{};

    std::size_t bytes() const {
        if (keys_only) return changes.changes.size() * 2 * item_bytes;
        std::size_t sum = 0;
        for (const auto& change : changes.changes) {
            const auto* put = std::get_if<Ptr<KeyValue>>(&change);
            sum += item_bytes + (put != nullptr ? bytes_to_tell(*put) : 0);
        }
        return sum;
    }
};

// The newest ones, or those behind the change at `before`. That one is known for as long as any
// older one is: there was none if the key is known from earlier on.
Changes take_changes(const Machine& state, const std::string& key, std::optional<Revision> before,
                     std::size_t limit) {
    constexpr Revision now = std::numeric_limits<Revision>::max();
    Changes taken{state.key_changes(key, before.value_or(now), limit), state.revision()};
    if (before) {
        const auto last = state.key_changes(key, *before + 1, 1).changes;
        taken.is_foreign =
            last.empty() ? *before > taken.changes.oldest : revision_of(last.front()) != *before;
    }
    return taken;
}

// Leaves the changes after `floor`, and the value that was current then.
void keep_readable(const Machine& state, const std::string& key, Revision floor, Changes& taken) {
    KeyChanges& past = taken.changes;
    auto old = std::ranges::find_if(past.changes,
                                    [floor](const auto& one) { return revision_of(one) <= floor; });
    const bool reaches_the_floor = old != past.changes.end();
    if (reaches_the_floor && std::holds_alternative<Ptr<KeyValue>>(*old)) ++old;
    past.changes.erase(old, past.changes.end());
    past.more = past.more && !reaches_the_floor;
    past.oldest = std::max(past.oldest, floor);
    const auto newest = state.key_changes(key, std::numeric_limits<Revision>::max(), 1).changes;
    past.remembered =
        state.key(key) != nullptr || (!newest.empty() && revision_of(newest.front()) > floor);
    taken.is_partial = true;
}

void write_change(JsonWriter& json, const KeyValue& put, Values values) {
    static_assert(fields_of<KeyValue> == 16);
    json.open('{').text("kind", "put").number("revision", put.modified);
    json.number("version", put.version).text("time", format_time(put.modified_at));
    json.text("author", put.author).text("reason", put.reason);
    write_identity(json, put.identity);
    json.text("content_type", put.content_type);
    write_ttl(json, put);
    write_value(json, put, values);
    json.close('}');
}

void write_change(JsonWriter& json, const KeyDeletion& deletion, Values) {
    static_assert(fields_of<KeyDeletion> == 8);
    json.open('{').text("kind", "delete").number("revision", deletion.revision);
    json.number("version", deletion.version).text("time", format_time(deletion.at));
    json.text("author", deletion.author).text("reason", deletion.reason);
    write_identity(json, deletion.identity);
    if (deletion.is_expiry) json.flag("expired", true);
    json.close('}');
}

Problem without_history(const std::string& key) {
    return {ProblemCode::key_not_found, "no key is named '" + key + "', now or in the history"};
}

Response render_changes(const Call& call, const std::string& key, const Changes& read) {
    const auto& [changes, more, oldest, remembered] = read.changes;
    if (!remembered) return problem_response(call, without_history(key));
    if (read.is_foreign) return problem_response(call, foreign_cursor());
    JsonWriter json;
    json.open('{').text("key", key).number("revision", read.applied);
    json.number("oldest_revision", oldest).key("changes").open('[');
    std::size_t count = 0;
    for (; count < changes.size() && json.size() < page_bytes_max; ++count) {
        std::visit(
            [&](const auto& change) {
                write_change(json, *change, values_for(call.parameters, read.keys_only));
            },
            changes[count]);
    }
    const bool goes_on = more || count < changes.size();
    return end_page(json, call, goes_on ? std::to_string(revision_of(changes[count - 1])) : "");
}

void list_changes(const CallPtr& call, const std::string& key) {
    RequestReader request(*call);
    const Page paging = request.take(page(*call));
    const bool keys_only = request.flag("keys_only");
    if (request.problem()) return respond(call, *request.problem());
    const auto before = parse_number(paging.after);
    if (!paging.after.empty() && !before) return respond(call, foreign_cursor());
    if (before && *before > 0)
        call->auth.needs.push_back(
            history_permission(key, statemachine::Permission::Kind::name, *before - 1));
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    reach(
        call, *options, before.value_or(0),
        [key, before, limit = paging.limit, keys_only](const CallPtr& back,
                                                       const core::ReadOptions& reached) {
            read(
                back, reached,
                [back, key, before, limit, keys_only](const Machine& state) {
                    Changes taken = take_changes(state, key, before, limit);
                    taken.keys_only = keys_only;
                    const Revision floor = rights_in(state, back->auth)->readable_from(key, false);
                    if (floor != 0) keep_readable(state, key, floor, taken);
                    return taken;
                },
                [key](const Call& page, const Changes& changes) {
                    return mark_partial_if(changes.is_partial, render_changes(page, key, changes));
                });
        });
}

struct Pair {
    KeyAt from{};
    KeyAt to{};
    Revision from_revision{};
    Revision to_revision{};
    Revision oldest{};
    Revision applied{};
    bool is_remembered{};

    std::size_t bytes() const { return bytes_to_tell(from.value) + bytes_to_tell(to.value); }
};

void write_side(JsonWriter& json, std::string_view name, const Ptr<KeyValue>& value,
                Values values) {
    json.key(name);
    if (value) {
        write_item(json, *value, {.values = values});
    } else {
        json.null();
    }
}

bool is_same(const Ptr<KeyValue>& one, const Ptr<KeyValue>& other) {
    if (!one || !other) return one == other;
    return one->value == other->value && one->content_type == other->content_type;
}

Response render_difference(const Call& call, const std::string& key, const Pair& pair) {
    const Revision later = std::max(pair.from_revision, pair.to_revision);
    if (later > pair.applied) return problem_response(call, in_the_future(later, pair.applied));
    if (!pair.from.known || !pair.to.known) {
        return problem_response(call, compacted(key, pair.oldest));
    }
    if (!pair.is_remembered) return problem_response(call, without_history(key));
    const auto& from = pair.from.value;
    const auto& to = pair.to.value;
    JsonWriter json;
    json.open('{').text("key", key).number("from_revision", pair.from_revision);
    json.number("to_revision", pair.to_revision).flag("same", is_same(from, to));
    write_side(json, "from", from, values_for(call.parameters));
    write_side(json, "to", to, values_for(call.parameters));
    if (from && to && is_json_type(from->content_type) && is_json_type(to->content_type)) {
        if (const auto patch = json_patch(from->value.view(), to->value.view())) {
            json.raw("json_patch", *patch);
        }
    }
    auto response = json_response(200, json.close('}').take());
    response.applied = later;
    return response;
}

void compare_revisions(const CallPtr& call, const std::string& key, Revision from,
                       std::optional<Revision> to) {
    call->auth.needs.push_back(history_permission(key, statemachine::Permission::Kind::name,
                                                  std::min(from, to.value_or(from))));
    read(
        call,
        [key, from, to](const Machine& state) {
            const auto end = to.value_or(state.revision());
            const KeyChanges known = state.key_changes(key, 0, 0);
            return Pair{state.key_at(key, from), state.key_at(key, end), from, end, known.oldest,
                        state.revision(),        known.remembered};
        },
        [key](const Call& back, const Pair& pair) { return render_difference(back, key, pair); });
}

void compare(const CallPtr& call, const std::string& key) {
    RequestReader request(*call);
    const auto from = request.take(point_parameter(*call, "from"));
    const auto to = request.take(point_parameter(*call, "to"));
    if (!from) request.reject("to", "requires the from parameter");
    for (const auto* name : {"limit", "cursor", "keys_only"}) {
        if (call->parameters.find(name) != nullptr)
            request.reject(name, "cannot be combined with from");
    }
    if (request.problem()) return respond(call, *request.problem());
    resolve_points(call, {key, false}, {from, to},
                   [key](const CallPtr& back, const ResolvedPoints& revisions) {
                       compare_revisions(back, key, *revisions[0], revisions[1]);
                   });
}

Result<std::string, Problem> key_of_history(const Call& call) {
    const auto* key = call.parameters.find("key");
    if (key == nullptr) return bad_parameter("key", "is required");
    if (statemachine::names_a_tree(*key))
        return bad_parameter("key", "must name one key, and a trailing slash names a tree of keys");
    if (const auto unfit = check_key_name(*key)) return bad_parameter("key", unfit->why);
    return *key;
}

Response past_erased(const Call& call, const core::Executed& executed) {
    static_assert(fields_of<statemachine::PastErased> == 1);
    const auto* erased = std::get_if<statemachine::PastErased>(&executed.outcome);
    const std::string& key = *call.parameters.find("key");
    if (std::holds_alternative<statemachine::KeyNotFound>(executed.outcome))
        return problem_response(call, refusal(call, executed, without_history(key)));
    if (erased == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.open('{').text("key", key).number("erased", erased->values);
    return json_response(200, json.number("revision", executed.revision).close('}').take());
}

}  // namespace

void get_history(const CallPtr& call) {
    const auto key = key_of_history(*call);
    if (!key) return respond(call, key.error());
    const bool pair =
        call->parameters.find("from") != nullptr || call->parameters.find("to") != nullptr;
    require_rights(call,
                   {{statemachine::Permission::Kind::name, statemachine::Realm::config,
                     statemachine::verb::read, *key}},
                   [key = *key, pair](const CallPtr& allowed) {
                       pair ? compare(allowed, key) : list_changes(allowed, key);
                   });
}

void erase_history(const CallPtr& call) {
    auto key = key_of_history(*call);
    if (!key) return respond(call, key.error());
    execute(call, statemachine::ErasePast{*std::move(key)}, past_erased);
}

}  // namespace gavel::api
