// This handler lists recent notable changes, for GET /v1/changes.

#include <algorithm>
#include <vector>

#include "api/access/authorisation.h"
#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/filters.h"
#include "statemachine/subject.h"

namespace gavel::api {
namespace {

using statemachine::Event;
using statemachine::Machine;
using statemachine::Revision;

struct RecentEvents {
    std::vector<Event> events{};
    Revision floor{};
    bool is_partial{};

    std::size_t bytes() const {
        std::size_t sum = events.size() * 2 * item_bytes;
        for (const Event& event : events) sum += statemachine::subject_of(event.body).name.size();
        return sum;
    }
};

RecentEvents read_recent_events(const Machine& state, const statemachine::Rights& rights,
                                std::size_t limit) {
    const core::WatchFilter readable = readable_part(match_all_filter(), rights);
    RecentEvents latest{
        .floor = std::max(readable.history_floor(state), readable_from(readable, rights)),
        .is_partial = readable != match_all_filter()};
    state.visit_notable_events(readable.selectors(), [&](const Event& event) {
        const auto [kind, name] = statemachine::subject_of(event.body);
        const bool precedes_grant = kind == statemachine::Subject::Kind::key &&
                                    event.revision <= rights.readable_from(name, false);
        if (readable.matches(event.body) && !precedes_grant) latest.events.push_back(event);
        return latest.events.size() < limit;
    });
    return latest;
}

Response recent_events_response(const Call& call, const RecentEvents& latest) {
    JsonWriter json;
    json.open('{').number("revision", call.revision).number("oldest_revision", latest.floor);
    json.key("events").open('[');
    for (const Event& event : latest.events) write_event(json, event, Values::without);
    return mark_partial_if(latest.is_partial,
                           json_response(200, json.close(']').close('}').take()));
}

}  // namespace

void list_latest_changes(const CallPtr& call) {
    const auto paging = page(*call);
    if (!paging) return respond(call, paging.error());
    auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    options->large = true;
    // Refreshing the permissions may find one, and then this handler starts again.
    if (!may_read_something(*call->auth.principal.rights))
        return require_rights(call, {first_need_of(match_all_filter())}, list_latest_changes);
    read(
        call, *options,
        [call, limit = paging->limit](const Machine& state) {
            return read_recent_events(state, *rights_in(state, call->auth), limit);
        },
        recent_events_response);
}

}  // namespace gavel::api
