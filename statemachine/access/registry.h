#pragma once

#include <vector>

#include "statemachine/access/book.h"
#include "statemachine/commands.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// The state's table of access: which changes of the book are possible, and what they do to it.
// What they do to waits and sessions is the machine's business.
class Registry {
public:
    explicit Registry(const Limits& limits) : limits_(limits) {}

    const Ptr<AccessBook>& book() const { return book_; }

    Outcome change(Step& step, const ChangeAccess& command);
    // Whether a token has expired just now.
    bool expire(Step& step);
    void note_uses(Step& step, const NoteTokenUses& command);
    // That directory has joined by the invitation.
    void use_up(Step& step, TokenId invitation, std::uint64_t incarnation);
    // Those by which somebody has joined who is not among these, and could else come back.
    void forget_invitations(Step& step, const std::vector<Member>& members);

    void load(Ptr<AccessSwitch> row) { loaded_.switched = std::move(row); }
    void load(const Ptr<Policy>& row) { loaded_.policies[row->name] = row; }
    void load(const Ptr<Identity>& row) { loaded_.identities[row->name] = row; }
    void load(const Ptr<AccessToken>& row) { loaded_.tokens[row->id] = row; }
    // False: no commands can have left these rows.
    [[nodiscard]] bool finish_load();
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    const Limits& limits_;
    Ptr<AccessBook> book_ = book_without_access();
    AccessBook loaded_;
};

// The rows of a book that lets in nobody but an operator at the socket.
std::vector<Row> rows_of_closed_access(Revision revision);

}  // namespace gavel::statemachine
