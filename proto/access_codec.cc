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

template <class M>
void put_allowance(const Allowance& from, M& to) {
    static_assert(fields_of<Allowance> == 11);
    to.set_sessions(from.sessions);
    to.set_idempotency_keys(from.idempotency_keys);
    to.set_waits(from.waits);
    to.set_streams(from.streams);
    to.set_rate(from.rate);
    to.set_locks(from.locks);
    to.set_lock_bytes(from.lock_bytes);
    to.set_lock_delays(from.lock_delays);
    to.set_clients(from.clients);
    to.set_tokens(from.tokens);
    to.set_registrations(from.registrations);
}

void put_into(const Policy& from, schema::Policy& to) {
    static_assert(fields_of<Policy> == 5);
    static_assert(fields_of<Rule> == 4);
    to.set_name(from.name);
    for (const Rule& rule : from.rules) {
        auto& listed = *to.add_rules();
        listed.set_realm(static_cast<std::uint32_t>(rule.realm));
        listed.set_name(rule.name);
        listed.set_verbs(rule.verbs);
        listed.set_is_template(rule.is_template);
    }
    to.set_is_operator(from.is_operator);
    to.set_revision(from.revision);
    if (from.allowance != Allowance{}) put_allowance(from.allowance, *to.mutable_allowance());
}

void put_into(const Identity& from, schema::Identity& to) {
    static_assert(fields_of<Identity> == 6);
    to.set_name(from.name);
    for (const auto& name : from.policies) to.add_policies(name);
    for (const auto& name : from.certificates) to.add_certificates(name);
    put_allowance(from.allowance, to);
    to.set_id(from.id);
    to.set_revision(from.revision);
}

void put_into(const Issuer& from, schema::Issuer& to) {
    static_assert(fields_of<Issuer> == 7);
    static_assert(fields_of<ClaimRule> == 2);
    static_assert(fields_of<ClaimPattern> == 2);
    to.set_name(from.name);
    to.set_issuer(from.issuer);
    to.set_audience(from.audience);
    to.set_keys(from.keys);
    for (const ClaimRule& rule : from.rules) {
        auto& listed = *to.add_rules();
        for (const ClaimPattern& claim : rule.claims) {
            auto& required = *listed.add_claims();
            required.set_claim(claim.claim);
            required.set_pattern(claim.pattern);
        }
        listed.set_identity(rule.identity);
    }
    to.set_token_ttl_ms(from.token_ttl);
    to.set_revision(from.revision);
}

