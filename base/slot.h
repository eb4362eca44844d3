#pragma once

#include <compare>
#include <cstdint>

namespace gavel {

// A position in the replicated log, which the Paxos papers call an instance. The first one is 1.
// A slot may hold several commands, so it is not a revision.
struct Slot {
    std::uint64_t number{};

    constexpr Slot next() const { return {number + 1}; }
    auto operator<=>(const Slot&) const = default;
};

constexpr Slot operator+(Slot slot, std::uint64_t count) { return {slot.number + count}; }
// Returns how many slots lie from `b` to `a`, or 0 if `a` is not beyond `b`.
constexpr std::uint64_t operator-(Slot a, Slot b) {
    return a.number > b.number ? a.number - b.number : 0;
}

}  // namespace gavel
