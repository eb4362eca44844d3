#include "daemon/node/checked_snapshot.h"

#include <utility>

#include "daemon/logging/log.h"
#include "proto/codec.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::daemon {

CheckedSnapshot::CheckedSnapshot(std::unique_ptr<core::SnapshotReader> snapshot)
    : snapshot_(std::move(snapshot)) {}

std::uint64_t CheckedSnapshot::applied() const { return snapshot_->applied(); }

std::optional<proto::SnapshotChunk> CheckedSnapshot::read(const statemachine::RowKey& after) {
    auto chunk = snapshot_->read(after);
    if (!chunk || verify(*chunk)) return chunk;
    log::write(log::snapshot_read_failed,
               {{"reason",
                 "the state on disk does not match its hash; remove this member and rejoin it with "
                 "an empty data directory"}});
    return std::nullopt;
}

bool CheckedSnapshot::verify(const proto::SnapshotChunk& chunk) {
    for (const auto& row : chunk.rows) {
        const auto value = proto::decode_row(row.key.table, row.value);
        // Keys that do not ascend could make the reader loop forever.
        if (!value || !(last_ < row.key)) return false;
        last_ = row.key;
        rows_hash_ += statemachine::row_hash(row.key, *value);
    }
    if (chunk.globals.empty()) return true;
    const auto globals = proto::decode_globals(chunk.globals);
    return globals && globals->rows_hash == rows_hash_;
}

}  // namespace gavel::daemon
