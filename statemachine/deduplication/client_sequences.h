#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "statemachine/deduplication/admission.h"
#include "statemachine/deduplication/write_records.h"
#include "statemachine/limits.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

// Holds an Idempotency-Key of the form gavel-seq.CLIENT.SEQUENCE.REVISION[.NONCE]
// (docs/http-api.md).
//
// It travels as an ordinary key. So proxies pass it on, a cluster below level 8 deduplicates it as
// a plain key, and every member proposes the same entry for it, whichever level it has reached.
struct SequencedKey {
    std::string_view client{};  // This points into the parsed text.
    std::uint64_t sequence{};   // This starts at 1, and acknowledges all lower numbers.
    Revision revision{};        // The client had seen this revision before its first attempt.
    // Distinguishes the writes of clones of a process, which share their client IDs. It may be
    // empty.
    std::string_view nonce{};
};

// Returns nothing for any other key, which is then a plain key.
std::optional<SequencedKey> parse_sequenced_key(std::string_view key);

// Deduplicates writes with sequenced keys. Deduplication owns it. It keeps one record for each
// client: that of its latest write. A client has one write open at a time, so a new sequence number
// acknowledges the others.
//
// An eviction raises a floor to the revision of the evicted record. A write executes above the
// revision in its key. So if that revision is at or above the floor, the write's record cannot have
// been evicted, and a missing record proves that the write is new. Otherwise the write is refused.
// Eviction is thus safe, and clients need not register.
//
// A full table evicts from the identity with the most bytes, and raises only that identity's floor.
// The floor of anonymous is Globals::clients_floor. It applies to all identities, because each may
// repeat a write that it first sent without credentials. The floor of any other identity is a
// record with a reserved name, which has the revision and the time of the evicted record.
class ClientSequences {
public:
    ClientSequences(const Limits& limits, Globals& globals) : limits_(limits), globals_(globals) {}

    // An identity at its limit gives up its oldest clients here, if they have been idle for long.
    admission::Decision admit(Step& step, const SequencedKey& key, std::uint64_t fingerprint,
                              const admission::Terms& terms);
    void record(Step& step, const admission::Record& admitted, const Outcome& outcome);
    void settle(Step& step, const SettledWait& wait) { records_.settle(step, wait); }

    std::size_t size() const { return records_.size() - floor_count_; }
    std::size_t count_of(IdentityId owner) const;
    void load(const WriteRecord& record);
    void append_rows(std::vector<Row>& rows) const { records_.append_rows(rows); }
    void check_invariants() const;

private:
    using Summary = WriteRecords::Summary;

    Summary floor_of(IdentityId owner) const;
    DurationMs retained(TimeMs now, TimeMs floor_at) const;
    bool fits_allowance(Step& step);
    std::optional<Summary> oldest_client_of(IdentityId owner) const;
    void evict_from_full_table(Step& step);
    void evict(Step& step, const Summary& client);
    void evict_below_common_floor(Step& step, const Summary& record);

    const Limits& limits_;
    Globals& globals_;
    WriteRecords records_;
    std::size_t floor_count_{};  // These records are floors, not clients.
};

}  // namespace gavel::statemachine
