#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/deduplication/admission.h"
#include "statemachine/deduplication/write_records.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {

// Deduplicates writes with plain idempotency keys. Deduplication owns it. It keeps one record for
// each key: for a day, or for ten minutes while there are many.
//
// Nothing indicates when a client has stopped retrying a plain key, so a full table cannot evict.
// It refuses ordinary writes instead. Deletes, locks and administration each have a reserve.
class PlainKeys {
public:
    explicit PlainKeys(const Limits& limits) : limits_(limits) {}

    // Removes a bounded number of expired keys, the oldest first.
    void expire(Step& step);
    // Returns the age clock's time at which the oldest key expires, or nothing while there are few
    // keys.
    std::optional<TimeMs> next_early_expiry() const;

    // An identity at its limit gives up its oldest keys here, if they are old enough.
    admission::Decision admit(Step& step, const IdempotencyKey& key, const admission::Terms& terms);
    void record(Step& step, const IdempotencyKey& key, KeyPool pool, const Outcome& outcome);
    void settle(Step& step, const SettledWait& wait) { records_.settle(step, wait); }

    std::size_t size() const { return records_.size(); }
    std::uint64_t shared_bytes() const { return records_.bytes(KeyPool::shared); }
    // A record with a large outcome counts as several keys.
    std::uint64_t keys_of(IdentityId owner) const;
    void load(const WriteRecord& record) { records_.load(record); }
    void append_rows(std::vector<Row>& rows) const { records_.append_rows(rows); }
    void check_invariants() const { records_.check_invariants(); }

private:
    bool has_many() const { return records_.size() > limits_.idempotency_keys / 2; }
    std::optional<WriteRecord> find_first_use(Step& step, const IdempotencyKey& key);
    bool fits_allowance(Step& step, const admission::Terms& terms);

    const Limits& limits_;
    WriteRecords records_;
};

}  // namespace gavel::statemachine
