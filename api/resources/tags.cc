#include "statemachine/trees/tags.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/resources/key_response.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

using statemachine::SetTag;
using statemachine::Tag;

struct TagList {
    statemachine::Revision revision{};
    std::vector<statemachine::Ptr<Tag>> tags{};
    std::size_t bytes() const { return tags.size() * 2 * item_bytes; }
};

void write_tag(JsonWriter& json, const Tag& tag) {
    static_assert(fields_of<Tag> == 10);
    json.open('{').text("name", tag.name).text("prefix", tag.prefix);
    json.number("revision", tag.revision).number("keys", tag.keys).number("bytes", tag.bytes);
    json.text("time", format_time(tag.set_at));
    if (!tag.identity.empty()) json.text("identity", tag.identity);
    if (!tag.author.empty()) json.text("author", tag.author);
    if (!tag.reason.empty()) json.text("reason", tag.reason);
    json.close('}');
}

TagList readable_tags(const statemachine::Machine& state, const Call& call,
                      std::string_view prefix) {
    TagList list{state.revision(), state.tags().list(prefix)};
    const auto rights = rights_in(state, call.auth);
    std::erase_if(list.tags, [&rights](const auto& tag) {
        return !rights->allows_all(statemachine::Realm::config, statemachine::verb::read,
                                   tag->prefix);
    });
    return list;
}

Response tags_response(const Call&, TagList list) {
    std::ranges::sort(list.tags, std::greater(),
                      [](const auto& tag) { return std::tie(tag->revision, tag->id); });
    JsonWriter json;
    json.open('{').number("revision", list.revision).key("tags").open('[');
    for (const auto& tag : list.tags) write_tag(json, *tag);
    return json_response(200, json.close(']').close('}').take());
}

// Returns the prefix of the tag that the call names.
Result<std::string, Problem> prefix_of_tag(const Call& call) {
    if (!is_tag_name(call.name)) {
        return Problem{ProblemCode::bad_name,
                       "name: must be a letter and at most 62 letters, digits, '.', '_' or '-'"};
    }
    RequestReader request(call);
    const auto prefix = request.text("prefix", check_tree_name);
    if (!prefix) request.reject("prefix", "is required");
    return request.result(prefix.value_or(""));
}

Response set_tag_response(const Call& call, const SetTag& command, const core::Executed& executed) {
    using Refused = statemachine::RollBackRefused;
    static_assert(fields_of<statemachine::TagSet> == 4);
    if (const auto* set = std::get_if<statemachine::TagSet>(&executed.outcome)) {
        const auto& rights = call.auth.principal.rights;
        const bool is_known = rights != nullptr && rights->id() != statemachine::anonymous_id;
        JsonWriter json;
        write_tag(json, {.name = command.name,
                         .prefix = command.prefix,
                         .revision = set->revision,
                         .keys = set->keys,
                         .bytes = set->bytes,
                         .set_at = set->set_at,
                         .author = command.author,
                         .reason = command.reason,
                         .identity = is_known ? rights->identity().name : ""});
        return json_response(200, json.take());
    }
    if (std::holds_alternative<statemachine::KeyNotFound>(executed.outcome)) {
        const Problem empty{ProblemCode::key_not_found,
                            "no key to tag starts with '" + command.prefix + "'"};
        return problem_response(call, refusal(call, executed, empty));
    }
    const auto* refused = std::get_if<Refused>(&executed.outcome);
    if (refused != nullptr && refused->reason == Refused::Reason::future)
        return problem_response(call, in_the_future(*command.revision, executed.revision - 1));
    return problem_response(call, refusal(call, executed));
}

}  // namespace

void list_tags(const CallPtr& call) {
    RequestReader request(*call);
    const std::string prefix = request.text("prefix", check_key_prefix).value_or("");
    if (request.problem()) return respond(call, *request.problem());
    read(
        call,
        [call, prefix](const statemachine::Machine& state) {
            return readable_tags(state, *call, prefix);
        },
        tags_response);
}

void set_tag(const CallPtr& call) {
    static_assert(fields_of<SetTag> == 6);
    SetTag command{.name = call->name};
    std::optional<Point> point;
    const BodyField table[] = {
        {"revision", point_field(point)},
        {"replace", as::Flag{command.replaces}},
    };
    RequestReader request(*call);
    command.prefix = request.take(prefix_of_tag(*call));
    request.take(read_body(call->request.body, table, {.may_be_empty = true}));
    Note note = request.take(note_of(*call));
    if (request.problem()) return respond(call, *request.problem());
    command.author = std::move(note.author);
    command.reason = std::move(note.reason);
    resolve_points(call, {command.prefix, true}, {point},
                   [command](const CallPtr& resolved, const ResolvedPoints& revisions) mutable {
                       command.revision = revisions.front();
                       execute(resolved, command,
                               [command](const CallPtr& back, const core::Executed& executed) {
                                   back->respond(set_tag_response(*back, command, executed));
                               });
                   });
}

void remove_tag(const CallPtr& call) {
    const auto prefix = prefix_of_tag(*call);
    if (!prefix) return respond(call, prefix.error());
    const Problem missing{ProblemCode::tag_not_found,
                          "'" + *prefix + "' has no tag '" + call->name + "'"};
    execute(call, statemachine::RemoveTag{call->name, *prefix},
            [missing](const CallPtr& back, const core::Executed& executed) {
                if (std::holds_alternative<statemachine::RuleNotFound>(executed.outcome))
                    return respond(back, refusal(*back, executed, missing));
                if (!std::holds_alternative<statemachine::Done>(executed.outcome))
                    return respond(back, refusal(*back, executed));
                JsonWriter json;
                json.open('{').number("revision", executed.revision).close('}');
                back->respond(json_response(200, json.take()));
            });
}

}  // namespace gavel::api
