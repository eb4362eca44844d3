#include "daemon/undecodable.h"

#include <absl/strings/str_split.h>

#include "base/text_format.h"
#include "proto/codec.h"

namespace gavel::daemon {

std::optional<Slots> parse_slots(std::string_view text) {
    Slots slots;
    if (text.empty()) return slots;
    for (const auto one : absl::StrSplit(absl::string_view(text.data(), text.size()), ',')) {
        const std::uint64_t number = parse_integer({one.data(), one.size()}).value_or(0);
        slots.insert({number});
        if (number == 0 || slots.size() > skipped_slots_max) return {};
    }
    return slots;
}

std::string to_string(const Slots& slots) {
    std::string text;
    for (const paxos::Slot slot : slots) {
        text += (text.empty() ? "" : ",") + std::to_string(slot.number);
    }
    return text;
}

std::string commands_in(const Slots& slots) {
    const std::string what = slots.size() == 1 ? "the command in slot " : "the commands in slots ";
    return what + to_string(slots);
}

Slots undecodable_in(const paxos::Durable& durable) {
    Slots slots;
    for (const auto& [slot, entry] : durable.log) {
        if (proto::decode_slot(entry.proposal.value).has_undecodable) slots.insert(slot);
    }
    return slots;
}

std::string explain_undecodable(const Slots& slots, Slots named) {
    named.insert(slots.begin(), slots.end());
    return "this version cannot decode " + commands_in(slots) +
           ". If a newer version has run in this cluster, start that version; otherwise add "
           "--skip-slots=" +
           to_string(named);
}

}  // namespace gavel::daemon
