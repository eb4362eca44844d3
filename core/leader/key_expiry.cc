#include "core/leader/key_expiry.h"

#include <algorithm>
#include <variant>

#include "statemachine/clocks.h"

namespace gavel::core {
namespace {

using statemachine::DurationMs;

// A leader lets no more than this pass without a command while a key has a TTL.
DurationMs longest_idle_time(DurationMs shortest_ttl) {
    constexpr DurationMs least = 250;
    constexpr DurationMs most = 600'000;
    return std::clamp(shortest_ttl / 16, least, most);
}

}  // namespace

void KeyExpiry::tick() {
    if (is_open_ || !is_due() || proposals_.own_capacity() == 0) return;
    is_open_ = true;
    proposals_.add_own(statemachine::ExpireKeys{});
}

// A backlog does not wait for ticks, or puts could outpace their expiry.
void KeyExpiry::on_applied(const statemachine::Command& command) {
    if (!std::holds_alternative<statemachine::ExpireKeys>(command)) return;
    is_open_ = false;
    tick();
}

bool KeyExpiry::is_due() const {
    const auto next_end = context_.machine.next_ttl_end();
    if (!next_end) return false;
    const statemachine::Globals& globals = context_.globals();
    const statemachine::Reading now = context_.term.reading(context_.now);
    const bool is_counting = now.ballot == globals.reading.ballot && globals.reading.at != 0;
    if (!is_counting || *next_end <= globals.elapsed) return true;
    // The interval grows with the term, so that even a series of short terms counts for the most
    // part.
    constexpr DurationMs first_interval = 1'000;
    const DurationMs interval =
        std::min(std::max(now.at / 8, first_interval),
                 longest_idle_time(context_.machine.shortest_ttl().value()));
    return now.at - globals.reading.at >= std::min(*next_end - globals.elapsed, interval);
}

statemachine::TimeMs ttl_clock(const statemachine::Machine& state, statemachine::TimeMs now) {
    // A longer time means that the dates have jumped, or that no member leads.
    const DurationMs most = longest_idle_time(state.shortest_ttl().value_or(0));
    return age_clock(state.globals()) + std::clamp<DurationMs>(now - state.globals().time, 0, most);
}

}  // namespace gavel::core
