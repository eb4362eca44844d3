#include "statemachine/containers/tally.h"

#include <algorithm>
#include <iterator>

#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

void add_to(Use& use, const Use& more) {
    use.keys += more.keys;
    use.bytes += more.bytes;
}

void take_from(Use& use, const Use& less) {
    use.keys -= less.keys;
    use.bytes -= less.bytes;
}

}  // namespace

Tally::Blocks::iterator Tally::block_of(std::string_view name) {
    return std::prev(blocks_.upper_bound(name));
}

void Tally::add(std::string_view name, std::uint64_t bytes) {
    const auto block = block_of(name);
    add_to(block->second, {1, bytes});
    add_to(all_, {1, bytes});
    if (block->second.keys > 2 * block_keys) split(block);
}

void Tally::append(std::string_view name, std::uint64_t bytes) {
    auto last = std::prev(blocks_.end());
    if (name < last->first) return add(name, bytes);  // Its block has lost its names.
    if (last->second.keys >= block_keys) last = blocks_.emplace_hint(blocks_.end(), name, Use{});
    add_to(last->second, {1, bytes});
    add_to(all_, {1, bytes});
}

void Tally::replace(std::string_view name, std::uint64_t before, std::uint64_t after) {
    if (after == before) return;
    block_of(name)->second.bytes += after - before;
    all_.bytes += after - before;
}

void Tally::remove(std::string_view name, std::uint64_t bytes) {
    const auto block = block_of(name);
    take_from(block->second, {1, bytes});
    take_from(all_, {1, bytes});
    if (block != blocks_.begin() && join(std::prev(block), block)) return;
    if (std::next(block) != blocks_.end()) join(block, std::next(block));
}

void Tally::split(Blocks::iterator block) {
    Use lower;
    std::string middle;
    const std::uint64_t half = block->second.keys / 2;
    walk_(block->first, [&](std::string_view name, std::uint64_t bytes) {
        if (lower.keys == half) {
            middle = name;
            return false;
        }
        add_to(lower, {1, bytes});
        return true;
    });
    Use upper = block->second;
    take_from(upper, lower);
    block->second = lower;
    blocks_.emplace_hint(std::next(block), std::move(middle), upper);
    if (block != blocks_.begin()) join(std::prev(block), block);  // That one may be empty.
}

// So few blocks stay that two neighbours always hold more than one would.
bool Tally::join(Blocks::iterator block, Blocks::iterator next) {
    if (block->second.keys + next->second.keys > block_keys) return false;
    add_to(block->second, next->second);
    blocks_.erase(next);
    return true;
}

// Only the first and the last block can have other names, too, so only their names are visited.
Use Tally::with_prefix(std::string_view prefix) const {
    if (prefix.empty()) return all_;
    Use use;
    for (auto block = std::prev(blocks_.upper_bound(prefix));; ++block) {
        const auto next = std::next(block);
        const bool is_last = next == blocks_.end() || !next->first.starts_with(prefix);
        if (!is_last && block->first >= prefix) {
            add_to(use, block->second);
            continue;
        }
        walk_(std::max<std::string_view>(prefix, block->first),
              [&](std::string_view name, std::uint64_t bytes) {
                  if (is_last ? !name.starts_with(prefix) : name >= next->first) return false;
                  add_to(use, {1, bytes});
                  return true;
              });
        if (is_last) return use;
    }
}

void Tally::check_invariants() const {
    Use sum;
    for (auto block = blocks_.begin(); block != blocks_.end(); ++block) {
        add_to(sum, block->second);
        invariant(block->second.keys <= 2 * block_keys, "a block holds a bounded number of names");
        const auto next = std::next(block);
        invariant(next == blocks_.end() || block->second.keys + next->second.keys > block_keys,
                  "two neighbouring blocks hold more than one would");
    }
    invariant(sum == all_, "the blocks hold what there is");
}

}  // namespace gavel::statemachine
