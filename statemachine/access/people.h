#pragma once

#include <variant>

#include "statemachine/access/access_draft.h"

// These functions manage the identities of people, which exist from level 9 on. A sign-in creates
// one, the issuer's grants give it its policies, and it is removed some time after its last token.
// In everything else it is an ordinary identity.
namespace gavel::statemachine {

// Returns the rights that the person has after this sign-in, or the reason for a refusal. They are
// the stored object if the sign-in changes nothing, and have the ID 0 for a new person.
std::variant<Ptr<Rights>, Outcome> plan_person(const AccessState& state, const Limits& limits,
                                               const Issuer& issuer, const SignIn& change);
// Stores what plan_person() has returned. In a full table, it replaces the longest idle person.
void admit_person(AccessDraft& draft, const Step& step, const Limits& limits, Identity identity);

// Returns the people whom the change would affect. A subject is several people if its name changed.
std::vector<Ptr<Identity>> people_withdrawn_by(const AccessState& state,
                                               const WithdrawPerson& change);
// The identity stays without policies, so that its "iat" keeps older JWTs out.
Outcome withdraw_person(AccessDraft& draft, const Step& step, const WithdrawPerson& change);

// Takes from the issuer's people what `after` no longer grants them, and removes those who are left
// with nothing. `after` is null if the issuer is removed.
void withdraw_grants(AccessDraft& draft, const Step& step, const Issuer& before,
                     const Issuer* after);

// Sets the expiry time of the people who have lost their last token since `before`.
void mark_idle_people(AccessDraft& draft, const AccessState& before, const Step& step,
                      const Limits& limits);
void remove_expired_people(AccessDraft& draft, const Step& step);

// Returns whether the person agrees with its issuer's grants and with its tokens.
bool is_consistent_person(const AccessState& state, const Identity& identity);

}  // namespace gavel::statemachine
