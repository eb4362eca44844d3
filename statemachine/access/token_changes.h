#pragma once

#include <string_view>

#include "statemachine/access/access_draft.h"
#include "statemachine/access/changes.h"
#include "statemachine/limits.h"
#include "statemachine/outcomes.h"
#include "statemachine/step.h"

// These functions create and revoke access tokens for AccessRegistry. If one returns anything but
// AccessChanged, the draft must be discarded.
namespace gavel::statemachine {

Outcome add_token(AccessDraft& draft, const Step& step, const Limits& limits,
                  const AddToken& change);

// Returns the outcome of the sign-in without changing anything. A member also calls this before it
// proposes a sign-in, so that repeats and refusals need no write.
Outcome plan_sign_in(const AccessState& state, TimeMs age_clock, const Limits& limits,
                     const SignIn& change);
Outcome sign_in(AccessDraft& draft, const Step& step, const Limits& limits, const SignIn& change);

// Returns the caller's token, or null if it has none that can be rotated.
Ptr<AccessToken> rotatable_token(const AccessState& state, const Caller& caller);
Outcome rotate_token(AccessDraft& draft, const Step& step, const RotateToken& change);

void revoke_tokens_of_issuer(AccessDraft& draft, std::string_view issuer);
// Revokes the sign-in tokens of each identity that has become an operator since `before`, because
// its name may have been taken from a claim.
void revoke_sign_ins_of_new_operators(AccessDraft& draft, const AccessState& before);

}  // namespace gavel::statemachine
