#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/problem.h"
#include "statemachine/access/book.h"
#include "tls/token.h"

namespace gavel::api {

// What a connection proves by itself.
struct WireProofs {
    // As identities list them, the most telling first. Null: it has shown no certificate.
    std::shared_ptr<const std::vector<std::string>> certificate{};
    bool is_operator_at_socket{};
    bool operator==(const WireProofs&) const = default;
};

// All that a request shows of who sends it.
struct Shown {
    bool has_authorization{};
    std::optional<tls::TokenProof> token{};
    WireProofs wire{};
};
// A page of another site gets nothing from the browser's certificate.
Shown shown_by(const Request& request, const WireProofs& wire);
// Whether it shows just what `before` did, the request before it on its connection.
bool shows_the_same(const Request& request, const WireProofs& wire, const Request& before,
                    const Shown& shown_before);

struct Identified {
    statemachine::Caller caller{};
    statemachine::Ptr<statemachine::Rights> rights{};  // Null: the token is wrong.
};
Identified identify(const statemachine::AccessBook& book, const Shown& shown);

// Whether these are the rights of a caller that has proved nothing and may do nothing.
bool are_of_an_outsider(const statemachine::Rights* rights);

// Who sends one request, and what that needs.
struct Pass {
    // The core thread reads these six, so they rest while a query is under way.
    Shown shown{};
    // By this member's book, when the request was last looked at.
    Identified who{};
    std::weak_ptr<const statemachine::AccessBook> book{};  // An idle connection keeps none alive.
    statemachine::Needs needs{};
    // Of a watch: whether other rights than `fitted` leave its filter as it is.
    std::function<bool(const statemachine::Rights&)> still_fits{};
    statemachine::Ptr<statemachine::Rights> fitted{};

    std::chrono::steady_clock::time_point came_at{};
    std::chrono::steady_clock::time_point use_known_until{};  // Of its token, in the book.
    bool is_judged{};                                         // Access control was on.
    bool has_looked_again{};                               // Behind a confirmed read, or in vain.
    statemachine::Ptr<statemachine::AccessBook> passed{};  // The last one without an objection.
    bool is_admitted{};     // It was found to have the right that it needs.
    bool is_beyond_rate{};  // It may still let go of what it has.
    bool is_partial{};      // The rights do not cover the question.

    std::shared_ptr<void> place{};  // Among the identity's streams; goes with the answer.
    // Of a stream that has begun: ends it.
    std::function<void(const Problem&)> on_refused{};
    std::string subject{};  // As in AuditRecord.
    std::string refusal{};  // Not empty: it was refused for who sent it.

    bool is_identified_by(const statemachine::Ptr<statemachine::AccessBook>& other) const {
        return !book.owner_before(other) && !other.owner_before(book);
    }
    // For the command that switches access control on: until then the book knows no callers.
    void count_as_socket();
    // The state that executed its command may have known its certificate as another identity's.
    void count_as(statemachine::Ptr<statemachine::Rights> rights);
    // It has proved nothing and may do nothing, so it is not told of revision and leader.
    bool is_outsider() const;
};

// Why the book does not let the request through. From any thread.
std::optional<Problem> objection(const statemachine::Ptr<statemachine::AccessBook>& book,
                                 statemachine::Revision history_floor, const Pass& pass);
// A book that has no objection, whatever the history's floor is. Null: none is known.
statemachine::Ptr<statemachine::AccessBook> book_without_objection(const Pass& pass);
// The rights of a request that objection() lets through.
statemachine::Ptr<statemachine::Rights> rights_in(const statemachine::Machine& state,
                                                  const Pass& pass);

}  // namespace gavel::api
