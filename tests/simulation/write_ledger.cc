#include "tests/simulation/write_ledger.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "statemachine/deduplication/client_sequences.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

void WriteLedger::check(const Entry& entry, const Applied& applied) {
    const Revision floor = machine_.globals().clients_floor;
    if (std::exchange(floor_, floor) != floor) reached_.count("client row evicted");
    for (const Row& row : applied.changed) {
        const auto* record = std::get_if<Ptr<WriteRecord>>(&row.value);
        if (record == nullptr || (*record)->name.high != 0 || (*record)->name.low != 0) continue;
        has_identity_floor_ = true;
        reached_.count("client row evicted under its identity's floor");
    }
    if (!entry.idempotency) return;
    const IdempotencyKey& key = *entry.idempotency;
    const bool expired = std::holds_alternative<IdempotencyKeyExpired>(applied.outcome);
    const bool refused = expired || is_passing(applied.outcome) ||
                         std::holds_alternative<RequestTooOld>(applied.outcome) ||
                         std::holds_alternative<IdempotencyKeyReused>(applied.outcome);
    if (refused) expect(applied.events.empty(), "a refused write changes nothing");
    if (applied.repeated) {
        if (!refused) check_repeat(key, applied);
        return;
    }
    if (!refused) record_execution(key, applied);
    if (applied.outcome == Outcome{LimitReached{LimitReached::What::idempotency_keys}}) {
        expect(!parse_sequenced_key(key.key), "a sequenced write is not refused for table space");
        reached_.count("plain key refused by a full table");
    }
    check_sequence(entry, !refused, expired);
}

void WriteLedger::check_acknowledged(const IdempotencyKey& key) const {
    expect(executions_.contains(key.fingerprint), "an acknowledged write was executed");
    reached_.count("acknowledged write found executed");
}

void WriteLedger::check_resent(const IdempotencyKey& key) const {
    expect(!executions_.contains(key.fingerprint),
           "a write that is younger than the retained time and has expired was not executed");
    reached_.count("write sent again under the next sequence number");
}

void WriteLedger::record_execution(const IdempotencyKey& key, const Applied& applied) {
    const Execution execution{applied.revision, machine_.globals().level};
    expect(executions_.emplace(key.fingerprint, execution).second, "no write is executed twice");
}

void WriteLedger::check_repeat(const IdempotencyKey& key, const Applied& applied) const {
    const auto first = executions_.find(key.fingerprint);
    expect(first != executions_.end() && first->second.revision == applied.revision,
           "a repeat is answered from the execution of its own write");
    if (machine_.globals().level < sequence_level || !parse_sequenced_key(key.key)) return;
    reached_.count(first->second.level < sequence_level ? "sequenced key repeated across an upgrade"
                                                        : "sequenced key repeated");
}

void WriteLedger::check_sequence(const Entry& entry, bool executed, bool expired) {
    const IdempotencyKey key = entry.idempotency.value_or(IdempotencyKey{});
    const bool has_credentials = entry.caller.by != Caller::By::nothing;
    const auto sequenced = parse_sequenced_key(key.key);
    if (!sequenced || machine_.globals().level < sequence_level) {
        return expect(!expired, "a plain key does not expire early");
    }
    Sequences& client = clients_[std::string(sequenced->client)];
    const bool is_overtaken = sequenced->sequence < client.received;
    client.received = std::max(client.received, sequenced->sequence);
    if (executed) {
        expect(sequenced->sequence > client.executed,
               "no sequence number is executed after a higher one");
        client.executed = sequenced->sequence;
    }
    if (!expired) return;
    const bool has_evicted = floor_ != 0 || (has_credentials && has_identity_floor_);
    expect(is_overtaken || has_evicted, "a key expires only by a later write or an eviction");
    if (is_overtaken) {
        reached_.count("key expired by a later write");
    } else {
        reached_.count(executions_.contains(key.fingerprint)
                           ? "key of an executed write expired by an eviction"
                           : "key of a new write expired by an eviction");
    }
}

}  // namespace gavel::simulation
