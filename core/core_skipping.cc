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
std::optional<statemachine::Entry> Core::command_in(const paxos::Chosen& chosen) {
    const bool named = config_.skipped.contains(chosen.slot);
    const auto note = [&](Fate fate) {
        if (named) turn_.named.push_back({chosen.slot, fate});
    };
    if (chosen.value.is_noop()) {
        note(Fate::empty);
        return std::nullopt;
    }
    auto entry = proto::decode_entry(chosen.value.command.view(), config_.newest_level);
    if (entry) {
        note(Fate::executed);
        return std::move(*entry);
    }
    note(Fate::skipped);
    if (!named) undecodable_.insert(chosen.slot);
    return std::nullopt;
}

}  // namespace gavel::core
