#include "statemachine/deduplication/client_sequences.h"

#include "base/hash.h"
#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

std::uint64_t with_nonce(std::uint64_t fingerprint, const SequencedKey& key) {
    return key.nonce.empty() ? fingerprint : hash64(key.nonce, fingerprint);
}

}  // namespace

admission::Decision ClientSequences::admit(const Step& step, const SequencedKey& key,
                                           std::uint64_t fingerprint) const {
    const std::uint64_t expected = with_nonce(fingerprint, key);
    const auto latest = records_.find(write_name(step.owner(), key.client));
    if (latest && key.sequence == latest->sequence) {
        if (latest->fingerprint != expected) return admission::Refuse{IdempotencyKeyReused{}};
        return admission::Repeat{fingerprint, latest->revision, latest->outcome};
    }
    if (step.owner() != anonymous_id) {
        // The client may have sent its first attempt before it had a token.
        const auto earlier = records_.find(write_name(anonymous_id, key.client));
        if (earlier && key.sequence == earlier->sequence && expected == earlier->fingerprint) {
            return admission::Repeat{fingerprint, earlier->revision, earlier->outcome};
        }
        if (earlier && key.sequence < earlier->sequence) {
            return admission::Refuse{IdempotencyKeyExpired{}};
        }
    }
    if (latest && key.sequence < latest->sequence) {
        return admission::Refuse{IdempotencyKeyExpired{}};
    }
    // The floor would not protect a write that executes below the revision in its key.
    if (key.revision >= step.revision) return admission::Refuse{IdempotencyKeyExpired{}};
    if (!latest && key.revision < globals_.clients_floor) {
        return admission::Refuse{IdempotencyKeyExpired{retained(step.age_clock)}};
    }
    return admission::Record{};
}

// A write's time is the leader's last clock reading before it, which is seconds old if the leader
// was paused. Only a later reading is certainly after the evicted writes.
DurationMs ClientSequences::retained(TimeMs now) const {
    return now - records_.first_time_after(globals_.clients_floor_at).value_or(now);
}

void ClientSequences::record(Step& step, const SequencedKey& key, std::uint64_t fingerprint,
                             const Outcome& outcome) {
    records_.put(step, {.name = write_name(step.owner(), key.client),
                        .sequence = key.sequence,
                        .fingerprint = with_nonce(fingerprint, key),
                        .revision = step.revision,
                        .at = step.age_clock,
                        .outcome = outcome});
    while (records_.bytes(KeyPool::shared) > limits_.client_bytes) {
        const auto oldest = records_.oldest().value_or(WriteRecords::Summary{});
        globals_.clients_floor = oldest.revision;
        globals_.clients_floor_at = oldest.at;
        records_.erase(step, oldest.revision);
    }
}

void ClientSequences::check_invariants() const {
    records_.check_invariants();
    const auto oldest = records_.oldest();
    invariant(!oldest || oldest->revision > globals_.clients_floor,
              "the records of clients are above their floor");
}

}  // namespace gavel::statemachine
