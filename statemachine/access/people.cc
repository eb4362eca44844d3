#include "statemachine/access/people.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gavel::statemachine {
namespace {

bool are_grants_of(const Issuer& issuer, const std::vector<std::uint64_t>& grants) {
    return std::ranges::all_of(grants, [&](std::uint64_t at) { return at < issuer.grants.size(); });
}

std::vector<std::string> granted_policies(const Issuer& issuer,
                                          const std::vector<std::uint64_t>& grants) {
    std::set<std::string> policies;
    for (const std::uint64_t at : grants) policies.insert(issuer.grants[at].policy);
    return {policies.begin(), policies.end()};
}

void store_person(AccessDraft& draft, const Step& step, Identity identity) {
    const auto stored = draft->rights_of_name(identity.name);
    if (stored == nullptr) identity.id = step.revision;
    if (stored == nullptr || stored->identity().policies != identity.policies) {
        identity.revision = step.revision;
        keep_grant_revisions(identity, stored != nullptr ? &stored->identity() : nullptr);
    }
    draft.put(std::move(identity));
}

}  // namespace

std::variant<Ptr<Rights>, Outcome> plan_person(const AccessState& state, const Limits& limits,
                                               const Issuer& issuer, const SignIn& change) {
    using Reason = AccessRefused::Reason;
    if (!are_grants_of(issuer, change.grants))
        return AccessRefused{Reason::issuer_changed, issuer.name};
    Identity identity{.name = change.identity,
                      .person = Person{.issuer = issuer.name, .subject = change.origin.subject}};
    if (auto stored = state.rights_of_name(change.identity)) {
        const auto& known = stored->identity().person;
        if (!known || known->issuer != issuer.name || known->subject != change.origin.subject)
            return AccessRefused{Reason::name_taken, change.identity};
        const bool is_newer = change.issued_at > known->issued_at;
        if (known->grants == change.grants && known->expires_at == 0 && !is_newer) return stored;
        identity = stored->identity();
    } else if (state.people >= limits.people && state.idle_people.empty()) {
        return LimitReached{LimitReached::What::identities};
    }

    Person& person = *identity.person;
    std::vector<std::string> names = granted_policies(issuer, change.grants);
    if (names.size() > listed_per_identity_max)
        return AccessRefused{Reason::too_many_policies, change.identity};
    // An older JWT must neither bring back a group nor get the rights of a newer one.
    if (names != identity.policies && change.issued_at < person.issued_at)
        return AccessRefused{Reason::outdated_jwt, change.identity};
    person.issued_at = std::max(person.issued_at, change.issued_at);
    person.grants = change.grants;
    person.expires_at = 0;
    std::vector<Ptr<Policy>> policies;
    policies.reserve(names.size());
    for (const std::string& name : names) policies.push_back(state.policies.at(name));
    identity.policies = std::move(names);
    return std::make_shared<const Rights>(std::make_shared<const Identity>(std::move(identity)),
                                          std::move(policies));
}

void admit_person(AccessDraft& draft, const Step& step, const Limits& limits, Identity identity) {
    if (!draft->identities.contains(identity.name) && draft->people >= limits.people)
        draft.erase_identity(draft->idle_people.begin()->second->name);
    store_person(draft, step, std::move(identity));
}

std::vector<Ptr<Identity>> people_withdrawn_by(const AccessState& state,
                                               const WithdrawPerson& change) {
    std::vector<Ptr<Identity>> people;
    for (const auto& [name, identity] : state.identities) {
        const auto& person = identity->person;
        if (!person || person->issuer != change.origin.issuer ||
            person->subject != change.origin.subject) {
            continue;
        }
        if (change.issued_at > person->issued_at ||
            (change.issued_at == person->issued_at && !person->grants.empty())) {
            people.push_back(identity);
        }
    }
    return people;
}

Outcome withdraw_person(AccessDraft& draft, const Step& step, const WithdrawPerson& change) {
    const auto issuer = draft->issuers.find(change.origin.issuer);
    if (issuer == draft->issuers.end() || issuer->second->revision != change.issuer_revision)
        return AccessRefused{AccessRefused::Reason::issuer_changed, change.origin.issuer};
    for (const auto& stored : people_withdrawn_by(*draft, change)) {
        for (const auto& token : draft->tokens_of(stored->id)) draft.erase_token(token->id);
        Identity identity = *stored;
        identity.policies.clear();
        identity.person->grants.clear();
        identity.person->issued_at = change.issued_at;
        store_person(draft, step, std::move(identity));
    }
    return AccessChanged{};
}

void withdraw_grants(AccessDraft& draft, const Step& step, const Issuer& before,
                     const Issuer* after) {
    // Under another URL or claim, the same name may stand for someone else.
    const bool keeps_people = after != nullptr && after->issuer == before.issuer &&
                              after->audience == before.audience &&
                              after->name_claim == before.name_claim;
    if (keeps_people && after->grants == before.grants) return;
    std::vector<std::optional<std::uint64_t>> new_positions(before.grants.size());
    for (std::size_t at = 0; keeps_people && at < before.grants.size(); ++at) {
        const auto found = std::ranges::find(after->grants, before.grants[at]);
        if (found != after->grants.end())
            new_positions[at] = static_cast<std::uint64_t>(found - after->grants.begin());
    }

    const auto identities = draft->identities;
    for (const auto& [name, stored] : identities) {
        if (!stored->person || stored->person->issuer != before.name) continue;
        if (keeps_people && stored->person->grants.empty()) continue;  // See withdraw_person().
        std::set<std::uint64_t> kept;
        for (const std::uint64_t at : stored->person->grants) {
            if (const auto& position = new_positions[at]) kept.insert(*position);
        }
        if (kept.empty()) {
            draft.erase_identity(name);
        } else if (!std::ranges::equal(kept, stored->person->grants)) {
            Identity identity = *stored;
            identity.person->grants.assign(kept.begin(), kept.end());
            identity.policies = granted_policies(*after, identity.person->grants);
            store_person(draft, step, std::move(identity));
        }
    }
}

void mark_idle_people(AccessDraft& draft, const AccessState& before, const Step& step,
                      const Limits& limits) {
    if (draft->people == 0) return;
    for (const TokenId id : before.tokens.keys_missing_in(draft->tokens)) {
        const auto owner = draft->rights_of_name(before.token(id)->identity);
        if (owner == nullptr || draft->has_credentials(owner->id())) continue;
        Identity identity = owner->identity();
        if (!identity.person || identity.person->expires_at != 0) continue;
        identity.person->expires_at = step.age_clock + limits.idle_person_ms;
        draft.put(std::move(identity));
    }
}

void remove_expired_people(AccessDraft& draft, const Step& step) {
    while (!draft->idle_people.empty()) {
        const auto [key, identity] = *draft->idle_people.begin();
        if (key.first > step.age_clock) break;
        draft.erase_identity(identity->name);
    }
}

bool is_consistent_person(const AccessState& state, const Identity& identity) {
    if (!identity.person) return true;
    const Person& person = *identity.person;
    const auto issuer = state.issuers.find(person.issuer);
    return issuer != state.issuers.end() && are_grants_of(*issuer->second, person.grants) &&
           granted_policies(*issuer->second, person.grants) == identity.policies &&
           state.has_credentials(identity.id) == (person.expires_at == 0);
}

}  // namespace gavel::statemachine
