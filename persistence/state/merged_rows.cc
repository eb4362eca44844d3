#include "persistence/state/merged_rows.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace gavel::persistence {
namespace {

bool shows_first(const RowCursor* one, const RowCursor* other) {
    const int order = one->row().name.compare(other->row().name);
    return order != 0 ? order < 0 : one > other;
}

}  // namespace

MergedRows::MergedRows(RowFiles files, Gone gone, std::string_view after)
    : files_(std::move(files)), gone_(gone) {
    cursors_.reserve(files_.size());
    for (const auto& file : files_) {
        RowCursor& cursor = cursors_.emplace_back(*file, after);
        if (!cursor.has_ended()) order_.push_back(&cursor);
    }
    std::ranges::sort(order_, shows_first);
    skip_what_is_gone();
}

void MergedRows::next() {
    pass_a_name();
    skip_what_is_gone();
}

void MergedRows::skip_what_is_gone() {
    while (gone_ == Gone::skipped && !has_ended() && row().is_gone) pass_a_name();
}

// The current row advances last, because the name being compared points into its block.
void MergedRows::pass_a_name() {
    while (order_.size() > 1 && order_[1]->row().name == row().name) advance(1);
    advance(0);
}

// There are few files, and consecutive rows usually come from the same one, so a heap would need
// more comparisons.
void MergedRows::advance(std::size_t place) {
    RowCursor* cursor = order_[place];
    bytes_passed_ += cursor->row().record.size();
    cursor->next();
    if (cursor->has_ended()) {
        order_.erase(order_.begin() + static_cast<std::ptrdiff_t>(place));
        return;
    }
    for (; place + 1 < order_.size() && shows_first(order_[place + 1], cursor); ++place)
        order_[place] = order_[place + 1];
    order_[place] = cursor;
}

}  // namespace gavel::persistence
