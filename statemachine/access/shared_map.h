#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/invariant.h"

namespace gavel::statemachine {

// An ordered map whose copies share their entries in immutable chunks. A copy costs one pointer for
// each chunk, and a change copies one chunk. Any number of threads may read a map while another
// thread changes a copy of it. A change invalidates the iterators of the changed map only.
template <class Key, class Value>
class SharedMap {
public:
    using value_type = std::pair<Key, Value>;
    using Probe = std::conditional_t<std::is_same_v<Key, std::string>, std::string_view, Key>;

private:
    using Chunk = std::vector<value_type>;
    using ChunkPtr = std::shared_ptr<const Chunk>;

public:
    class Iterator {
    public:
        using iterator_category = std::bidirectional_iterator_tag;
        using value_type = std::pair<Key, Value>;
        using difference_type = std::ptrdiff_t;
        using pointer = const value_type*;
        using reference = const value_type&;

        Iterator() = default;
        Iterator(const ChunkPtr* chunk, std::size_t at) : chunk_(chunk), at_(at) {}

        reference operator*() const { return (**chunk_)[at_]; }
        pointer operator->() const { return &**this; }
        Iterator& operator++() {
            if (++at_ == (*chunk_)->size()) *this = {chunk_ + 1, 0};
            return *this;
        }
        Iterator& operator--() {
            if (at_ == 0) at_ = (*--chunk_)->size();
            --at_;
            return *this;
        }
        Iterator operator++(int) { return std::exchange(*this, ++Iterator(*this)); }
        Iterator operator--(int) { return std::exchange(*this, --Iterator(*this)); }
        bool operator==(const Iterator&) const = default;

    private:
        friend SharedMap;
        const ChunkPtr* chunk_{};
        std::size_t at_{};
    };

    std::size_t size() const { return size_; }
    bool empty() const { return chunks_.empty(); }
    Iterator begin() const { return {chunks_.data(), 0}; }
    Iterator end() const { return {chunks_.data() + chunks_.size(), 0}; }
    bool operator==(const SharedMap& other) const {
        return std::equal(begin(), end(), other.begin(), other.end());
    }

    Iterator lower_bound(const Probe& key) const {
        return first_not([&](const value_type& entry) { return entry.first < key; });
    }
    Iterator upper_bound(const Probe& key) const {
        return first_not([&](const value_type& entry) { return !(key < entry.first); });
    }
    Iterator find(const Probe& key) const {
        const Iterator found = lower_bound(key);
        return found != end() && found->first == key ? found : end();
    }
    bool contains(const Probe& key) const { return find(key) != end(); }
    const Value& at(const Probe& key) const {
        const Iterator found = find(key);
        invariant(found != end(), "the key is in the map");
        return found->second;
    }

    // Returns whether this is an unchanged copy of the other map, without reading its entries.
    bool is_copy_of(const SharedMap& other) const { return chunks_ == other.chunks_; }
    // Returns the keys that the other map lacks. It skips the chunks that both maps share.
    std::vector<Key> keys_missing_in(const SharedMap& other) const {
        std::vector<Key> missing;
        for (const ChunkPtr& chunk : chunks_) {
            const Iterator there = other.lower_bound(chunk->front().first);
            if (there != other.end() && *there.chunk_ == chunk) continue;
            for (const value_type& entry : *chunk) {
                if (!other.contains(entry.first)) missing.push_back(entry.first);
            }
        }
        return missing;
    }

    // Adds an entry, or replaces its value.
    void set(Key key, Value value = {}) {
        if (chunks_.empty()) {
            chunks_.push_back(std::make_shared<const Chunk>(1, value_type(key, std::move(value))));
            size_ = 1;
            return;
        }
        Iterator place = lower_bound(key);
        if (place == end()) place = {&chunks_.back(), chunks_.back()->size()};
        Chunk chunk = **place.chunk_;
        if (place.at_ < chunk.size() && chunk[place.at_].first == key) {
            chunk[place.at_].second = std::move(value);
        } else {
            chunk.emplace(chunk.begin() + offset(place.at_), std::move(key), std::move(value));
            ++size_;
        }
        replace_chunk(place, std::move(chunk));
    }

    void erase(const Probe& key) {
        const Iterator place = find(key);
        if (place == end()) return;
        Chunk chunk = **place.chunk_;
        chunk.erase(chunk.begin() + offset(place.at_));
        --size_;
        replace_chunk(place, std::move(chunk));
    }

private:
    static constexpr std::size_t chunk_entries_max = 128;

    static std::ptrdiff_t offset(std::size_t index) { return static_cast<std::ptrdiff_t>(index); }

    template <class IsBefore>
    Iterator first_not(IsBefore is_before) const {
        const auto chunk =
            std::partition_point(chunks_.begin(), chunks_.end(),
                                 [&](const ChunkPtr& each) { return is_before(each->back()); });
        if (chunk == chunks_.end()) return end();
        const auto entry = std::partition_point((*chunk)->begin(), (*chunk)->end(), is_before);
        return {&*chunk, static_cast<std::size_t>(entry - (*chunk)->begin())};
    }

    void replace_chunk(Iterator place, Chunk chunk) {
        const auto slot = chunks_.begin() + (place.chunk_ - chunks_.data());
        if (chunk.empty()) {
            chunks_.erase(slot);
        } else if (chunk.size() <= chunk_entries_max) {
            *slot = std::make_shared<const Chunk>(std::move(chunk));
        } else {
            const auto middle = chunk.begin() + offset(chunk.size() / 2);
            *slot = std::make_shared<const Chunk>(middle, chunk.end());
            chunks_.insert(slot, std::make_shared<const Chunk>(chunk.begin(), middle));
        }
    }

    std::vector<ChunkPtr> chunks_;  // No chunk is empty.
    std::size_t size_{};
};

}  // namespace gavel::statemachine
