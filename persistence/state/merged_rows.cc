#include "persistence/state/merged_rows.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace gavel::persistence {
namespace {

bool precedes(const RowCursor* one, const RowCursor* other) {
    const int order = one->row().name.compare(other->row().name);
    return order != 0 ? order < 0 : one > other;
}

}  // namespace

std::uint64_t total_bytes(const RowFiles& files) {
    std::uint64_t bytes = 0;
    for (const auto& file : files) bytes += file->bytes();
    return bytes;
}

MergedRows::MergedRows(RowFiles files, Deletions deletions, std::string_view after)
    : files_(std::move(files)), deletions_(deletions) {
    cursors_.reserve(files_.size());
    for (const auto& file : files_) {
        RowCursor& cursor = cursors_.emplace_back(*file, after);
        if (!cursor.at_end()) order_.push_back(&cursor);
    }
    std::ranges::sort(order_, precedes);
    skip_deletions();
}

void MergedRows::next() {
    skip_name();
    skip_deletions();
}

void MergedRows::skip_deletions() {
    while (deletions_ == Deletions::skipped && !at_end() && row().is_deleted) skip_name();
}

// The current row advances last, because the name being compared points into its block.
void MergedRows::skip_name() {
    while (order_.size() > 1 && order_[1]->row().name == row().name) advance(1);
    advance(0);
}

// There are few files, and consecutive rows usually come from the same one, so a heap would need
// more comparisons.
void MergedRows::advance(std::size_t place) {
    RowCursor* cursor = order_[place];
    bytes_passed_ += cursor->row().record.size();
    cursor->next();
    if (cursor->at_end()) {
        order_.erase(order_.begin() + static_cast<std::ptrdiff_t>(place));
        return;
    }
    for (; place + 1 < order_.size() && precedes(order_[place + 1], cursor); ++place)
        order_[place] = order_[place + 1];
    order_[place] = cursor;
}

}  // namespace gavel::persistence
