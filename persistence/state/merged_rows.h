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

std::uint64_t total_bytes(const RowFiles& files);

// Iterates over several files in name order, and yields the newest row for each name.
class MergedRows {
public:
    // Deletions matter only if older files remain.
    enum class Deletions : bool { skipped, shown };

    // Starts at the first row whose name is above `after`.
    MergedRows(RowFiles files, Deletions deletions, std::string_view after = {});
    MergedRows(const MergedRows&) = delete;
    MergedRows& operator=(const MergedRows&) = delete;
    ~MergedRows() = default;

    bool at_end() const { return order_.empty(); }
    const StoredRow& row() const { return order_.front()->row(); }
    const RowFile& file() const {
        return *files_[static_cast<std::size_t>(order_.front() - cursors_.data())];
    }
    void next();

    const RowFiles& files() const { return files_; }
    std::uint64_t start_offset(std::size_t file) const { return cursors_[file].start_offset(); }
    std::uint64_t bytes_passed() const { return bytes_passed_; }

private:
    void skip_name();
    void advance(std::size_t place);
    void skip_deletions();

    RowFiles files_;
    Deletions deletions_;
    std::vector<RowCursor> cursors_;  // There is one cursor for each file.
    std::vector<RowCursor*> order_;   // These are sorted by name, and then newest first.
    std::uint64_t bytes_passed_ = 0;
};

}  // namespace gavel::persistence
