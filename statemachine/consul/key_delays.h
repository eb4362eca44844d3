#pragma once

#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/step.h"

namespace gavel::statemachine {

// The lock-delays of Consul's keys. Nobody waits in a queue for a key, so a delay needs no command
// to end it: an acquire compares it with the age clock.
class KeyDelays {
public:
    // Of two delays the later end stands.
    void begin(Step& step, const std::string& key, DurationMs delay);
    // Forgets some that are over: more than a command can acquire keys.
    void expire(Step& step);

    bool covers(std::string_view key, TimeMs age_clock) const;
    std::size_t size() const { return by_key_.size(); }

    void load(Ptr<KeyDelay> delay);
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    using ByKey = std::map<std::string_view, Ptr<KeyDelay>>;

    void forget(Step& step, ByKey::iterator at);

    // The rows own the names.
    ByKey by_key_;
    std::set<std::pair<TimeMs, std::string_view>> by_end_;
};

}  // namespace gavel::statemachine
