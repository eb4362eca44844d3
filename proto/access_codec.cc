#include "proto/access_codec.h"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/exhaustive.h"
#include "statemachine/access/rights.h"
#include "statemachine/limits.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

void put_into(const Policy& from, schema::Policy& to) {
    static_assert(fields_of<Policy> == 4);
    static_assert(fields_of<Rule> == 3);
    to.set_name(from.name);
    for (const Rule& rule : from.rules) {
        auto& listed = *to.add_rules();
        listed.set_realm(static_cast<std::uint32_t>(rule.realm));
        listed.set_name(rule.name);
        listed.set_verbs(rule.verbs);
    }
    to.set_is_operator(from.is_operator);
    to.set_revision(from.revision);
}

void put_into(const Identity& from, schema::Identity& to) {
    static_assert(fields_of<Identity> == 6);
    static_assert(fields_of<Allowance> == 5);
    to.set_name(from.name);
    for (const auto& name : from.policies) to.add_policies(name);
    for (const auto& name : from.certificates) to.add_certificates(name);
    to.set_sessions(from.allowance.sessions);
    to.set_idempotency_keys(from.allowance.idempotency_keys);
    to.set_waits(from.allowance.waits);
    to.set_streams(from.allowance.streams);
    to.set_rate(from.allowance.rate);
    to.set_id(from.id);
    to.set_revision(from.revision);
}

void put_into(const AddToken& from, schema::AddToken& to) {
    static_assert(fields_of<AddToken> == 6);
    to.set_id(from.id);
    to.set_digest(from.digest);
    to.set_identity(from.identity);
    to.set_invites(from.invites);
    to.set_note(from.note);
    to.set_ttl_ms(from.ttl);
}

void put(const EnableAccess& from, schema::AccessChange& to) {
    static_assert(fields_of<EnableAccess> == 2);
    auto& change = *to.mutable_enable();
    change.set_is_closed(from.is_closed);
    if (from.first_operator) put_into(*from.first_operator, *change.mutable_first_operator());
}
void put(const SetPolicy& from, schema::AccessChange& to) {
    static_assert(fields_of<SetPolicy> == 1);
    put_into(from.policy, *to.mutable_set_policy());
}
void put(const RemovePolicy& from, schema::AccessChange& to) {
    static_assert(fields_of<RemovePolicy> == 1);
    to.set_remove_policy(from.name);
}
void put(const SetIdentity& from, schema::AccessChange& to) {
    static_assert(fields_of<SetIdentity> == 1);
    put_into(from.identity, *to.mutable_set_identity());
}
void put(const RemoveIdentity& from, schema::AccessChange& to) {
    static_assert(fields_of<RemoveIdentity> == 1);
    to.set_remove_identity(from.name);
}
void put(const AddToken& from, schema::AccessChange& to) {
    put_into(from, *to.mutable_add_token());
}
void put(const RemoveToken& from, schema::AccessChange& to) {
    static_assert(fields_of<RemoveToken> == 1);
    to.set_remove_token(from.id);
}

std::string take_access_name(std::string* from, Check& check) {
    check.that(!from->empty());
    return check.text(from, access_name_bytes_max);
}

std::vector<std::string> take_listed(google::protobuf::RepeatedPtrField<std::string>& from,
                                     std::size_t bytes_max, Check& check) {
    check.that(static_cast<std::size_t>(from.size()) <= listed_per_identity_max);
    std::vector<std::string> names;
    for (auto& name : from) names.push_back(check.text(&name, bytes_max));
    return names;
}

Rule take(schema::Rule& from, Check& check) {
    static_assert(fields_of<Rule> == 3);
    const auto realm = check.alternative<Realm::members>(static_cast<int>(from.realm()));
    check.that((from.verbs() & verbs_of(realm)) == from.verbs());
    return {realm, check.text(from.mutable_name(), name_bytes_max),
            static_cast<Verbs>(from.verbs())};
}

Policy take(schema::Policy& from, Check& check) {
    static_assert(fields_of<Policy> == 4);
    Policy policy{.name = take_access_name(from.mutable_name(), check),
                  .is_operator = from.is_operator(),
                  .revision = from.revision()};
    check.that(static_cast<std::size_t>(from.rules_size()) <= rules_per_policy_max);
    for (auto& rule : *from.mutable_rules()) policy.rules.push_back(take(check.known(rule), check));
    return policy;
}

Identity take(schema::Identity& from, Check& check) {
    static_assert(fields_of<Identity> == 6);
    static_assert(fields_of<Allowance> == 5);
    return {.name = take_access_name(from.mutable_name(), check),
            .policies = take_listed(*from.mutable_policies(), access_name_bytes_max, check),
            .certificates = take_listed(*from.mutable_certificates(), label_bytes_max, check),
            .allowance = {from.sessions(), from.idempotency_keys(), from.waits(), from.streams(),
                          from.rate()},
            .id = from.id(),
            .revision = from.revision()};
}

// Decodes the fields that AccessToken and AddToken have in common.
template <class T, class M>
T take_token(M& from, Check& check) {
    check.that(from.digest().size() == token_digest_bytes);
    check.that(from.identity().empty() != from.invites().empty());
    return {.id = from.id(),
            .digest = std::move(*from.mutable_digest()),
            .identity = check.text(from.mutable_identity(), access_name_bytes_max),
            .invites = check.text(from.mutable_invites(), member_name_bytes_max),
            .note = check.text(from.mutable_note(), label_bytes_max)};
}

