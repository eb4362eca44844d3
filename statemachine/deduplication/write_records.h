#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "statemachine/containers/name_index.h"
#include "statemachine/outcomes.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Stores an Outcome in about half the memory. The frequent outcomes are stored in place, and the
// others on the heap.
class PackedOutcome {
public:
    explicit PackedOutcome(const Outcome& outcome);

    Outcome unpack() const;

    // Estimates the memory on the heap. Limits count it, so it is the same on every platform, and
    // a change of the estimate needs a new format level.
    std::uint64_t heap_bytes() const;

private:
    using Boxed = std::unique_ptr<const Outcome>;
    struct PlainGrant {  // A LockGranted that is not a run.
        Token token{};
        TimeMs since{};
        bool fresh{};
        SessionId session{};
    };
    using Packed = std::variant<Done, SessionOpened, SessionEnded, SessionNotFound, PlainGrant,
                                LockQueued, LockReleased, LeftQueue, NotHolder, KeyPut, KeyDeleted,
                                KeyNotFound, PreconditionFailed, StaleToken, PrefixDeleted, Boxed>;

    Packed packed_;
};

// Returns the name of the record for a plain key or a client ID.
WriteName write_name(IdentityId owner, std::string_view key_or_client);

// Holds at most one WriteRecord for each name, ordered by revision. There may be millions, so it
// keeps them packed, and builds a WriteRecord only for a caller or for a changed row.
class WriteRecords {
public:
    // A record counts this much against Limits, plus the heap part of its outcome. That is close to
    // the memory that the record takes with all its indexes.
    static constexpr std::uint64_t record_bytes = 176;

    struct Summary {
        WriteName name{};
        Revision revision{};
        TimeMs at{};
    };

    std::optional<WriteRecord> find(const WriteName& name) const;
    Summary summary(Revision revision) const;  // The record must exist.
    std::optional<Summary> oldest() const;
    // Returns the earliest time of a record that is later than `time`.
    std::optional<TimeMs> first_time_after(TimeMs time) const;
    std::size_t size() const { return by_revision_.size(); }
    std::uint64_t bytes(KeyPool pool) const { return bytes_.at(static_cast<std::size_t>(pool)); }

    std::optional<Summary> summary(const WriteName& name) const;
    std::size_t count_of(IdentityId owner) const;
    std::uint64_t bytes_of(IdentityId owner) const;
    std::optional<Summary> oldest_of(IdentityId owner, Revision after = 0) const;
    IdentityId heaviest_owner() const;  // There must be a record.

    // Replaces the record of the same name, if there is one. That of a plain key must have the same
    // revision, because its row is named by that.
    void put(Step& step, const WriteRecord& record);
    void erase(Step& step, Revision revision);
    // Replaces the outcome of the acquire that began this wait, if it has a record here.
    void settle(Step& step, const SettledWait& wait);

    void load(const WriteRecord& record);
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    struct Stored {
        WriteName name;
        std::uint64_t sequence;
        std::uint64_t fingerprint;
        Revision revision;
        TimeMs at;
        KeyPool pool;
        PackedOutcome outcome;

        WriteRecord unpack() const;
        std::uint64_t bytes() const { return record_bytes + outcome.heap_bytes(); }
    };

    static std::string_view bytes_of_name(const WriteName& name);
    struct NameOfStored {
        std::string_view operator()(const Stored* one) const { return bytes_of_name(one->name); }
    };

    struct Owned {
        absl::btree_set<Revision> revisions;
        std::uint64_t bytes{};
    };

    Stored* find_stored(const WriteName& name) const;
    static Stored pack(const WriteRecord& record);
    // These two update all indexes but `by_name_`.
    void insert(std::unique_ptr<Stored> stored);
    std::unique_ptr<Stored> take(Revision revision);

    absl::btree_map<Revision, std::unique_ptr<Stored>> by_revision_;
    NameIndex<Stored*, NameOfStored> by_name_;
    std::map<IdentityId, Owned> by_owner_;  // No entry is empty.
    std::array<std::uint64_t, static_cast<std::size_t>(KeyPool::administration) + 1> bytes_{};
};

}  // namespace gavel::statemachine
