#pragma once

#include <string_view>
#include <vector>

#include "statemachine/access/access_draft.h"

namespace gavel::statemachine {

// These functions create and revoke access tokens for AccessRegistry. If one returns anything but
// AccessChanged, the draft must be discarded.

Outcome add_token(AccessDraft& draft, const Step& step, const Limits& limits,
                  const AddToken& change);

// Returns the outcome of the sign-in without changing anything. A member also calls this before it
// proposes a sign-in, so that repeats and refusals need no write.
Outcome plan_sign_in(const AccessState& state, TimeMs age_clock, const Limits& limits,
                     FormatLevel level, const SignIn& change);
Outcome sign_in(AccessDraft& draft, const Step& step, const Limits& limits, const SignIn& change);

// Returns the caller's token, or null if it has none that can be rotated.
Ptr<AccessToken> rotatable_token(const AccessState& state, const Caller& caller);
Outcome rotate_token(AccessDraft& draft, const Step& step, const RotateToken& change);

// All tokens of a rotation chain have the same ID except for these bits, so the ID of one that is
// long gone still identifies its successors.
inline constexpr TokenId rotated_id_bits = 0xff'ffff;
// Returns the valid tokens of the rotation chain that the ID belongs or belonged to, oldest first.
std::vector<TokenId> rotation_chain(const AccessState& state, TokenId id);
// From level 9 on this revokes the whole chain, and the outcome names its newest other token.
Outcome revoke_token(AccessDraft& draft, const Step& step, const RemoveToken& change);
Outcome revoke_own_token(AccessDraft& draft, const Step& step, const RemoveOwnToken& change);

void revoke_tokens_of_issuer(AccessDraft& draft, std::string_view issuer);
// Revokes the sign-in tokens of each identity that has become an operator since `before`, because
// its name may have been taken from a claim.
void revoke_sign_ins_of_new_operators(AccessDraft& draft, const AccessState& before);

}  // namespace gavel::statemachine
