#pragma once

#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/commands.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Validates changes of access control, applies them and publishes the resulting AccessState.
// Machine owns it, and applies the consequences to sessions and lock waits.
class AccessRegistry {
public:
    explicit AccessRegistry(const Limits& limits) : limits_(limits) {}

    const Ptr<AccessState>& state() const { return state_; }

    Outcome change(Step& step, const ChangeAccess& command);
    // Removes the expired tokens and people, and returns whether there were any.
    bool expire(Step& step);
    void record_token_uses(Step& step, const NoteTokenUses& command);
    // Records that this data directory has joined with the invitation.
    void redeem_invitation(Step& step, TokenId invitation, std::uint64_t incarnation);
    // Removes the used invitations of members that are not in `members`, which could otherwise
    // rejoin with them.
    void remove_spent_invitations(Step& step, const std::vector<Member>& members);

    void load(Ptr<AccessSwitch> row) { loaded_.switched = std::move(row); }
    void load(const Ptr<Policy>& row) { loaded_.policies.set(row->name, row); }
    void load(const Ptr<Identity>& row) { loaded_.identities.set(row->name, row); }
    void load(const Ptr<AccessToken>& row) { loaded_.tokens.set(row->id, row); }
    void load(const Ptr<Issuer>& row) { loaded_.issuers.set(row->name, row); }
    // Returns false if no sequence of commands can have produced the loaded rows.
    [[nodiscard]] bool finish_load();
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    const Limits& limits_;
    Ptr<AccessState> state_ = disabled_access_state();
    AccessState loaded_;
};

// Returns the rows of a state that admits only an operator at the Unix socket.
std::vector<Row> closed_access_rows(Revision revision);

}  // namespace gavel::statemachine
