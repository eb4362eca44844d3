#include "persistence/state/row_file_reader.h"

#include <string>
#include <utility>

#include "persistence/failure.h"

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
        // A failed read leaves the iterator at an unknown position, so it is kept only on success.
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
    std::unique_ptr<MergedRows> rows_;  // This is positioned after last_.
    statemachine::RowKey last_{};
};

}  // namespace

std::unique_ptr<StateReader> reader_of(RowFiles files, std::shared_ptr<void> token) {
    return std::make_unique<FilesReader>(std::move(files), std::move(token));
}

}  // namespace gavel::persistence
