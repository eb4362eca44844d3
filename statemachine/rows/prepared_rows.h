#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "statemachine/keys/packed_key.h"
#include "statemachine/keys/key_view.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Stored rows, with all the work of loading done that needs no machine. So several threads can
// share that work, each with an object of its own.
class ReadyRows {
public:
    void add(Row row);
    void add(const KeyView& key);  // The same as its row, and quicker.

    std::size_t size() const { return keys_.size() + others_.size(); }
    std::uint64_t hash() const { return hash_; }  // The sum of the rows' hashes.

    // Gives the rows away in the order in which they came: `key` gets a KeptKey::Owned for each
    // view, and `other` each Row with its hash.
    void hand_over(const auto& key, const auto& other) && {
        std::size_t at = 0;
        for (Other& next : others_) {
            for (; at < next.keys_before; ++at) key(std::move(keys_[at]));
            other(std::move(next.row), next.hash);
        }
        for (; at < keys_.size(); ++at) key(std::move(keys_[at]));
    }
    // The same as plain rows, for a reader without a machine.
    void hand_over(const std::function<void(Row)>& row) &&;

private:
    struct Other {
        Row row{};
        std::uint64_t hash{};
        std::size_t keys_before{};
    };

    std::vector<KeptKey::Owned> keys_;
    std::vector<Other> others_;
    LatestLabels labels_;
    std::uint64_t hash_ = 0;
};

}  // namespace gavel::statemachine
