#include "persistence/state/row_file_reader.h"

#include <string>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

class RowFileReader final : public StateReader {
public:
    RowFileReader(RowFiles files, std::shared_ptr<void> token)
        : files_(std::move(files)), token_(std::move(token)) {}

    const statemachine::Globals& globals() const override {
        return files_.back()->metadata().globals;
    }

    Result<Piece, StorageError> read(const statemachine::RowKey& after,
                                     std::size_t bytes) override {
        try {
            return read_piece(after, bytes);
        } catch (const DiskError& error) {
            return StorageError{explain("state", error)};
        } catch (const CorruptFile& corrupt) {
            return StorageError{corrupt.message()};
        }
    }

private:
    Piece read_piece(const statemachine::RowKey& after, std::size_t bytes) {
        // A failed read leaves the iterator at an unknown position, so it is kept only on success.
        auto rows = std::move(rows_);
        if (rows == nullptr || after != last_) {
            rows = std::make_unique<MergedRows>(files_, MergedRows::Deletions::skipped,
                                                StoredRow::name_of(after));
        }
        Piece piece;
        for (std::size_t held = 0; !rows->at_end() && held < bytes; rows->next()) {
            const StoredRow& row = rows->row();
            held += row.key().size() + row.value.size();
            piece.rows.push_back({{row.table(), std::string(row.key())}, std::string(row.value)});
        }
        piece.last = rows->at_end();
        last_ = piece.rows.empty() ? after : piece.rows.back().key;
        rows_ = std::move(rows);
        return piece;
    }

    RowFiles files_;
    std::shared_ptr<void> token_;
    std::unique_ptr<MergedRows> rows_;  // This is positioned after last_.
    statemachine::RowKey last_{};
};

}  // namespace

std::unique_ptr<StateReader> make_row_file_reader(RowFiles files, std::shared_ptr<void> token) {
    return std::make_unique<RowFileReader>(std::move(files), std::move(token));
}

}  // namespace gavel::persistence
