#include "statemachine/consul/held_keys.h"

#include "statemachine/keys/keys.h"

namespace gavel::statemachine {

void add_held_key_charges(UsageLedger& usage, const Sessions& sessions, const Keys& keys) {
    for (const auto* table : {&sessions.all(), &sessions.ending()}) {
        for (const auto& [id, session] : *table) {
            if (!session->consul) continue;
            for (const std::string_view name : keys.names_of(id)) {
                const auto key = keys.find(name);
                if (key->marks.holder == id) usage.add(charge_of(*session, *key));
            }
        }
    }
}

}  // namespace gavel::statemachine
