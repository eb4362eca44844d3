#include "statemachine/deduplication/deduplication.h"

#include "statemachine/clocks.h"
#include "statemachine/rules/rules.h"

namespace gavel::statemachine {

void Deduplication::expire(Step& step) {
    legacy_.expire(step);
    plain_.expire(step);
}

admission::Decision Deduplication::admit(Step& step, const IdempotencyKey& key,
                                         const Command& command) {
    if (const auto first = legacy_.find(step, key)) {
        return admission::Repeat{first->fingerprint, first->revision, first->outcome};
    }
    const bool is_operator = step.rights == nullptr || step.rights->is_operator();
    const admission::Terms terms = admission_terms_of(command, is_operator);
    if (step.level < sequence_level) return legacy_.admit(step, key.key, command, terms);
    if (const auto sequenced = parse_sequenced_key(key.key)) {
        return clients_.admit(step, *sequenced, key.fingerprint, terms);
    }
    return plain_.admit(step, key, terms);
}

void Deduplication::record(Step& step, const IdempotencyKey& key, const admission::Record& admitted,
                           const Outcome& outcome) {
    if (step.level < sequence_level) {
        legacy_.record(step, key, outcome);
    } else if (admitted.sequence != 0) {
        clients_.record(step, admitted, outcome);
    } else {
        plain_.record(step, key, admitted.pool, outcome);
    }
}

void Deduplication::settle(Step& step, const SettledWait& wait) {
    legacy_.settle(step, wait);
    plain_.settle(step, wait);
    clients_.settle(step, wait);
}

DeduplicationUsage Deduplication::use() const {
    const bool counts_bytes = globals_.level >= sequence_level;
    return {.plain_keys = plain_key_count(),
            .clients = clients_.size(),
            .used = counts_bytes ? plain_.shared_bytes() : legacy_.young_count(age_clock(globals_)),
            .capacity = counts_bytes ? limits_.idempotency_bytes : Idempotency::most(limits_)};
}

std::uint64_t Deduplication::plain_keys_of(IdentityId owner) const {
    return globals_.level >= sequence_level ? plain_.keys_of(owner) : legacy_.count_of(owner);
}

std::optional<TimeMs> Deduplication::next_early_expiry() const {
    return globals_.level >= sequence_level ? plain_.next_early_expiry()
                                            : legacy_.next_early_expiry();
}

void Deduplication::load(const WriteRecord& record) {
    if (record.sequence != 0) {
        clients_.load(record);
    } else {
        plain_.load(record);
    }
}

void Deduplication::append_rows(std::vector<Row>& rows) const {
    legacy_.append_rows(rows);
    plain_.append_rows(rows);
    clients_.append_rows(rows);
}

void Deduplication::check_invariants() const {
    legacy_.check_invariants();
    plain_.check_invariants();
    clients_.check_invariants();
}

}  // namespace gavel::statemachine
