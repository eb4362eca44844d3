#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/deduplication/admission.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// The first outcome under each Idempotency-Key, for a day of the age clock, or, of the oldest of
// many, for less of it (Limits::idempotency_least_ms). A table that is full of younger ones refuses
// new keys, those of requests that free something last. It gets new keys only below level 8.
class Idempotency {
public:
    explicit Idempotency(const Limits& limits) : limits_(limits) {}

    // Removes what has expired, the oldest first and a few at a time, so that no command has much
    // to do.
    void expire(Step& step);

    // Null: not used within the last day. An identity also finds the very request that it sent as
    // anonymous, before it had a token.
    Ptr<IdempotencyRecord> find(const Step& step, const IdempotencyKey& key) const;
    // An identity at its allowance gives up its oldest key, if that is old enough.
    admission::Decision admit(Step& step, std::string_view key, const Command& command,
                              const admission::Terms& terms);
    std::size_t count() const { return records_.size(); }
    std::size_t count_of(IdentityId owner) const;
    // Without the keys that are only waiting to be removed.
    std::size_t young_count(TimeMs now) const;
    // The age clock's time at which the oldest key expires. Nothing while there are few keys.
    std::optional<TimeMs> next_early_expiry() const;
    // Of requests that free nothing.
    static std::size_t most(const Limits& limits) {
        return limits.idempotency_keys - limits.idempotency_keys / 10;
    }
    void record(Step& step, const IdempotencyKey& key, Outcome outcome);

    // The acquire that went into a queue under this key has come to its end.
    void settle(Step& step, const SettledWait& wait);

    void load(Ptr<IdempotencyRecord> record, RowMeasure measure);
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    struct Entry {
        Ptr<IdempotencyRecord> record{};
        RowMeasure measure{};
    };

    using Name = std::pair<IdentityId, std::string_view>;
    struct ByName {
        using is_transparent = void;
        bool operator()(const Name& one, const Name& other) const { return one < other; }
    };
    using Records = std::map<std::pair<IdentityId, std::string>, Entry, ByName>;

    Ptr<IdempotencyRecord> find(const Name& name, TimeMs now) const;
    bool has_own_room(Step& step, std::uint64_t most);
    void enter(Records::iterator at, Revision revision);
    void leave(const IdempotencyRecord& record);
    void forget(Step& step, Records::iterator at);
    bool is_over(const IdempotencyRecord& record, TimeMs now) const;
    void store(Step& step, Entry& entry, IdempotencyRecord record);

    const Limits& limits_;
    Records records_;
    // By revision. That is by expiry too, since the age clock does not go back.
    std::map<Revision, Records::iterator> by_age_;
    // Anonymous has the rest, so that a cluster without identities pays nothing.
    std::map<IdentityId, std::set<Revision>> by_owner_;
    std::size_t owned_{};
};

}  // namespace gavel::statemachine
