#include "daemon/node/row_order.h"

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include <boost/sort/pdqsort/pdqsort.hpp>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "base/prefetch.h"

namespace gavel::daemon {
namespace {

// Rows and their keys are scattered in memory, so each direct comparison would miss the cache. This
// class sorts by a copy of a few key bytes (a digit), and breaks ties by the next digit.
class RowSorter {
public:
    RowSorter(core::RowBlocks& blocks, const std::function<void()>& between) : between_(between) {
        places_.reserve(blocks.size());
        for (std::size_t at = 0; at < blocks.size(); ++at, step())
            places_.push_back({static_cast<std::uint64_t>(blocks[at].key.table), &blocks[at]});
    }

    std::vector<statemachine::Row> take() {
        sort(places_, 0);
        std::vector<statemachine::Row> rows;
        rows.reserve(places_.size());
        for (std::size_t at = 0; at < places_.size(); ++at, step()) {
            if (at + prefetch_distance < places_.size())
                prefetch(places_[at + prefetch_distance].row, sizeof(statemachine::Row));
            rows.push_back(std::move(*places_[at].row));
        }
        return rows;
    }

private:
    struct Place {
        std::uint64_t digit{};
        statemachine::Row* row{};
    };
    static constexpr std::size_t digit_bytes = 7;
    static constexpr std::size_t prefetch_distance = 8;
    static constexpr std::size_t steps_between_calls = 1'024;

    // The last byte is the length, so that a key sorts before the same key followed by zeros.
    static std::uint64_t digit_of(std::string_view key, std::size_t from) {
        std::array<unsigned char, digit_bytes + 1> bytes{};
        const std::string_view part = key.substr(from, digit_bytes);
        std::ranges::copy(part, bytes.begin());
        bytes.back() = static_cast<unsigned char>(part.size());
        return boost::endian::load_big_u64(bytes.data());
    }

    void step() {
        if (++steps_ % steps_between_calls == 0) between_();
    }

    void read_digits(std::span<Place> places, std::size_t from) {
        for (std::size_t at = 0; at < places.size(); ++at, step()) {
            if (at + 2 * prefetch_distance < places.size())
                prefetch(places[at + 2 * prefetch_distance].row, sizeof(statemachine::RowKey));
            if (at + prefetch_distance < places.size())
                prefetch(places[at + prefetch_distance].row->key.key.data() + from, 1);
            places[at].digit = digit_of(places[at].row->key.key, from);
        }
    }

    // Sorts by the digits, then by the keys from byte `from` on. Keys are short, so the recursion
    // is shallow.
    void sort(std::span<Place> places, std::size_t from) {
        boost::sort::pdqsort_branchless(places.begin(), places.end(),
                                        [this](const Place& one, const Place& other) {
                                            step();
                                            return one.digit < other.digit;
                                        });
        while (!places.empty()) {
            std::size_t equal = 1;
            while (equal < places.size() && places[equal].digit == places[0].digit) ++equal;
            if (equal > 1 && places[0].row->key.key.size() >= from) {
                read_digits(places.first(equal), from);
                sort(places.first(equal), from + digit_bytes);
            }
            places = places.subspan(equal);
        }
    }

    const std::function<void()>& between_;
    std::vector<Place> places_;
    std::size_t steps_ = 0;
};

}  // namespace

std::vector<statemachine::Row> sort_rows(core::RowBlocks blocks,
                                         const std::function<void()>& between) {
    return RowSorter(blocks, between).take();
}

}  // namespace gavel::daemon