AddToken take(schema::AddToken& from, Check& check) {
    static_assert(fields_of<AddToken> == 6);
    auto change = take_token<AddToken>(from, check);
    change.ttl = check.duration(from.ttl_ms());
    check.that(change.ttl <= token_ttl_ms_max);
    return change;
}

AccessToken take(schema::AccessToken& from, Check& check) {
    static_assert(fields_of<AccessToken> == 9);
    auto token = take_token<AccessToken>(from, check);
    token.created_at = from.created_at();
    token.expires_at = check.duration(from.expires_at());
    token.used_at = from.used_at();
    token.incarnation = from.incarnation();
    return token;
}

EnableAccess take(schema::EnableAccess& from, Check& check) {
    static_assert(fields_of<EnableAccess> == 2);
    EnableAccess change{.is_closed = from.is_closed()};
    if (from.has_first_operator()) {
        change.first_operator = take(check.known(*from.mutable_first_operator()), check);
        check.that(change.first_operator->invites.empty());
    }
    return change;
}

}  // namespace

void put_access(const Caller& from, schema::Caller& to) {
    static_assert(fields_of<Caller> == 3);
    if (from.by == Caller::By::token) to.set_token(from.token);
    if (from.by == Caller::By::socket) to.set_socket(true);
    for (const auto& name : from.names) to.add_names(name);
}

Caller take_access(schema::Caller& from, Check& check) {
    static_assert(fields_of<Caller> == 3);
    static_assert(is_last_enumerator<Caller::By::socket>);
    check.that(from.names().empty() == (from.has_token() || from.has_socket()));
    if (from.has_token()) return {.by = Caller::By::token, .token = from.token()};
    if (from.has_socket()) {
        check.that(from.socket());
        return {.by = Caller::By::socket};
    }
    check.that(std::cmp_less_equal(from.names_size(), caller_names_max));
    Caller caller{.by = Caller::By::certificate};
    for (auto& name : *from.mutable_names())
        caller.names.push_back(check.text(&name, label_bytes_max));
    return caller;
}

void put_access(const AccessChange& from, schema::AccessChange& to) {
    std::visit([&to](const auto& change) { put(change, to); }, from);
}

AccessChange take_access(schema::AccessChange& from, Check& check) {
    static_assert(fields_of<SetPolicy> == 1);
    static_assert(fields_of<RemovePolicy> == 1);
    static_assert(fields_of<SetIdentity> == 1);
    static_assert(fields_of<RemoveIdentity> == 1);
    static_assert(fields_of<RemoveToken> == 1);
    switch (from.change_case()) {
        case schema::AccessChange::kEnable:
            return take(check.known(*from.mutable_enable()), check);
        case schema::AccessChange::kSetPolicy:
            return SetPolicy{take(check.known(*from.mutable_set_policy()), check)};
        case schema::AccessChange::kRemovePolicy:
            return RemovePolicy{take_access_name(from.mutable_remove_policy(), check)};
        case schema::AccessChange::kSetIdentity:
            return SetIdentity{take(check.known(*from.mutable_set_identity()), check)};
        case schema::AccessChange::kRemoveIdentity:
            return RemoveIdentity{take_access_name(from.mutable_remove_identity(), check)};
        case schema::AccessChange::kAddToken:
            return take(check.known(*from.mutable_add_token()), check);
        case schema::AccessChange::kRemoveToken:
            return RemoveToken{from.remove_token()};
        case schema::AccessChange::CHANGE_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

void put_access(const AccessSwitch& from, schema::AccessRow& to) {
    static_assert(fields_of<AccessSwitch> == 2);
    to.mutable_switched()->set_enabled(from.enabled);
    to.mutable_switched()->set_narrowed(from.narrowed);
}

void put_access(const Policy& from, schema::AccessRow& to) { put_into(from, *to.mutable_policy()); }

void put_access(const Identity& from, schema::AccessRow& to) {
    put_into(from, *to.mutable_identity());
}

void put_access(const AccessToken& from, schema::AccessRow& to) {
    static_assert(fields_of<AccessToken> == 9);
    auto& token = *to.mutable_token();
    token.set_id(from.id);
    token.set_digest(from.digest);
    token.set_identity(from.identity);
    token.set_invites(from.invites);
    token.set_note(from.note);
    token.set_created_at(from.created_at);
    token.set_expires_at(from.expires_at);
    token.set_used_at(from.used_at);
    token.set_incarnation(from.incarnation);
}

RowValue take_access(schema::AccessRow& from, Check& check) {
    static_assert(fields_of<AccessSwitch> == 2);
    const auto taken = [&check](auto* row) -> RowValue {
        auto value = take(check.known(*row), check);
        return std::make_shared<const decltype(value)>(std::move(value));
    };
    switch (from.row_case()) {
        case schema::AccessRow::kSwitched:
            return std::make_shared<const AccessSwitch>(
                AccessSwitch{check.known(from.switched()).enabled(), from.switched().narrowed()});
        case schema::AccessRow::kPolicy:
            return taken(from.mutable_policy());
        case schema::AccessRow::kIdentity:
            return taken(from.mutable_identity());
        case schema::AccessRow::kToken:
            return taken(from.mutable_token());
        case schema::AccessRow::ROW_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

}  // namespace gavel::proto
