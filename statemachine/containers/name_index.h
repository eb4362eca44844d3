#pragma once

#include <array>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/prefetch.h"

namespace gavel::statemachine {

// A hash index that finds a handle by the name that `NameOf` reads from it. With a million names, a
// lookup has about four cache misses, compared with about twenty in a tree.
//
// The hash seed differs between runs, because clients choose the names and could otherwise make
// them collide. The index cannot be iterated, so its order never affects a result.
template <class Handle, class NameOf>
class NameIndex {
public:
    NameIndex() {
        for (Shard& shard : shards_) shard = Shard(0, Hash{seed_});
    }
    NameIndex(const NameIndex&) = delete;
    NameIndex& operator=(const NameIndex&) = delete;
    ~NameIndex() = default;

    // Returns null if the name is absent. The pointer is valid until the next change.
    const Handle* find(std::string_view name) const {
        const Lookup lookup = lookup_for(name);
        const Shard& shard = shards_[lookup.shard()];
        const auto at = shard.find(lookup);
        return at == shard.end() ? nullptr : &*at;
    }

    // Prefetches what the handles of these names point to, and returns its addresses. It compares
    // no names, so an address may be that of another name.
    auto prefetch(std::span<const std::string_view> names) const {
        std::vector<Guess> guesses(names.size());
        for (std::size_t at = 0; at < names.size(); ++at) {
            guesses[at].hash = lookup_for(names[at]).hash;
            gavel::prefetch(&shard_for(guesses[at].hash));
        }
        std::vector<decltype(std::to_address(std::declval<Handle>()))> objects;
        objects.reserve(names.size());
        for (const Guess guess : guesses) {
            const Shard& shard = shard_for(guess.hash);
            const auto at = shard.find(guess);
            if (at == shard.end()) continue;
            gavel::prefetch(objects.emplace_back(std::to_address(*at)), sizeof **at + 1);
        }
        return objects;
    }

    // The handle's name must be new, and must not change until it is erased.
    void insert(Handle handle) {
        Shard& shard = shards_[lookup_for(NameOf{}(handle)).shard()];
        shard.insert(std::move(handle));
        ++size_;
    }

    // `name` may point into the handle that is erased.
    void erase(std::string_view name) {
        const Lookup lookup = lookup_for(name);
        size_ -= shards_[lookup.shard()].erase(lookup);
    }

    std::size_t size() const { return size_; }

private:
    // A growing table rehashes all its names while clients wait, so the index uses many small
    // tables.
    static constexpr std::size_t shard_count = 256;

    struct Lookup {
        std::string_view name{};
        std::uint64_t hash{};
        std::size_t shard() const { return shard_of(hash); }
    };
    struct Guess {
        std::uint64_t hash{};
    };
    struct Hash {
        using is_transparent = void;
        using is_avalanching = void;
        std::uint64_t seed{};
        std::size_t operator()(const Lookup& lookup) const { return lookup.hash; }
        std::size_t operator()(Guess guess) const { return guess.hash; }
        std::size_t operator()(const Handle& one) const { return hash64(NameOf{}(one), seed); }
    };
    struct NamesEqual {
        using is_transparent = void;
        static std::string_view name_of(const Lookup& lookup) { return lookup.name; }
        static std::string_view name_of(const Handle& handle) { return NameOf{}(handle); }
        bool operator()(const auto& one, const auto& other) const {
            return name_of(one) == name_of(other);
        }
        bool operator()(const Guess& /*guess*/, const Handle& /*handle*/) const { return true; }
    };
    using Shard = boost::unordered_flat_set<Handle, Hash, NamesEqual>;

    // The shard's own table uses the highest and the lowest bits of the hash.
    static std::size_t shard_of(std::uint64_t hash) { return (hash >> 16U) % shard_count; }
    const Shard& shard_for(std::uint64_t hash) const { return shards_[shard_of(hash)]; }
    Lookup lookup_for(std::string_view name) const { return {name, hash64(name, seed_)}; }

    const std::uint64_t seed_ = reinterpret_cast<std::uintptr_t>(this);  // NOLINT
    std::array<Shard, shard_count> shards_{};
    std::size_t size_ = 0;
};

// An ordered map from names to values, with a hash index for lookups. Names often share long
// prefixes, which a tree search would compare at each level. An iterator is valid until its entry
// is erased.
template <class Value>
class NamedTable {
    using Tree = std::map<std::string, Value, std::less<>>;

public:
    using value_type = Tree::value_type;
    using iterator = Tree::iterator;
    using const_iterator = Tree::const_iterator;

    iterator find(std::string_view name) {
        const iterator* indexed = index_.find(name);
        return indexed != nullptr ? *indexed : tree_.end();
    }
    const_iterator find(std::string_view name) const {
        const iterator* indexed = index_.find(name);
        return indexed != nullptr ? const_iterator(*indexed) : tree_.end();
    }
    iterator find_or_add(const std::string& name) {
        if (const iterator* indexed = index_.find(name)) return *indexed;
        const iterator added = tree_.try_emplace(name).first;
        index_.insert(added);
        return added;
    }
    void erase(iterator at) {
        index_.erase(at->first);
        tree_.erase(at);
    }

    iterator begin() { return tree_.begin(); }
    iterator end() { return tree_.end(); }
    const_iterator begin() const { return tree_.begin(); }
    const_iterator end() const { return tree_.end(); }
    const_iterator lower_bound(std::string_view name) const { return tree_.lower_bound(name); }
    const_iterator upper_bound(std::string_view name) const { return tree_.upper_bound(name); }

private:
    struct NameOfEntry {
        std::string_view operator()(const iterator& at) const { return at->first; }
    };

    Tree tree_;
    NameIndex<iterator, NameOfEntry> index_;
};

}  // namespace gavel::statemachine
