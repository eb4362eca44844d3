// Core: chosen commands that this version cannot decode.

#include "core/core.h"
#include "proto/codec.h"

namespace gavel::core {

using Fate = Turn::Named::Fate;

void Core::note_named_slots() {
    for (const paxos::Slot slot : config_.skipped) {
        const bool behind = slot.number <= machine_.applied();
        turn_.named.push_back({slot, behind ? Fate::behind : Fate::awaited});
    }
}

// What there is to execute in the slot: nothing for a no-op, or for a command that cannot be
// decoded. One that can be decoded is executed though its slot is named: else the members that have
// the option would differ from those that do not.
Result<statemachine::Entry> Core::command_in(const paxos::Chosen& chosen) {
    const bool is_empty = chosen.value.is_noop();
    auto entry = is_empty ? make_error_code(boost::system::errc::no_message)
                          : proto::decode_entry(chosen.value.command.view(), config_.newest_level);
    if (config_.skipped.contains(chosen.slot)) {
        const Fate without_command = is_empty ? Fate::empty : Fate::skipped;
        turn_.named.push_back({chosen.slot, entry ? Fate::executed : without_command});
    } else if (!entry && !is_empty) {
        undecodable_.insert(chosen.slot);
    }
    return entry;
}

}  // namespace gavel::core
