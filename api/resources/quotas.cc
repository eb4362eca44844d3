#include <string>
#include <utility>
#include <vector>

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
    QuotaList list{state.quotas(), state.sessions().size(), state.limits(), state.applied(),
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

// One of the body's fields.
std::optional<Problem> read_bound(const JsonField& field, bool of_everything,
                                  const statemachine::Limits& limits, QuotaBounds& bounds) {
    static_assert(fields_of<statemachine::QuotaBounds> == 3);
    struct Bound {
        std::string_view name{};
        std::optional<std::uint64_t>& value;
        std::uint64_t most{};
    };
    const Bound known[] = {{"bytes", bounds.bytes, limits.key_bytes},
                           {"keys", bounds.keys, limits.keys},
                           {"sessions", bounds.sessions, limits.sessions}};
    for (const auto& bound : known) {
        if (bound.name != field.name || (field.name == "sessions" && !of_everything)) continue;
        const auto number = parse_number(field.raw);
        if (field.kind != JsonField::Kind::number || !number || *number > bound.most) {
            return bad_field(field.name,
                             "must be an integer from 0 to " + std::to_string(bound.most));
        }
        bound.value = *number;
        return std::nullopt;
    }
    return bad_field(field.name, of_everything
                                     ? "unknown field; valid fields: bytes, keys, sessions"
                                     : "unknown field; valid fields: bytes, keys");
}

Result<QuotaBounds, Problem> parse_bounds(const Call& call, bool of_everything) {
    const auto fields = parse_json_object(call.request.body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    QuotaBounds bounds;
    for (const auto& field : *fields) {
        if (auto problem = read_bound(field, of_everything, {}, bounds)) return *std::move(problem);
    }
    if (!bounds.any()) {
        return Problem{ProblemCode::malformed_body,
                       "the body must set at least one limit; use DELETE to remove the quota"};
    }
    return bounds;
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
    auto bounds = parse_bounds(*call, call->name.empty());
    if (!bounds) return respond(call, bounds.error());
    execute(
        call,
        statemachine::SetQuota{call->name, *bounds, !call->name.empty() && only_replaces(*call)},
        was_set);
}

void remove_quota(const CallPtr& call) {
    execute(call, statemachine::SetQuota{call->name, {}}, was_set);
}

}  // namespace gavel::api
