// What changed lately and may explain a surprise: GET /v1/changes

#include <vector>

#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "api/watch/watch_rights.h"

namespace gavel::api {
namespace {

using statemachine::Event;
using statemachine::LockEvent;
using statemachine::Machine;
using statemachine::Revision;

// Locks are taken and given back all the time.
bool is_routine(const Event& event) {
    const auto* lock = std::get_if<LockEvent>(&event.body);
    return lock != nullptr && (lock->change == LockEvent::Change::acquired ||
                               lock->change == LockEvent::Change::released);
}

struct RecentEvents {
    std::vector<Event> events{};
    Revision floor{};
    bool is_partial{};

    std::size_t bytes() const { return events.size() * 2 * item_bytes; }
};

RecentEvents take_latest(const Machine& state, const statemachine::Rights& rights,
                         std::size_t limit) {
    constexpr std::size_t piece = 256;
    const WatchFilter readable = readable_part(all_there_is(), rights);
    RecentEvents latest{.floor = state.globals().history_floor,
                        .is_partial = readable != all_there_is()};
    auto changes = state.history_before(state.applied() + 1, piece);
    for (; !changes.empty(); changes = state.history_before(changes.back()->revision, piece)) {
        for (const auto& change : changes) {
            for (auto event = change->events.rbegin(); event != change->events.rend(); ++event) {
                if (is_routine(*event) || !readable.matches(event->body)) continue;
                latest.events.push_back(*event);
                if (latest.events.size() == limit) return latest;
            }
        }
    }
    return latest;
}

Response latest_listed(const Call& call, const RecentEvents& latest) {
    JsonWriter json;
    json.open('{').number("revision", call.revision).number("oldest_revision", latest.floor);
    json.key("events").open('[');
    for (const Event& event : latest.events) write_event(json, event, Values::without);
    return partial_if(latest.is_partial, json_response(200, json.close(']').close('}').take()));
}

}  // namespace

void list_latest_changes(const CallPtr& call) {
    const auto asked = page(*call);
    if (!asked) return respond(call, asked.error());
    auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    options->large = true;
    // A second look may find a right, and then it begins again.
    if (!may_read_something(*call->pass.who.rights))
        return require(call, {first_need_of(all_there_is())}, list_latest_changes);
    read(
        call, *options,
        [call, limit = asked->limit](const Machine& state) {
            return take_latest(state, *rights_in(state, call->pass), limit);
        },
        latest_listed);
}

}  // namespace gavel::api
