#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Holds the lock-delays of Consul keys. Machine owns it. The leader times each delay from the
// execution of the command that began it, because only then can the holder notice its loss.
class KeyDelays {
public:
    // Begins the lock-delay of the session that held the key.
    void begin(Step& step, const std::string& key, const Session& holder);
    void end(Step& step, const EndKeyDelays& command);

    bool covers(std::string_view key) const { return by_key_.contains(key); }
    std::size_t size() const { return by_key_.size(); }
    std::vector<EndKeyDelays> ends() const;

    void load(Ptr<KeyDelay> delay);
    void add_charges(UsageLedger& usage) const;
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    // The keys of this map point into the rows.
    std::map<std::string_view, Ptr<KeyDelay>> by_key_;
    std::map<EndKeyDelays, std::vector<Ptr<KeyDelay>>> by_end_;
};

}  // namespace gavel::statemachine
