#include <string>
#include <utility>
#include <vector>

#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::QuotaBounds;

// Of a quota; without one of everything the limits of the state stand in its place.
struct QuotaList {
    std::vector<statemachine::QuotaView> quotas{};
    std::uint64_t sessions{};
    statemachine::Limits limits{};
    statemachine::Revision revision{};
    bool is_partial{};
};

QuotaList take_quotas(const Machine& state, const statemachine::Rights& rights) {
    const auto is_hidden = [&](std::string_view prefix) {
        return !rights.allows_all(statemachine::Realm::config,
                                  statemachine::verb::read | statemachine::verb::quota, prefix);
    };
    QuotaList list{state.quotas(), state.sessions().size(), state.limits(), state.revision(),
                   is_hidden({})};
    std::erase_if(list.quotas, [&](const statemachine::QuotaView& view) {
        return is_hidden(view.quota != nullptr ? view.quota->prefix : std::string());
    });
    return list;
}

void write_use(JsonWriter& json, std::string_view what, std::uint64_t used,
               std::optional<std::uint64_t> limit) {
    if (!limit) return;
    json.key(what).open('{').number("used", used).number("limit", *limit).close('}');
}

void write_quota(JsonWriter& json, const statemachine::QuotaView& view, const QuotaList& list) {
    static_assert(fields_of<statemachine::QuotaView> == 3);
    static_assert(fields_of<statemachine::Quota> == 2);
    static_assert(fields_of<QuotaBounds> == 3);
    const bool of_everything = view.quota == nullptr || view.quota->prefix.empty();
    QuotaBounds bounds = view.quota != nullptr ? view.quota->bounds : QuotaBounds{};
    json.open('{').text("prefix", of_everything ? std::string_view() : view.quota->prefix);
    if (of_everything) {
        bounds = {.bytes = bounds.bytes.value_or(list.limits.key_bytes),
                  .keys = bounds.keys.value_or(list.limits.keys),
                  .sessions = bounds.sessions.value_or(list.limits.sessions)};
    }
    write_use(json, "bytes", view.bytes, bounds.bytes);
    write_use(json, "keys", view.keys, bounds.keys);
    write_use(json, "sessions", list.sessions, bounds.sessions);
    json.close('}');
}

Response listed(const Call&, const QuotaList& list) {
    JsonWriter json;
    json.open('{').number("revision", list.revision).key("quotas").open('[');
    for (const auto& view : list.quotas) write_quota(json, view, list);
    return mark_partial_if(list.is_partial, json_response(200, json.close(']').close('}').take()));
}

// A request changes only the limits that it names. Null lifts a limit.
struct BoundChange {
    std::optional<std::uint64_t> QuotaBounds::* bound{};
    std::optional<std::uint64_t> value{};
};

Result<std::vector<BoundChange>, Problem> parse_bounds(const Call& call) {
    static_assert(fields_of<QuotaBounds> == 3);
    std::vector<BoundChange> changes;
    const auto bound = [&changes](auto member, std::uint64_t most) -> as::Custom {
        return [&changes, member, most](const JsonField& field) -> FieldFault {
            const auto number = parse_number(field.raw);
            if (field.kind != JsonField::Kind::null && (!number || *number > most))
                return Unfit{"must be null or an integer from 0 to " + std::to_string(most)};
            changes.push_back({member, number});
            return std::nullopt;
        };
    };
    const statemachine::Limits limits;
    const BodyField table[] = {
        {"bytes", bound(&QuotaBounds::bytes, limits.key_bytes)},
        {"keys", bound(&QuotaBounds::keys, limits.keys)},
        {"sessions", bound(&QuotaBounds::sessions, limits.sessions)},
    };
    // Sessions have no prefix, so only the quota of everything limits them.
    const BodyTable rows = BodyTable(table).first(call.name.empty() ? 3 : 2);
    if (const auto read = read_body(call.request.body, rows); !read) return read.error();
    if (changes.empty()) {
        return Problem{ProblemCode::malformed_body,
                       "the body must set at least one limit; use DELETE to remove the quota"};
    }
    return changes;
}

QuotaBounds bounds_of(const Machine& state, const std::string& prefix) {
    for (const auto& view : state.quotas()) {
        if (view.quota != nullptr && view.quota->prefix == prefix) return view.quota->bounds;
    }
    return {};
}

Response was_set(const Call& call, const core::Executed& executed) {
    return rule_response(call, executed,
                         {ProblemCode::quota_not_found, "no quota is set for this prefix"});
}

}  // namespace

void list_quotas(const CallPtr& call) {
    read(
        call,
        [call](const Machine& state) { return take_quotas(state, *rights_in(state, call->auth)); },
        listed);
}

void set_quota(const CallPtr& call) {
    static_assert(fields_of<statemachine::SetQuota> == 3);
    if (const auto invalid = check_no_wildcard(call->name))
        return respond(call, {ProblemCode::bad_name, "prefix: " + invalid->why});
    const auto changes = parse_bounds(*call);
    if (!changes) return respond(call, changes.error());
    query(
        call, {.timeout = call->services.options.request_timeout},
        [call](const Machine& state) { return bounds_of(state, call->name); },
        [changes = *changes](const CallPtr& back, QuotaBounds bounds, std::uint64_t) {
            for (const auto& [bound, value] : changes) bounds.*bound = value;
            const bool must_exist = bounds.any() && !back->name.empty() && only_replaces(*back);
            execute(back, statemachine::SetQuota{back->name, bounds, must_exist}, was_set);
        });
}

void remove_quota(const CallPtr& call) {
    execute(call, statemachine::SetQuota{call->name, {}}, was_set);
}

}  // namespace gavel::api
