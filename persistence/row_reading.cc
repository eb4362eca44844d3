#include "persistence/row_reading.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "persistence/failure.h"
#include "persistence/row_relay.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

class FilesReader final : public StateReader {
public:
    FilesReader(RowFiles files, std::shared_ptr<void> token)
        : files_(std::move(files)), token_(std::move(token)) {}

    const statemachine::Globals& globals() const override {
        return files_.back()->ending().globals;
    }

    Result<Piece, StorageError> read(const statemachine::RowKey& after,
                                     std::size_t bytes) override {
        try {
            return read_on(after, bytes);
        } catch (const DiskError& error) {
            return StorageError{explain("state", error)};
        } catch (const DamagedFile& damaged) {
            return StorageError{damaged.explained()};
        }
    }

private:
    Piece read_on(const statemachine::RowKey& after, std::size_t bytes) {
        // A piece that fails leaves the walk anywhere.
        auto rows = std::move(rows_);
        if (rows == nullptr || after != last_) {
            rows = std::make_unique<MergedRows>(files_, MergedRows::Gone::skipped,
                                                StoredRow::name_of(after));
        }
        Piece piece;
        for (std::size_t held = 0; !rows->has_ended() && held < bytes; rows->next()) {
            const StoredRow& row = rows->row();
            held += row.key().size() + row.value.size();
            piece.rows.push_back({{row.table(), std::string(row.key())}, std::string(row.value)});
        }
        piece.last = rows->has_ended();
        last_ = piece.rows.empty() ? after : piece.rows.back().key;
        rows_ = std::move(rows);
        return piece;
    }

    RowFiles files_;
    std::shared_ptr<void> token_;
    std::unique_ptr<MergedRows> rows_;  // It stands behind last_.
    statemachine::RowKey last_{};
};

void relay_rows(const RowFiles& files, RowCensus& census, bool has_views, RowRelay& relay) {
    for (MergedRows rows(files, MergedRows::Gone::skipped); !rows.has_ended(); rows.next()) {
        const StoredRow& row = rows.row();
        census.note_first(row);
        const bool is_key = has_views && row.table() == statemachine::Table::keys;
        const auto view = is_key ? proto::view_key_row(row.value) : std::nullopt;
        if (view && view->key == row.key()) {
            relay.add(*view, rows.block());
            continue;
        }
        auto value = proto::decode_row(row.table(), row.value);
        if (!value) throw DamagedFile{rows.file().name()};
        relay.add(statemachine::Row{{row.table(), std::string(row.key())}, std::move(*value)});
    }
}

}  // namespace

void load_rows(const RowFiles& files, RowCensus& census, const TakeRow& row, const TakeKey& key) {
    RowRelay::run([&](RowRelay& relay) { relay_rows(files, census, key != nullptr, relay); },
                  [&](RowRelay::Item& item) {
                      if (auto* whole = std::get_if<statemachine::Row>(&item))
                          return row(std::move(*whole));
                      key(std::get<statemachine::KeyView>(item));
                  });
}

std::unique_ptr<StateReader> reader_of(RowFiles files, std::shared_ptr<void> token) {
    return std::make_unique<FilesReader>(std::move(files), std::move(token));
}

}  // namespace gavel::persistence
