#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "statemachine/deduplication/admission.h"
#include "statemachine/deduplication/client_sequences.h"
#include "statemachine/deduplication/plain_keys.h"
#include "statemachine/legacy/idempotency.h"
#include "statemachine/views.h"

namespace gavel::statemachine {

// Ensures that a command with an idempotency key executes at most once, by routing the key to its
// table. Machine owns it. From level 8 on, that table is ClientSequences or PlainKeys. Idempotency
// holds all keys of the levels below. It is searched first until it is empty, so a retry across the
// upgrade is safe.
class Deduplication {
public:
    Deduplication(const Limits& limits, Globals& globals)
        : limits_(limits),
          globals_(globals),
          legacy_(limits),
          plain_(limits),
          clients_(limits, globals) {}

    // Machine calls this once for each command, before anything else.
    void expire(Step& step);
    admission::Decision admit(Step& step, const IdempotencyKey& key, const Command& command);
    // Machine calls this after a command for which admit() returned Record.
    void record(Step& step, const IdempotencyKey& key, const admission::Record& admitted,
                const Outcome& outcome);
    // Replaces the recorded outcome of a queued acquire by the result of its wait.
    void settle(Step& step, const SettledWait& wait);

    DeduplicationUsage use() const;
    // Unlike use(), this takes constant time at every level.
    std::size_t plain_key_count() const { return legacy_.count() + plain_.size(); }
    // These two return what counts against the identity's limits.
    std::uint64_t plain_keys_of(IdentityId owner) const;
    std::uint64_t clients_of(IdentityId owner) const { return clients_.count_of(owner); }
    std::optional<TimeMs> next_early_expiry() const;

    void load(Ptr<IdempotencyRecord> record, RowMeasure measure) {
        legacy_.load(std::move(record), measure);
    }
    void load(const WriteRecord& record);
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    const Limits& limits_;
    const Globals& globals_;
    Idempotency legacy_;
    PlainKeys plain_;
    ClientSequences clients_;
};

}  // namespace gavel::statemachine
