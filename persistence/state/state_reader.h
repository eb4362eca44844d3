#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "base/result.h"
#include "persistence/storage_error.h"
#include "proto/peer_message.h"
#include "statemachine/rows/ready_rows.h"
#include "statemachine/state.h"

namespace gavel::persistence {

using TakeRow = std::function<void(statemachine::Row)>;
using TakeReady = std::function<void(statemachine::ReadyRows)>;

// The state as of one slot, to be handed on in pieces. The disk keeps what it sees for as long as
// the object lives. Made and used by any thread, by one at a time; ends before its store.
class StateReader {
public:
    struct Piece {
        std::vector<proto::EncodedRow> rows{};
        bool last{};  // No row follows.
    };
    StateReader() = default;
    StateReader(const StateReader&) = delete;
    StateReader& operator=(const StateReader&) = delete;
    virtual ~StateReader() = default;

    virtual const statemachine::Globals& globals() const = 0;
    // The rows after that key (all zero: the first ones) in order, up to the one with which they
    // hold `bytes`. All is verified; an error names what is corrupt.
    virtual Result<Piece, StorageError> read(const statemachine::RowKey& after,
                                             std::size_t bytes) = 0;
};

}  // namespace gavel::persistence
