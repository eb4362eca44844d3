#pragma once

#include <boost/mp11/list.hpp>
#include <cstdint>
#include <variant>

#include "proto/encodings.h"
#include "proto/field_table.h"
#include "statemachine/access/changes.h"
#include "statemachine/access/records.h"
#include "statemachine/access/rights.h"
#include "statemachine/limits.h"

// The field tables of access control, which came with level 3: its rows, its changes, and the
// credentials in commands and keep-alives.
namespace gavel::proto::wire {

using AccessName = Text<access_name_bytes_max, 1>;
using AccessNameOrNone = Text<access_name_bytes_max>;
using TokenDigest = Text<token_digest_bytes, token_digest_bytes>;
using IssuerText = Text<issuer_text_bytes_max>;

// ---- Credentials --------------------------------------------------------------------------------

// A Caller has exactly one of three fields, which determines its member `by`.
struct Credentials : TableRow {
    static_assert(is_last_enumerator<Caller::By::socket>);
    using Members = boost::mp11::mp_list<NamedMember<&Caller::by>, NamedMember<&Caller::token>,
                                         NamedMember<&Caller::names>>;

    using ByToken = Tagged<1, Fixed64>;
    using ByCertificate =
        Field<2, Path<&Caller::names>, List<caller_names_max, Label>, first_level>;
    using BySocket = Tagged<3, Number>;

    static void write(auto& sink, const Caller& caller) {
        if (caller.by == Caller::By::token) ByToken::write(sink, caller.token);
        ByCertificate::write(sink, caller);
        if (caller.by == Caller::By::socket) BySocket::write(sink, true);
    }

    static bool owns(std::uint64_t tag) {
        return tag == ByToken::tag || ByCertificate::owns(tag) || tag == BySocket::tag;
    }

