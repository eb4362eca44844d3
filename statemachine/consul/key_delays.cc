#include "statemachine/consul/key_delays.h"

#include "base/invariant.h"
#include "statemachine/limits.h"
#include "statemachine/row_hash.h"

namespace gavel::statemachine {

void KeyDelays::begin(Step& step, const std::string& key, DurationMs delay) {
    if (delay <= 0) return;
    const TimeMs ends = step.age_clock + delay;
    if (const auto present = by_key_.find(key); present != by_key_.end()) {
        if (present->second->ends >= ends) return;
        forget(step, present);
    }
    auto row = std::make_shared<const KeyDelay>(KeyDelay{key, ends});
    step.rows.put(delay_row(key), row);
    load(std::move(row));
}

void KeyDelays::expire(Step& step) {
    for (std::size_t i = 0; i < 2 * consul_operations_max && !by_end_.empty(); ++i) {
        const auto [ends, key] = *by_end_.begin();
        if (ends > step.age_clock) return;
        forget(step, by_key_.find(key));
    }
}

void KeyDelays::forget(Step& step, ByKey::iterator at) {
    const Ptr<KeyDelay> delay = at->second;
    step.rows.erase(delay_row(delay->key), row_hash(delay_row(delay->key), delay));
    by_end_.erase({delay->ends, delay->key});
    by_key_.erase(at);
}

bool KeyDelays::covers(std::string_view key, TimeMs age_clock) const {
    const auto at = by_key_.find(key);
    return at != by_key_.end() && at->second->ends > age_clock;
}

void KeyDelays::load(Ptr<KeyDelay> delay) {
    const std::string_view key = delay->key;
    const TimeMs ends = delay->ends;
    if (by_key_.emplace(key, std::move(delay)).second) by_end_.emplace(ends, key);
}

void KeyDelays::append_rows(std::vector<Row>& rows) const {
    for (const auto& [key, delay] : by_key_) rows.push_back({delay_row(key), delay});
}

void KeyDelays::check_invariants() const {
    invariant(by_key_.size() == by_end_.size(), "each delay of a key has its turn to expire");
}

}  // namespace gavel::statemachine