void put_into(const SignInOrigin& from, schema::SignInOrigin& to) {
    static_assert(fields_of<SignInOrigin> == 3);
    to.set_issuer(from.issuer);
    to.set_subject(from.subject);
    to.set_jwt_digest(from.jwt_digest);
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
void put(const SetIssuer& from, schema::AccessChange& to) {
    static_assert(fields_of<SetIssuer> == 1);
    put_into(from.issuer, *to.mutable_set_issuer());
}
void put(const RemoveIssuer& from, schema::AccessChange& to) {
    static_assert(fields_of<RemoveIssuer> == 1);
    to.set_remove_issuer(from.name);
}
void put(const SignIn& from, schema::AccessChange& to) {
    static_assert(fields_of<SignIn> == 6);
    auto& change = *to.mutable_sign_in();
    change.set_id(from.id);
    change.set_digest(from.digest);
    change.set_identity(from.identity);
    put_into(from.origin, *change.mutable_origin());
    change.set_issuer_revision(from.issuer_revision);
    change.set_may_be_operator(from.may_be_operator);
}
void put(const RotateToken& from, schema::AccessChange& to) {
    static_assert(fields_of<RotateToken> == 3);
    auto& change = *to.mutable_rotate_token();
    change.set_id(from.id);
    change.set_digest(from.digest);
    change.set_grace_ms(from.grace);
}

std::string take_digest(std::string* from, Check& check) {
    check.that(from->size() == token_digest_bytes);
    return std::move(*from);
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
    static_assert(fields_of<Rule> == 4);
    const auto realm = check.alternative<Realm::members>(static_cast<int>(from.realm()));
    check.that((from.verbs() & verbs_of(realm)) == from.verbs());
    return {realm, check.text(from.mutable_name(), key_name_bytes_max),
            static_cast<Verbs>(from.verbs()), from.is_template()};
}

template <class M>
Allowance take_allowance(const M& from) {
    static_assert(fields_of<Allowance> == 11);
    return {.sessions = from.sessions(),
            .idempotency_keys = from.idempotency_keys(),
            .waits = from.waits(),
            .streams = from.streams(),
            .rate = from.rate(),
            .locks = from.locks(),
            .lock_bytes = from.lock_bytes(),
            .lock_delays = from.lock_delays(),
            .clients = from.clients(),
            .tokens = from.tokens(),
            .registrations = from.registrations()};
}

Policy take(schema::Policy& from, Check& check) {
    static_assert(fields_of<Policy> == 5);
    Policy policy{.name = take_access_name(from.mutable_name(), check),
                  .is_operator = from.is_operator(),
                  .revision = from.revision()};
    check.that(static_cast<std::size_t>(from.rules_size()) <= rules_per_policy_max);
    for (auto& rule : *from.mutable_rules()) policy.rules.push_back(take(check.known(rule), check));
    if (from.has_allowance()) {
        policy.allowance = take_allowance(check.known(from.allowance()));
        check.that(policy.allowance != Allowance{});
    }
    return policy;
}

Identity take(schema::Identity& from, Check& check) {
    static_assert(fields_of<Identity> == 6);
    return {.name = take_access_name(from.mutable_name(), check),
            .policies = take_listed(*from.mutable_policies(), access_name_bytes_max, check),
            .certificates = take_listed(*from.mutable_certificates(), label_bytes_max, check),
            .allowance = take_allowance(from),
            .id = from.id(),
            .revision = from.revision()};
}

ClaimRule take(schema::Issuer::ClaimRule& from, Check& check) {
    static_assert(fields_of<ClaimRule> == 2);
    static_assert(fields_of<ClaimPattern> == 2);
    ClaimRule rule{.identity = check.text(from.mutable_identity(), issuer_text_bytes_max)};
    check.that(std::cmp_less_equal(from.claims_size(), claims_per_rule_max));
    for (auto& claim : *from.mutable_claims()) {
        rule.claims.push_back(
            {check.text(check.known(claim).mutable_claim(), issuer_text_bytes_max),
             check.text(claim.mutable_pattern(), issuer_text_bytes_max)});
    }
    return rule;
}

Issuer take(schema::Issuer& from, Check& check) {
    static_assert(fields_of<Issuer> == 7);
    Issuer issuer{.name = take_access_name(from.mutable_name(), check),
                  .issuer = check.text(from.mutable_issuer(), issuer_text_bytes_max),
                  .audience = check.text(from.mutable_audience(), issuer_text_bytes_max),
                  .keys = check.text(from.mutable_keys(), issuer_keys_bytes_max),
                  .token_ttl = check.duration(from.token_ttl_ms()),
                  .revision = from.revision()};
    check.that(issuer.token_ttl <= sign_in_ttl_ms_max);
    check.that(std::cmp_less_equal(from.rules_size(), rules_per_issuer_max));
    for (auto& rule : *from.mutable_rules()) issuer.rules.push_back(take(check.known(rule), check));
    return issuer;
}

SignInOrigin take(schema::SignInOrigin& from, Check& check) {
    static_assert(fields_of<SignInOrigin> == 3);
    return {.issuer = take_access_name(from.mutable_issuer(), check),
            .subject = check.text(from.mutable_subject(), subject_bytes_max),
            .jwt_digest = take_digest(from.mutable_jwt_digest(), check)};
}

SignIn take(schema::SignIn& from, Check& check) {
    static_assert(fields_of<SignIn> == 6);
    return {.id = from.id(),
            .digest = take_digest(from.mutable_digest(), check),
            .identity = take_access_name(from.mutable_identity(), check),
            .origin = take(check.known(*from.mutable_origin()), check),
            .issuer_revision = from.issuer_revision(),
            .may_be_operator = from.may_be_operator()};
}

RotateToken take(schema::RotateToken& from, Check& check) {
    static_assert(fields_of<RotateToken> == 3);
    check.that(from.grace_ms() <= rotation_grace_ms_max);
    return {.id = from.id(),
            .digest = take_digest(from.mutable_digest(), check),
            .grace = check.duration(from.grace_ms())};
}

// Decodes the fields that AccessToken and AddToken have in common.
template <class T, class M>
T take_token(M& from, Check& check) {
    check.that(from.identity().empty() != from.invites().empty());
    return {.id = from.id(),
            .digest = take_digest(from.mutable_digest(), check),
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
    static_assert(fields_of<AccessToken> == 11);
    auto token = take_token<AccessToken>(from, check);
    token.created_at = from.created_at();
    token.expires_at = check.duration(from.expires_at());
    token.used_at = from.used_at();
    token.incarnation = from.incarnation();
    if (from.has_origin()) token.origin = take(check.known(*from.mutable_origin()), check);
    token.replaces = from.replaces();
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
    static_assert(fields_of<SetIssuer> == 1);
    static_assert(fields_of<RemoveIssuer> == 1);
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
        case schema::AccessChange::kSetIssuer:
            return SetIssuer{take(check.known(*from.mutable_set_issuer()), check)};
        case schema::AccessChange::kRemoveIssuer:
            return RemoveIssuer{take_access_name(from.mutable_remove_issuer(), check)};
        case schema::AccessChange::kSignIn:
            return take(check.known(*from.mutable_sign_in()), check);
        case schema::AccessChange::kRotateToken:
            return take(check.known(*from.mutable_rotate_token()), check);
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
    static_assert(fields_of<AccessToken> == 11);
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
    if (from.origin) put_into(*from.origin, *token.mutable_origin());
    token.set_replaces(from.replaces);
}

void put_access(const Issuer& from, schema::AccessRow& to) { put_into(from, *to.mutable_issuer()); }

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
        case schema::AccessRow::kIssuer:
            return taken(from.mutable_issuer());
        case schema::AccessRow::ROW_NOT_SET:
            break;
    }
    check.that(false);
    return {};
}

}  // namespace gavel::proto
