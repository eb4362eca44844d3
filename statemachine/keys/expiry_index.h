#pragma once

#include <absl/container/btree_set.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "statemachine/keys/packed_key.h"

namespace gavel::statemachine {

// Orders the keys that have a TTL by its end, and then by name. Owned by Keys.
class ExpiryIndex {
public:
    // These three ignore a key without a TTL. A key must not change while it is in the index.
    void add(PackedKey& key);
    void remove(PackedKey& key);
    // This is faster than add() for many keys, but takes effect only with finish_load().
    void load(PackedKey& key);
    void finish_load();

    // Returns null if no TTL has elapsed when the age clock shows `now`.
    PackedKey* first_expired(TimeMs now) const;
    std::optional<TimeMs> next_end() const;
    // The result is rounded down to a power of two.
    std::optional<DurationMs> shortest_ttl() const;
    std::size_t size() const { return entries_.size(); }
    void check_invariants() const;

private:
    struct Entry {
        TimeMs expires_at{};  // This copy saves most comparisons a cache miss.
        PackedKey* key{};

        bool operator<(const Entry& other) const {
            if (expires_at != other.expires_at) return expires_at < other.expires_at;
            return key->name() < other.key->name();
        }
    };

    absl::btree_set<Entry> entries_;
    std::vector<Entry> loaded_;
    std::array<std::uint32_t, 64> counts_{};  // This counts the keys by their TTLs' highest bit.
};

}  // namespace gavel::statemachine
