#pragma once

#include <string_view>
#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/rows/rows.h"

namespace gavel::statemachine {

// A book in the making: it keeps what follows from the rows in step with them, and remembers the
// rows that it has changed. It checks nothing, and the state sees none of it before publish().
class DraftBook {
public:
    explicit DraftBook(AccessBook book) : book_(std::move(book)) {}

    const AccessBook* operator->() const { return &book_; }
    const AccessBook& operator*() const { return book_; }

    void put(AccessSwitch switched);
    void put(Policy policy);
    // Its policies are there.
    void put(Identity identity);
    void put(AccessToken token);
    void erase_policy(std::string_view name);
    void erase_identity(std::string_view name);
    void erase_token(TokenId id);

    // Makes rights and certificates anew from the rows. False: the rows do not fit together.
    [[nodiscard]] bool derive();
    // Writes the changed rows. The draft is used up.
    Ptr<AccessBook> publish(Rows& rows);

private:
    struct Edit {
        RowKey key{};
        RowValue before{};
        RowValue after{};
    };
    template <class T>
    void replace(RowKey key, Ptr<T>& place, Ptr<T> value);
    void make_rights(const Ptr<Identity>& identity);

    AccessBook book_;
    std::vector<Edit> edits_;
};

}  // namespace gavel::statemachine
