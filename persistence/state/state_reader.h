#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "base/result.h"
#include "persistence/storage_error.h"
#include "proto/peer_message.h"
#include "statemachine/rows/prepared_rows.h"
#include "statemachine/state.h"

namespace gavel::persistence {

using RowSink = std::function<void(statemachine::Row)>;
using RowBatchSink = std::function<void(statemachine::PreparedRows)>;

// Reads the state at one slot in pieces. Its data stays on disk for as long as the reader exists.
// Any thread may create and use a reader, but only one at a time. It must not outlive its store.
class StateReader {
public:
    struct Piece {
        std::vector<proto::EncodedRow> rows{};
        bool last{};  // No further rows follow.
    };
    StateReader() = default;
    StateReader(const StateReader&) = delete;
    StateReader& operator=(const StateReader&) = delete;
    virtual ~StateReader() = default;

    virtual const statemachine::Globals& globals() const = 0;
    // Returns the rows above `after` in key order, until they total at least `bytes`. A default key
    // starts at the first row. All rows are verified, and an error names what is corrupt.
    virtual Result<Piece, StorageError> read(const statemachine::RowKey& after,
                                             std::size_t bytes) = 0;
};

}  // namespace gavel::persistence
