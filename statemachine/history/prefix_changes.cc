#include "statemachine/history/prefix_changes.h"

#include <utility>

#include "statemachine/machine.h"

namespace gavel::statemachine {
namespace {

constexpr std::size_t compared_keys_per_piece = 256;
constexpr std::size_t deletions_per_piece = 1'024;
// Looking at a deleted key copies its last value.
constexpr std::size_t deleted_bytes_per_piece = 2U << 20U;

const KeyValue* unless_ephemeral(const KeyValue* value) {
    return value != nullptr && !is_temporary(*value) ? value : nullptr;
}

}  // namespace

PrefixDiff::PrefixDiff(Query query)
    : prefix_(std::move(query.prefix)),
      limit_(query.limit),
      from_{query.from, {.last = query.after, .more = true}},
      to_{query.to, {.last = query.after, .more = true}} {}

const KeyValue* PrefixDiff::Side::front() const {
    return next < piece.keys.size() ? piece.keys[next].get() : nullptr;
}

bool PrefixDiff::read_piece(const Machine& state) {
    refill(state, from_);
    refill(state, to_);
    if (forgotten_) return true;
    while (!has_more_) {
        if (from_.needs_piece() || to_.needs_piece()) return false;
        const KeyValue* from = from_.front();
        const KeyValue* to = to_.front();
        if (from == nullptr && to == nullptr) break;
        const int order = from == nullptr ? 1 : to == nullptr ? -1 : from->key.compare(to->key);
        add(unless_ephemeral(order <= 0 ? from : nullptr),
            unless_ephemeral(order >= 0 ? to : nullptr));
        if (order <= 0) ++from_.next;
        if (order >= 0) ++to_.next;
    }
    return true;
}

void PrefixDiff::refill(const Machine& state, Side& side) {
    if (forgotten_ || !side.needs_piece()) return;
    side.piece = state.keys_at(prefix_, side.piece.last, compared_keys_per_piece, side.revision);
    side.next = 0;
    forgotten_ = side.piece.forgotten;
}

void PrefixDiff::add(const KeyValue* from, const KeyValue* to) {
    const bool is_in_both = from != nullptr && to != nullptr;
    if (from == to ||
        (is_in_both && from->value == to->value && from->content_type == to->content_type))
        return;
    has_more_ = changes_.size() == limit_;
    if (has_more_) return;
    using Kind = ChangedKey::Kind;
    if (to == nullptr) return changes_.push_back({from->key, Kind::deleted});
    changes_.push_back({to->key, is_in_both ? Kind::changed : Kind::created});
}

bool DeletedKeyList::read_piece(const Machine& state, Revision visible_after) {
    const DeletedKeys& deleted = state.deleted_keys();
    auto at = query_.after.empty() ? deleted.lower_bound(query_.prefix)
                                   : deleted.upper_bound(query_.after);
    std::size_t count = 0, bytes = 0;
    for (; at != deleted.end() && at->first.starts_with(query_.prefix); ++at) {
        if (++count > deletions_per_piece || bytes >= deleted_bytes_per_piece) return false;
        const auto& [key, revision] = *at;
        query_.after = key;
        // A key that was created again stays in the index until its next change.
        if (revision <= visible_after || state.key(key) != nullptr) continue;
        const auto latest = state.key_changes(key, revision + 1, 2).changes;
        if (const auto* value = std::get_if<Ptr<KeyValue>>(&latest.back())) {
            bytes += (*value)->value.size();
            if (unless_ephemeral(value->get()) == nullptr) continue;
        }
        has_more_ = deletions_.size() == query_.limit;
        if (has_more_) break;
        deletions_.push_back(std::get<Ptr<KeyDeletion>>(latest.front()));
    }
    return true;
}

}  // namespace gavel::statemachine
