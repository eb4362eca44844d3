#include "api/access/identity_limits.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "api/access/rate_limiter.h"
#include "api/consul/agent.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

using statemachine::Allowance;
using statemachine::IdentityUsage;

struct LimitField {
    std::string_view name{};
    std::uint64_t Allowance::*limit{};
    std::uint64_t IdentityUsage::*used{};  // This is null if each member enforces the limit.
};

constexpr std::array limit_fields{
    LimitField{"rate", &Allowance::rate},
    LimitField{"sessions", &Allowance::sessions, &IdentityUsage::sessions},
    LimitField{"idempotency_keys", &Allowance::idempotency_keys, &IdentityUsage::idempotency_keys},
    LimitField{"waits", &Allowance::waits, &IdentityUsage::waits},
    LimitField{"streams", &Allowance::streams},
    LimitField{"locks", &Allowance::locks, &IdentityUsage::locks},
    LimitField{"lock_bytes", &Allowance::lock_bytes, &IdentityUsage::lock_bytes},
    LimitField{"lock_delays", &Allowance::lock_delays, &IdentityUsage::lock_delays},
    LimitField{"clients", &Allowance::clients, &IdentityUsage::clients},
    LimitField{"tokens", &Allowance::tokens, &IdentityUsage::tokens},
    LimitField{"registrations", &Allowance::registrations}};
static_assert(fields_of<Allowance> == limit_fields.size());

constexpr std::uint64_t allowance_max = 1'000'000'000;

Problem unknown_limit(std::string_view name) {
    std::string names;
    for (const LimitField& field : limit_fields)
        names.append(names.empty() ? "" : ", ").append(field.name);
    return bad_field(name, "unknown limit; valid limits: " + names);
}

std::optional<std::uint64_t> use_of_limit(const LimitField& field, const Services& services,
                                          const IdentityAccount& account) {
    if (field.used != nullptr) return account.usage.*field.used;
    const statemachine::IdentityId id = account.rights->id();
    if (field.limit == &Allowance::streams) return services.rate_limiter.streams.count_of(id);
    if (field.limit == &Allowance::registrations) return services.agent.count_of(id);
    return std::nullopt;
}

}  // namespace

std::optional<Problem> parse_allowance(const JsonField& field, Allowance& allowance) {
    const auto limits = parse_json_object(field.raw);
    if (!limits) return bad_field("limits", "must be an object");
    for (const JsonField& limit : *limits) {
        const auto* known =
            std::ranges::find(limit_fields, std::string_view(limit.name), &LimitField::name);
        if (known == limit_fields.end()) return unknown_limit(limit.name);
        const auto number = parse_number(limit.raw);
        if (!number || *number == 0 || *number > allowance_max) {
            return bad_field(limit.name,
                             "must be an integer from 1 to " + std::to_string(allowance_max));
        }
        allowance.*known->limit = *number;
    }
    return std::nullopt;
}

void write_allowance(JsonWriter& json, const Allowance& allowance) {
    json.open('{');
    for (const LimitField& field : limit_fields) {
        if (allowance.*field.limit != 0) json.number(field.name, allowance.*field.limit);
    }
    json.close('}');
}

IdentityAccount account_of(const statemachine::Machine& state,
                           statemachine::Ptr<statemachine::Rights> rights) {
    const IdentityUsage usage = state.usage_of(rights->id());
    return {std::move(rights), usage};
}

std::vector<ResourceUse> resource_uses(const Services& services, const IdentityAccount& account) {
    std::vector<ResourceUse> uses;
    uses.reserve(limit_fields.size());
    for (const LimitField& field : limit_fields) {
        uses.push_back({field.name, account.rights->allowance().*field.limit,
                        use_of_limit(field, services, account)});
    }
    return uses;
}

void write_account(JsonWriter& json, const Services& services, const IdentityAccount& account) {
    write_allowance(json.key("effective_limits"), account.rights->allowance());
    json.key("usage").open('{');
    for (const ResourceUse& use : resource_uses(services, account)) {
        if (use.used) json.number(use.resource, *use.used);
    }
    json.close('}');
}

}  // namespace gavel::api
