#include "paxos/recovery.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gavel::paxos {
namespace {

void raise(Ballot& mark, Ballot to) { mark = std::max(mark, to); }

void replay(const PromiseRecord& record, Durable& onto) { raise(onto.promised, record.ballot); }

void replay(const AttemptRecord& record, Durable& onto) { raise(onto.attempted, record.ballot); }

// Accepting implies promising (S10), and what is chosen stays chosen.
void replay(const AcceptRecord& record, Durable& onto) {
    raise(onto.promised, record.proposal.ballot);
    onto.log[record.slot].proposal = record.proposal;
    onto.faulty.erase(record.slot);
}

// Learning never lowers what was accepted: the ballot stays.
void replay(const ChosenRecord& record, Durable& onto) {
    LogEntry& entry = onto.log[record.slot];
    entry.proposal.value = record.value;
    entry.chosen = true;
    onto.faulty.erase(record.slot);
}

void replay(const PrefixRecord& record, Durable& onto) {
    onto.chosen_prefix = std::max(onto.chosen_prefix, record.slot);
}

}  // namespace

void replay(const Record& record, Durable& onto) {
    std::visit([&onto](const auto& alternative) { replay(alternative, onto); }, record);
}

Slot chosen_without_a_gap(const Durable& log, Slot executed) {
    Slot last = executed;
    for (auto it = log.log.upper_bound(executed); it != log.log.end(); ++it) {
        const auto& [slot, entry] = *it;
        if (slot != last.next() || !(entry.chosen || slot <= log.chosen_prefix)) break;
        last = slot;
    }
    return last;
}

Durable recover(Durable log, Slot applied) {
    // The state holds what these slots did; as entries to hand on they are as good as cut.
    const auto above = log.faulty.upper_bound(applied);
    if (above != log.faulty.begin()) log.cut = std::max(log.cut, *std::prev(above));
    log.faulty.erase(log.faulty.begin(), above);
    log.log.erase(log.log.begin(), log.log.upper_bound(log.cut));

    auto entry = log.log.upper_bound(applied);
    for (Slot slot = applied.next(); slot <= log.chosen_prefix; slot = slot.next()) {
        if (entry != log.log.end() && entry->first == slot) {
            ++entry;
        } else {
            log.faulty.insert(slot);
        }
    }
    log.chosen_prefix = std::max(log.chosen_prefix, applied);
    return log;
}

}  // namespace gavel::paxos
