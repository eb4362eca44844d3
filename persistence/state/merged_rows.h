#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/state/row_file.h"

namespace gavel::persistence {

// The files of consecutive commits, oldest first.
using RowFiles = std::vector<std::shared_ptr<const RowFile>>;

// Iterates over several files in name order, and yields the newest row for each name.
class MergedRows {
public:
    // Deletions matter only if older files remain.
    enum class Gone : bool { skipped, shown };

    // Starts at the first row whose name is above `after`.
    MergedRows(RowFiles files, Gone gone, std::string_view after = {});
    MergedRows(const MergedRows&) = delete;
    MergedRows& operator=(const MergedRows&) = delete;
    ~MergedRows() = default;

    bool has_ended() const { return order_.empty(); }
    const StoredRow& row() const { return order_.front()->row(); }
    const RowFile& file() const {
        return *files_[static_cast<std::size_t>(order_.front() - cursors_.data())];
    }
    void next();

    const RowFiles& files() const { return files_; }
    std::uint64_t rest_at(std::size_t file) const { return cursors_[file].rest_at(); }
    std::uint64_t bytes_passed() const { return bytes_passed_; }

private:
    void pass_a_name();
    void advance(std::size_t place);
    void skip_what_is_gone();

    RowFiles files_;
    Gone gone_;
    std::vector<RowCursor> cursors_;  // There is one cursor for each file.
    std::vector<RowCursor*> order_;  // These are sorted by name, and then newest first.
    std::uint64_t bytes_passed_ = 0;
};

}  // namespace gavel::persistence
