#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

namespace gavel {

// Items of about one weight, within a factor of two, share a lane and keep their order. All lanes
// get an equal share of weight, so a light item overtakes heavy ones and no crowd starves another
// lane (Golestani, "A self-clocked fair queueing scheme for broadband applications", 1994).
template <class Item>
class FairQueue {
public:
    struct Weighed {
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

    // These three need an item.
    const Weighed& first() const { return next_of(lanes_).items.front(); }
    Weighed take_first() {
        Lane& lane = next_of(lanes_);
        lane.start = lane.due();
        clock_ = std::max(clock_, lane.start);
        Weighed taken = std::move(lane.items.front());
        lane.items.pop_front();
        forget(lane, taken.weight);
        return taken;
    }
    // The newest item of the lane that has most.
    Weighed take_last() {
        const auto load = [](const auto& one) {
            return std::pair(one.second.weight, one.second.items.size());
        };
        Lane& lane = std::ranges::max_element(lanes_, {}, load)->second;
        Weighed taken = std::move(lane.items.back());
        lane.items.pop_back();
        forget(lane, taken.weight);
        return taken;
    }

    // An item that was taken with that weight has cost so much: its lane waits for the difference.
    void charge(std::uint64_t weight, std::uint64_t cost) {
        if (cost > weight) lane_of(weight).start += cost - weight;
    }

    template <class Goes>
    void erase_if(Goes goes) {
        for (auto& one : lanes_) {
            std::erase_if(one.second.items, [&](const Weighed& each) {
                if (!goes(each.item)) return false;
                forget(one.second, each.weight);
                return true;
            });
        }
    }

    bool empty() const { return size_ == 0; }
    std::uint64_t weight() const { return weight_; }

private:
    struct Lane {
        std::deque<Weighed> items{};
        std::uint64_t weight{};
        std::uint64_t start{};  // Of its first item, by the clock.

        std::uint64_t due() const {
            return items.empty() ? UINT64_MAX : start + items.front().weight;
        }
    };

    template <class Lanes>
    static auto& next_of(Lanes& lanes) {
        const auto due = [](const auto& one) { return one.second.due(); };
        return std::ranges::min_element(lanes, {}, due)->second;
    }
    void forget(Lane& lane, std::uint64_t weight) {
        lane.weight -= weight;
        weight_ -= weight;
        --size_;
    }

    Lane& lane_of(std::uint64_t weight) {
        return lanes_[static_cast<std::uint64_t>(std::bit_width(weight))];
    }

    std::map<std::uint64_t, Lane> lanes_;  // By the number of bits in a weight.
    std::uint64_t clock_ = 0;
    std::uint64_t weight_ = 0;
    std::uint64_t size_ = 0;
};

}  // namespace gavel
