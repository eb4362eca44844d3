#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

namespace gavel {

// A queue that shares its throughput equally among size classes. Items whose weights are within a
// factor of two share a lane and keep their order. Each lane gets an equal share of weight, so a
// light item overtakes heavy ones and no lane starves (Golestani, "A self-clocked fair queueing
// scheme for broadband applications", 1994). It is not thread-safe.
template <class Item>
class FairQueue {
public:
    struct WeightedItem {
        std::uint64_t weight{};
        Item item{};
    };

    void push(std::uint64_t weight, Item item) {
        Lane& lane = lane_of(weight);
        if (lane.items.empty()) lane.start = std::max(lane.start, clock_);
        lane.items.push_back({weight, std::move(item)});
        lane.weight += weight;
        weight_ += weight;
        ++size_;
    }

    // The queue must not be empty for these three.
    const WeightedItem& first() const { return next_of(lanes_).items.front(); }
    WeightedItem take_first() {
        Lane& lane = next_of(lanes_);
        lane.start = lane.due();
        clock_ = std::max(clock_, lane.start);
        WeightedItem taken = std::move(lane.items.front());
        lane.items.pop_front();
        subtract(lane, taken.weight);
        return taken;
    }
    // Removes the newest item of the heaviest lane.
    WeightedItem take_last() {
        const auto load = [](const auto& entry) {
            return std::pair(entry.second.weight, entry.second.items.size());
        };
        Lane& lane = std::ranges::max_element(lanes_, {}, load)->second;
        WeightedItem taken = std::move(lane.items.back());
        lane.items.pop_back();
        subtract(lane, taken.weight);
        return taken;
    }

    // Reports the actual cost of an item that was taken with this weight. Its lane is delayed by
    // the excess.
    void charge(std::uint64_t weight, std::uint64_t cost) {
        if (cost > weight) lane_of(weight).start += cost - weight;
    }

    template <class Predicate>
    void erase_if(Predicate matches) {
        for (auto& entry : lanes_) {
            std::erase_if(entry.second.items, [&](const WeightedItem& queued) {
                if (!matches(queued.item)) return false;
                subtract(entry.second, queued.weight);
                return true;
            });
        }
    }

    bool empty() const { return size_ == 0; }
    std::uint64_t weight() const { return weight_; }

private:
    struct Lane {
        std::deque<WeightedItem> items{};
        std::uint64_t weight{};
        std::uint64_t start{};  // The first item starts at this virtual time.

        std::uint64_t due() const {
            return items.empty() ? UINT64_MAX : start + items.front().weight;
        }
    };

    template <class Lanes>
    static auto& next_of(Lanes& lanes) {
        const auto due = [](const auto& entry) { return entry.second.due(); };
        return std::ranges::min_element(lanes, {}, due)->second;
    }
    void subtract(Lane& lane, std::uint64_t weight) {
        lane.weight -= weight;
        weight_ -= weight;
        --size_;
    }

    Lane& lane_of(std::uint64_t weight) {
        return lanes_[static_cast<std::uint64_t>(std::bit_width(weight))];
    }

    std::map<std::uint64_t, Lane> lanes_;  // The key is the bit width of the lane's weights.
    std::uint64_t clock_ = 0;
    std::uint64_t weight_ = 0;
    std::uint64_t size_ = 0;
};

}  // namespace gavel
