#pragma once

#include <string_view>
#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/rows/rows.h"

namespace gavel::statemachine {

// A modifiable copy of an AccessState, which AccessRegistry uses during one command. It keeps the
// derived indexes consistent with the rows and records which rows have changed. It validates
// nothing, and the state machine sees no change before publish().
class AccessDraft {
public:
    explicit AccessDraft(AccessState state) : state_(std::move(state)) {}

    const AccessState* operator->() const { return &state_; }
    const AccessState& operator*() const { return state_; }

    void put(AccessSwitch switched);
    void put(Policy policy);
    // The identity's policies must exist.
    void put(Identity identity);
    void put(AccessToken token);
    void erase_policy(std::string_view name);
    void erase_identity(std::string_view name);
    void erase_token(TokenId id);

    // Rebuilds the rights and the certificate index. Returns false if the rows are inconsistent.
    [[nodiscard]] bool rebuild_indexes();
    // Writes the changed rows and returns the new state. The draft must not be used afterwards.
    Ptr<AccessState> publish(Rows& rows);

private:
    struct Edit {
        RowKey key{};
        RowValue before{};
        RowValue after{};
    };
    template <class T>
    void replace(RowKey key, Ptr<T>& entry, Ptr<T> value);
    void rebuild_rights(const Ptr<Identity>& identity);

    AccessState state_;
    std::vector<Edit> edits_;
};

}  // namespace gavel::statemachine
