#pragma once

#include <array>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/hash.h"

namespace gavel::statemachine {

// Finds a handle by the name that `NameOf` reads from it. A search in a tree of a million names
// waits for memory some twenty times, and this one about four times.
//
// Nobody can walk it, so its order decides nothing. That order differs from run to run, for
// clients choose the names and could else choose them to collide.
template <class Handle, class NameOf>
class NameIndex {
public:
    NameIndex() {
        for (Shard& shard : shards_) shard = Shard(0, Hash{seed_});
    }
    NameIndex(const NameIndex&) = delete;
    NameIndex& operator=(const NameIndex&) = delete;
    ~NameIndex() = default;

    // Null: there is none. Valid until the next change.
    const Handle* find(std::string_view name) const {
        const Sought sought = seek(name);
        const Shard& shard = shards_[sought.shard()];
        const auto at = shard.find(sought);
        return at == shard.end() ? nullptr : &*at;
    }

    // Mostly what find() gives, but it reads no name and so waits less. Only for fetching ahead.
    const Handle* guess(std::string_view name) const {
        const Sought sought = seek(name);
        const Shard& shard = shards_[sought.shard()];
        const auto at = shard.find(Guessed{sought});
        return at == shard.end() ? nullptr : &*at;
    }

    // Its name must be new, and stay the same until it is erased.
    void insert(Handle handle) {
        Shard& shard = shards_[seek(NameOf{}(handle)).shard()];
        shard.insert(std::move(handle));
        ++size_;
    }

    // The name may be the handle's own.
    void erase(std::string_view name) {
        const Sought sought = seek(name);
        size_ -= shards_[sought.shard()].erase(sought);
    }

    std::size_t size() const { return size_; }

private:
    // A table that grows reads all its names anew, while clients wait. So there are many small
    // ones.
    static constexpr std::size_t shard_count = 256;

    struct Sought {
        std::string_view name{};
        std::uint64_t hash{};
        // The table itself goes by the highest and the lowest bits.
        std::size_t shard() const { return (hash >> 16U) % shard_count; }
    };
    struct Guessed : Sought {};
    struct Hash {
        using is_transparent = void;
        using is_avalanching = void;
        std::uint64_t seed{};
        std::size_t operator()(const Sought& sought) const { return sought.hash; }
        std::size_t operator()(const Handle& one) const { return hash64(NameOf{}(one), seed); }
    };
    struct HaveOneName {
        using is_transparent = void;
        static std::string_view of(const Sought& sought) { return sought.name; }
        static std::string_view of(const Handle& handle) { return NameOf{}(handle); }
        bool operator()(const Guessed&, const Handle&) const { return true; }
        bool operator()(const auto& one, const auto& other) const { return of(one) == of(other); }
    };
    using Shard = boost::unordered_flat_set<Handle, Hash, HaveOneName>;

    Sought seek(std::string_view name) const { return {name, hash64(name, seed_)}; }

    const std::uint64_t seed_ = reinterpret_cast<std::uintptr_t>(this);  // NOLINT
    std::array<Shard, shard_count> shards_{};
    std::size_t size_ = 0;
};

}  // namespace gavel::statemachine
