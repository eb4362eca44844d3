#pragma once

#include <string_view>
#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/access/changes.h"
#include "statemachine/limits.h"
#include "statemachine/outcomes.h"
#include "statemachine/rows/rows.h"
#include "statemachine/step.h"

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
    // The token's identity must exist.
    void put(AccessToken token);
    void put(Issuer issuer);
    void erase_policy(std::string_view name);
    // This also erases the identity's tokens.
    void erase_identity(std::string_view name);
    void erase_token(TokenId id);
    void erase_issuer(std::string_view name);

    // Rebuilds the rights and the other indexes. Returns false if the rows are inconsistent.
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
    void record_edit(RowKey key, const Ptr<T>& before, const Ptr<T>& after);
    // Sets an entry of a table, or erases it if `value` is null. Returns its previous value.
    template <class Key, class T>
    Ptr<T> replace(RowKey row, SharedMap<Key, Ptr<T>>& table, const Key& key, const Ptr<T>& value);
    void index(const AccessToken& token);
    void unindex(const AccessToken& token);
    void index(const Ptr<Identity>& identity);
    void unindex(const Identity& identity);
    void rebuild_rights(const Ptr<Identity>& identity);

    AccessState state_;
    std::vector<Edit> edits_;
};

}  // namespace gavel::statemachine
