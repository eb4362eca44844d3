#include "statemachine/consul/key_delays.h"

#include "base/invariant.h"
#include "statemachine/limits.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

void KeyDelays::begin(Step& step, const std::string& key, const Session& holder) {
    if (holder.lock_delay <= 0 || covers(key)) return;
    const IdentityId owner = step.level >= tenant_level ? holder.owner : anonymous_id;
    auto row =
        std::make_shared<const KeyDelay>(KeyDelay{key, step.revision, holder.lock_delay, owner});
    step.usage->add(charge_of(*row));
    step.rows.put(delay_row(key), row);
    load(std::move(row));
}

void KeyDelays::end(Step& step, const EndKeyDelays& command) {
    const auto ended = by_end_.extract(command);
    if (ended.empty()) return;
    for (const Ptr<KeyDelay>& delay : ended.mapped()) {
        step.rows.erase(delay_row(delay->key), measure_row(delay_row(delay->key), delay));
        step.usage->remove(charge_of(*delay));
        by_key_.erase(delay->key);
    }
}

std::vector<EndKeyDelays> KeyDelays::ends() const {
    std::vector<EndKeyDelays> all;
    all.reserve(by_end_.size());
    for (const auto& [end, delays] : by_end_) all.push_back(end);
    return all;
}

void KeyDelays::load(Ptr<KeyDelay> delay) {
    if (!by_key_.emplace(delay->key, delay).second) return;
    const EndKeyDelays end{delay->begun, delay->delay};
    by_end_[end].push_back(std::move(delay));
}

void KeyDelays::add_charges(UsageLedger& usage) const {
    for (const auto& [key, delay] : by_key_) usage.add(charge_of(*delay));
}

void KeyDelays::append_rows(std::vector<Row>& rows) const {
    for (const auto& [key, delay] : by_key_) rows.push_back({delay_row(key), delay});
}

void KeyDelays::check_invariants() const {
    std::size_t count = 0;
    for (const auto& [end, delays] : by_end_) count += delays.size();
    invariant(count == by_key_.size(), "each delay of a key has its end");
}

}  // namespace gavel::statemachine
