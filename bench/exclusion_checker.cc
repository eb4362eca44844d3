#include "bench/exclusion_checker.h"

#include <algorithm>

namespace gavel::bench {

void ExclusionChecker::begin_hold(std::uint64_t lock, std::uint64_t token) {
    Lock& state = locks_[lock];
    if (state.holders++ > 0) ++overlaps_;
    if (token <= state.highest_token) ++stale_tokens_;
    state.highest_token = std::max(state.highest_token, token);
}

void ExclusionChecker::end_hold(std::uint64_t lock) { --locks_.at(lock).holders; }

}  // namespace gavel::bench
