#include "statemachine/keys/expiry_index.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

std::size_t highest_ttl_bit(const PackedKey& key) {
    return static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(key.expiry().ttl))) -
           1;
}

}  // namespace

void ExpiryIndex::add(PackedKey& key) {
    if (!key.has_ttl()) return;
    entries_.insert({key.expiry().at, &key});
    ++counts_.at(highest_ttl_bit(key));
}

void ExpiryIndex::remove(PackedKey& key) {
    if (!key.has_ttl()) return;
    entries_.erase({key.expiry().at, &key});
    --counts_.at(highest_ttl_bit(key));
}

void ExpiryIndex::load(PackedKey& key) {
    if (!key.has_ttl()) return;
    loaded_.push_back({key.expiry().at, &key});
    ++counts_.at(highest_ttl_bit(key));
}

// Keys are usually loaded by name, so this sort yields the index's order without reading a key.
void ExpiryIndex::finish_load() {
    std::vector<Entry> loaded = std::exchange(loaded_, {});
    std::ranges::stable_sort(loaded, {}, &Entry::expires_at);
    for (const Entry& entry : loaded) entries_.insert(entries_.end(), entry);
}

PackedKey* ExpiryIndex::first_expired(TimeMs now) const {
    const bool has_expired = !entries_.empty() && entries_.begin()->expires_at <= now;
    return has_expired ? entries_.begin()->key : nullptr;
}

std::optional<TimeMs> ExpiryIndex::next_end() const {
    if (entries_.empty()) return std::nullopt;
    return entries_.begin()->expires_at;
}

std::optional<DurationMs> ExpiryIndex::shortest_ttl() const {
    if (entries_.empty()) return std::nullopt;
    const auto lowest = std::ranges::find_if(counts_, [](auto count) { return count != 0; });
    return DurationMs{1} << (lowest - counts_.begin());
}

void ExpiryIndex::check_invariants() const {
    decltype(counts_) counts{};
    for (const Entry& entry : entries_) {
        invariant(entry.key->has_ttl() && entry.key->expiry().at == entry.expires_at,
                  "a key is indexed by the end of its TTL");
        ++counts.at(highest_ttl_bit(*entry.key));
    }
    invariant(counts == counts_, "the TTLs are counted");
}

}  // namespace gavel::statemachine