    static void read(Reader& reader, std::uint64_t tag, Caller& caller, bool was_seen) {
        require(!was_seen || (ByCertificate::owns(tag) && caller.by == Caller::By::certificate));
        if (tag == ByToken::tag) {
            caller.by = Caller::By::token;
            Fixed64::read(reader, caller.token);
        } else if (tag == BySocket::tag) {
            caller.by = Caller::By::socket;
            bool is_socket = false;
            Number::read(reader, is_socket);
            require(is_socket);
        } else {
            caller.by = Caller::By::certificate;
            ByCertificate::read(reader, tag, caller, was_seen);
        }
    }
};

template <>
inline constexpr auto fields<Caller> = Fields{Credentials()};

struct CallerIfAny : NestedIfSet {
    static bool is_omitted(const Caller& caller) { return caller.by == Caller::By::nothing; }
};

// ---- Rows ---------------------------------------------------------------------------------------

inline bool has_verbs_of_its_realm(const Rule& rule) {
    return (rule.verbs & verbs_of(rule.realm)) == rule.verbs;
}

template <>
inline constexpr auto fields<Rule> = Fields{
    field<1, &Rule::realm, Enum<Realm::members>>,
    field<2, &Rule::name, KeyName>,
    field<3, &Rule::verbs>,
    field<4, &Rule::is_template>,
    field<5, &Rule::read_granted, Number, one_holder_level>,
    check<has_verbs_of_its_realm>,
};

template <>
inline constexpr auto fields<Allowance> = Fields{
    field<1, &Allowance::sessions>,
    field<2, &Allowance::idempotency_keys>,
    field<3, &Allowance::waits>,
    field<4, &Allowance::streams>,
    field<5, &Allowance::rate>,
    field<6, &Allowance::locks>,
    field<7, &Allowance::lock_bytes>,
    field<8, &Allowance::lock_delays>,
    field<9, &Allowance::clients>,
    field<10, &Allowance::tokens>,
    field<11, &Allowance::registrations>,
};

template <>
inline constexpr auto fields<Policy> = Fields{
    field<1, &Policy::name, AccessName>,
    field<2, &Policy::rules, List<rules_per_policy_max>>,
    field<3, &Policy::is_operator>,
    field<4, &Policy::revision>,
    field<5, &Policy::allowance, NestedIfSet>,
};

template <>
inline constexpr auto fields<Person> = Fields{
    field<1, &Person::issuer, AccessName>,
    field<2, &Person::subject, Text<subject_bytes_max>>,
    field<3, &Person::grants, Packed<grants_per_issuer_max>>,
    field<4, &Person::issued_at>,
    field<5, &Person::expires_at, Duration>,
};

inline bool dates_all_policies_or_none(const Identity& identity) {
    return identity.assigned.empty() || identity.assigned.size() == identity.policies.size();
}

template <>
inline constexpr auto fields<Identity> = Fields{
    field<1, &Identity::name, AccessName>,
    field<2, &Identity::policies, List<listed_per_identity_max, AccessNameOrNone>>,
    field<3, &Identity::certificates, List<listed_per_identity_max, Label>>,
    inner_field<4, &Identity::allowance, &Allowance::sessions>,
    inner_field<5, &Identity::allowance, &Allowance::idempotency_keys>,
    inner_field<6, &Identity::allowance, &Allowance::waits>,
    inner_field<7, &Identity::allowance, &Allowance::streams>,
    inner_field<8, &Identity::allowance, &Allowance::rate>,
    field<9, &Identity::id>,
    field<10, &Identity::revision>,
    inner_field<11, &Identity::allowance, &Allowance::locks>,
    inner_field<12, &Identity::allowance, &Allowance::lock_bytes>,
    inner_field<13, &Identity::allowance, &Allowance::lock_delays>,
    inner_field<14, &Identity::allowance, &Allowance::clients>,
    inner_field<15, &Identity::allowance, &Allowance::tokens>,
    inner_field<16, &Identity::allowance, &Allowance::registrations>,
    field<17, &Identity::assigned, Packed<listed_per_identity_max>, one_holder_level>,
    field<18, &Identity::person, Optional<Nested>, people_level>,
    check<dates_all_policies_or_none>,
};

template <>
inline constexpr auto fields<ClaimPattern> = Fields{
    field<1, &ClaimPattern::claim, IssuerText>,
    field<2, &ClaimPattern::pattern, IssuerText>,
};

template <>
inline constexpr auto fields<ClaimRule> = Fields{
    field<1, &ClaimRule::claims, List<claims_per_rule_max>>,
    field<2, &ClaimRule::identity, IssuerText>,
};

inline bool has_short_claims(const PolicyGrant& grant) {
    return grant.claim_bytes() <= grant_bytes_max;
}

template <>
inline constexpr auto fields<PolicyGrant> = Fields{
    field<1, &PolicyGrant::claims, List<claims_per_rule_max>>,
    field<2, &PolicyGrant::policy, AccessName>,
    check<has_short_claims>,
};

template <>
inline constexpr auto fields<Issuer> = Fields{
    field<1, &Issuer::name, AccessName>,
    field<2, &Issuer::issuer, IssuerText>,
    field<3, &Issuer::audience, IssuerText>,
    field<4, &Issuer::keys, Text<issuer_keys_bytes_max>>,
    field<5, &Issuer::rules, List<rules_per_issuer_max>>,
    field<6, &Issuer::token_ttl, UpTo<sign_in_ttl_ms_max>>,
    field<7, &Issuer::revision>,
    field<8, &Issuer::keys_url, IssuerText, one_holder_level>,
    field<9, &Issuer::keys_ca, Text<issuer_ca_bytes_max>, one_holder_level>,
    field<10, &Issuer::grants, List<grants_per_issuer_max>, people_level>,
    field<11, &Issuer::name_claim, IssuerText, people_level>,
};

template <>
inline constexpr auto fields<SignInOrigin> = Fields{
    field<1, &SignInOrigin::issuer, AccessName>,
    field<2, &SignInOrigin::subject, Text<subject_bytes_max>>,
    field<3, &SignInOrigin::jwt_digest, TokenDigest>,
};

template <class AnyToken>
bool has_identity_or_invites(const AnyToken& token) {
    return token.identity.empty() != token.invites.empty();
}

template <>
inline constexpr auto fields<AccessToken> = Fields{
    field<1, &AccessToken::id, Fixed64>,
    field<2, &AccessToken::digest, TokenDigest>,
    field<3, &AccessToken::identity, AccessNameOrNone>,
    field<4, &AccessToken::invites, Text<member_name_bytes_max>>,
    field<5, &AccessToken::note, Label>,
    field<6, &AccessToken::created_at>,
    field<7, &AccessToken::expires_at, Duration>,
    field<8, &AccessToken::used_at>,
    field<9, &AccessToken::incarnation, Fixed64>,
    field<10, &AccessToken::origin, Optional<Nested>>,
    field<11, &AccessToken::replaces, Fixed64>,
    check<&has_identity_or_invites<AccessToken>>,
};

template <>
inline constexpr auto fields<AccessSwitch> = Fields{
    field<1, &AccessSwitch::enabled>,
    field<2, &AccessSwitch::narrowed>,
};

// These kinds of rows share Table::access.
using AccessRow =
    std::variant<Ptr<AccessSwitch>, Ptr<Policy>, Ptr<Identity>, Ptr<AccessToken>, Ptr<Issuer>>;

template <>
inline constexpr auto alternatives<AccessRow> = Alternatives{
    alternative<1, Ptr<AccessSwitch>, Shared>,
    alternative<2, Ptr<Policy>, Shared>,
    alternative<3, Ptr<Identity>, Shared>,
    alternative<4, Ptr<AccessToken>, Shared>,
    alternative<5, Ptr<Issuer>, Shared>,
};

// ---- Changes ------------------------------------------------------------------------------------

template <>
inline constexpr auto fields<AddToken> = Fields{
    field<1, &AddToken::id, Fixed64>,
    field<2, &AddToken::digest, TokenDigest>,
    field<3, &AddToken::identity, AccessNameOrNone>,
    field<4, &AddToken::invites, Text<member_name_bytes_max>>,
    field<5, &AddToken::note, Label>,
    field<6, &AddToken::ttl, UpTo<token_ttl_ms_max>>,
    check<&has_identity_or_invites<AddToken>>,
};

inline bool invites_no_member(const EnableAccess& change) {
    return !change.first_operator || change.first_operator->invites.empty();
}

template <>
inline constexpr auto fields<EnableAccess> = Fields{
    field<1, &EnableAccess::is_closed>,
    field<2, &EnableAccess::first_operator, Optional<Nested>>,
    check<invites_no_member>,
};

template <>
inline constexpr auto fields<SignIn> = Fields{
    field<1, &SignIn::id, Fixed64>,
    field<2, &SignIn::digest, TokenDigest>,
    field<3, &SignIn::identity, AccessName>,
    field<4, &SignIn::origin, Nested>,
    field<5, &SignIn::issuer_revision>,
    field<6, &SignIn::may_be_operator>,
    field<7, &SignIn::is_renewal, Number, one_holder_level>,
    field<8, &SignIn::grants, Packed<grants_per_issuer_max>, people_level>,
    field<9, &SignIn::issued_at, Number, people_level>,
};

template <>
inline constexpr auto fields<WithdrawPerson> = Fields{
    field<1, &WithdrawPerson::origin, Nested>,
    field<2, &WithdrawPerson::issuer_revision>,
    field<3, &WithdrawPerson::issued_at>,
};

template <>
inline constexpr auto fields<RotateToken> = Fields{
    field<1, &RotateToken::id, Fixed64>,
    field<2, &RotateToken::digest, TokenDigest>,
    field<3, &RotateToken::grace, UpTo<rotation_grace_ms_max>>,
};

template <>
inline constexpr auto alternatives<AccessChange> = Alternatives{
    alternative<1, EnableAccess>,
    alternative<2, SetPolicy, Unwrapped<&SetPolicy::policy, Nested>>,
    alternative<3, RemovePolicy, Unwrapped<&RemovePolicy::name, AccessName>>,
    alternative<4, SetIdentity, Unwrapped<&SetIdentity::identity, Nested>>,
    alternative<5, RemoveIdentity, Unwrapped<&RemoveIdentity::name, AccessName>>,
    alternative<6, AddToken>,
    alternative<7, RemoveToken, Unwrapped<&RemoveToken::id, Fixed64>>,
    alternative<8, SetIssuer, Unwrapped<&SetIssuer::issuer, Nested>>,
    alternative<9, RemoveIssuer, Unwrapped<&RemoveIssuer::name, AccessName>>,
    alternative<10, SignIn>,
    alternative<11, RotateToken>,
    alternative<12, RemoveOwnToken, Unwrapped<&RemoveOwnToken::id, Fixed64>, people_level>,
    alternative<13, WithdrawPerson, Nested, people_level>,
};

}  // namespace gavel::proto::wire
