#pragma once

#include <cstdint>
#include <vector>

#include "statemachine/deduplication/admission.h"
#include "statemachine/deduplication/sequenced_key.h"
#include "statemachine/deduplication/write_records.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {

// Deduplicates writes with sequenced keys. Deduplication owns it. It keeps one record for each
// client: that of its latest write. A client has one write open at a time, so a new sequence number
// acknowledges the others.
//
// A full table evicts its oldest record and raises Globals::clients_floor to that record's
// revision. A write executes above the revision in its key. So if that revision is at or above the
// floor, the write's record cannot have been evicted, and a missing record proves that the write is
// new. Otherwise the write is refused. Eviction is thus safe, and clients need not register.
class ClientSequences {
public:
    ClientSequences(const Limits& limits, Globals& globals) : limits_(limits), globals_(globals) {}

    admission::Decision admit(const Step& step, const SequencedKey& key,
                              std::uint64_t fingerprint) const;
    void record(Step& step, const SequencedKey& key, std::uint64_t fingerprint,
                const Outcome& outcome);
    void settle(Step& step, const SettledWait& wait) { records_.settle(step, wait); }

    std::size_t size() const { return records_.size(); }
    void load(const WriteRecord& record) { records_.load(record); }
    void append_rows(std::vector<Row>& rows) const { records_.append_rows(rows); }
    void check_invariants() const;

private:
    DurationMs retained(TimeMs now) const;

    const Limits& limits_;
    Globals& globals_;
    WriteRecords records_;
};

}  // namespace gavel::statemachine
