#include "statemachine/deduplication/write_records.h"

#include <algorithm>
#include <boost/mp11/algorithm.hpp>
#include <type_traits>
#include <utility>

#include "base/exhaustive.h"
#include "base/hash.h"
#include "base/invariant.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {
namespace {

constexpr std::uint64_t boxed_outcome_bytes = 80;

// Counts the texts and lists of the outcomes that are recorded.
struct VariableBytes {
    std::uint64_t operator()(const LockGranted& granted) const { return granted.label.size(); }
    std::uint64_t operator()(const RunRefused& refused) const { return refused.label.size(); }
    std::uint64_t operator()(const LockHeld& held) const { return held.lock.size(); }
    std::uint64_t operator()(const LockRefused& refused) const { return refused.lock.size(); }
    std::uint64_t operator()(const RollBackRefused& refused) const { return refused.key.size(); }
    std::uint64_t operator()(const AccessRefused& refused) const { return refused.name.size(); }
    std::uint64_t operator()(const TagRefused& refused) const {
        return refused.name.size() + refused.prefix.size();
    }
    std::uint64_t operator()(const Transacted& done) const { return 16 * done.results.size(); }
    std::uint64_t operator()(const MembersChanged& done) const { return 2 * done.added.size(); }
    std::uint64_t operator()(const ConsulTransacted& done) const {
        return 16 * done.operations.size();
    }
    std::uint64_t operator()(const Deadlock& deadlock) const {
        std::uint64_t bytes = 0;
        for (const auto& wait : deadlock.cycle) bytes += 40 + wait.lock.size();
        return bytes;
    }
    template <class Other>
    std::uint64_t operator()(const Other& /*outcome*/) const {
        static_assert(std::is_trivially_copyable_v<Other> || LackOfRoom<Other> || Outdated<Other>,
                      "a recorded outcome with a text or a list needs its size here");
        return 0;
    }
};

// btree_map::at() calls into Abseil's shared library, which would tie the package to one Debian
// release.
template <class Map>
const auto& existing_record(const Map& records, Revision revision) {
    const auto found = records.find(revision);
    invariant(found != records.end(), "the write record exists");
    return *found->second;
}

// The pointer does not own the record, which saves an allocation.
RowMeasure measure_of(const RowKey& row, const WriteRecord& record) {
    return measure_row(row, Ptr<WriteRecord>(Ptr<WriteRecord>(), &record));
}

}  // namespace

PackedOutcome::PackedOutcome(const Outcome& outcome)
    : packed_(std::visit(
          [&outcome]<class Kind>(const Kind& alternative) -> Packed {
              if constexpr (boost::mp11::mp_contains<Packed, Kind>::value) {
                  return alternative;
              } else if constexpr (std::is_same_v<Kind, LockGranted>) {
                  const auto& [token, since, fresh, session, label, attempt] = alternative;
                  if (label.empty() && attempt == 0)
                      return PlainGrant{token, since, fresh, session};
              }
              return std::make_unique<const Outcome>(outcome);
          },
          outcome)) {}

Outcome PackedOutcome::unpack() const {
    return std::visit(
        []<class Kind>(const Kind& alternative) -> Outcome {
            if constexpr (std::is_same_v<Kind, Boxed>) {
                return *alternative;
            } else if constexpr (std::is_same_v<Kind, PlainGrant>) {
                const auto& [token, since, fresh, session] = alternative;
                return LockGranted{token, since, fresh, session};
            } else {
                return alternative;
            }
        },
        packed_);
}

std::uint64_t PackedOutcome::heap_bytes() const {
    const auto* boxed = std::get_if<Boxed>(&packed_);
    return boxed == nullptr ? 0 : boxed_outcome_bytes + std::visit(VariableBytes{}, **boxed);
}

static_assert(is_last_enumerator<KeyPool::administration>);

WriteName write_name(IdentityId owner, std::string_view key_or_client) {
    constexpr std::uint64_t second_seed = 0x9E37'79B9'7F4A'7C15;
    return {
        .high = hash64(key_or_client), .low = hash64(key_or_client, second_seed), .owner = owner};
}

std::string_view WriteRecords::bytes_of_name(const WriteName& name) {
    static_assert(std::has_unique_object_representations_v<WriteName>);
    return {reinterpret_cast<const char*>(&name), sizeof name};  // NOLINT
}

WriteRecords::Stored WriteRecords::pack(const WriteRecord& record) {
    return {record.name, record.sequence, record.fingerprint,           record.revision,
            record.at,   record.pool,     PackedOutcome(record.outcome)};
}

WriteRecord WriteRecords::Stored::unpack() const {
    static_assert(fields_of<WriteRecord> == 7);
    return {.name = name,
            .sequence = sequence,
            .fingerprint = fingerprint,
            .revision = revision,
            .at = at,
            .pool = pool,
            .outcome = outcome.unpack()};
}

WriteRecords::Stored* WriteRecords::find_stored(const WriteName& name) const {
    Stored* const* found = by_name_.find(bytes_of_name(name));
    return found != nullptr ? *found : nullptr;
}

std::optional<WriteRecord> WriteRecords::find(const WriteName& name) const {
    const Stored* stored = find_stored(name);
    if (stored == nullptr) return std::nullopt;
    return stored->unpack();
}

WriteRecords::Summary WriteRecords::summary(Revision revision) const {
    const Stored& stored = existing_record(by_revision_, revision);
    return {stored.name, revision, stored.at};
}

std::optional<WriteRecords::Summary> WriteRecords::oldest() const {
    if (by_revision_.empty()) return std::nullopt;
    const auto& [revision, stored] = *by_revision_.begin();
    return Summary{stored->name, revision, stored->at};
}

std::optional<WriteRecords::Summary> WriteRecords::summary(const WriteName& name) const {
    const Stored* stored = find_stored(name);
    if (stored == nullptr) return std::nullopt;
    return Summary{name, stored->revision, stored->at};
}

std::size_t WriteRecords::count_of(IdentityId owner) const {
    const auto own = by_owner_.find(owner);
    return own == by_owner_.end() ? 0 : own->second.revisions.size();
}

std::uint64_t WriteRecords::bytes_of(IdentityId owner) const {
    const auto own = by_owner_.find(owner);
    return own == by_owner_.end() ? 0 : own->second.bytes;
}

std::optional<WriteRecords::Summary> WriteRecords::oldest_of(IdentityId owner,
                                                             Revision after) const {
    const auto own = by_owner_.find(owner);
    if (own == by_owner_.end()) return std::nullopt;
    const auto first = own->second.revisions.upper_bound(after);
    if (first == own->second.revisions.end()) return std::nullopt;
    return summary(*first);
}

IdentityId WriteRecords::heaviest_owner() const {
    const auto bytes = [](const auto& own) { return own.second.bytes; };
    return std::ranges::max_element(by_owner_, {}, bytes)->first;
}

// A binary search over revisions works because the age clock never goes back.
std::optional<TimeMs> WriteRecords::first_time_after(TimeMs time) const {
    if (by_revision_.empty() || by_revision_.rbegin()->second->at <= time) return std::nullopt;
    const auto time_from = [this](Revision from) {
        return by_revision_.lower_bound(from)->second->at;
    };
    Revision low = by_revision_.begin()->first;
    Revision high = by_revision_.rbegin()->first;
    while (low < high) {
        const Revision middle = low + (high - low) / 2;
        if (time_from(middle) > time) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return time_from(low);
}

void WriteRecords::put(Step& step, const WriteRecord& record) {
    RowKey row = write_row(record);
    RowMeasure replaced;
    if (const Stored* present = find_stored(record.name)) {
        replaced = measure_of(row, present->unpack());
        std::unique_ptr<Stored> stored = take(present->revision);
        *stored = pack(record);
        insert(std::move(stored));
    } else {
        load(record);
    }
    step.rows.put(std::move(row), std::make_shared<const WriteRecord>(record), replaced);
}

void WriteRecords::erase(Step& step, Revision revision) {
    const std::unique_ptr<Stored> stored = take(revision);
    by_name_.erase(bytes_of_name(stored->name));
    const WriteRecord record = stored->unpack();
    RowKey row = write_row(record);
    const RowMeasure measure = measure_of(row, record);
    step.rows.erase(std::move(row), measure);
}

void WriteRecords::settle(Step& step, const SettledWait& wait) {
    const auto found = by_revision_.find(wait.waiter->attempt);
    if (found == by_revision_.end()) return;
    WriteRecord record = found->second->unpack();
    record.outcome = wait.outcome;
    put(step, record);
}

void WriteRecords::insert(std::unique_ptr<Stored> stored) {
    const Revision revision = stored->revision;
    bytes_.at(static_cast<std::size_t>(stored->pool)) += stored->bytes();
    Owned& own = by_owner_[stored->name.owner];
    own.revisions.insert(own.revisions.end(), revision);
    own.bytes += stored->bytes();
    by_revision_.emplace_hint(by_revision_.end(), revision, std::move(stored));
}

std::unique_ptr<WriteRecords::Stored> WriteRecords::take(Revision revision) {
    const auto found = by_revision_.find(revision);
    invariant(found != by_revision_.end(), "the write record exists");
    std::unique_ptr<Stored> stored = std::move(found->second);
    by_revision_.erase(found);
    bytes_.at(static_cast<std::size_t>(stored->pool)) -= stored->bytes();
    const auto own = by_owner_.find(stored->name.owner);
    own->second.revisions.erase(revision);
    own->second.bytes -= stored->bytes();
    if (own->second.revisions.empty()) by_owner_.erase(own);
    return stored;
}

void WriteRecords::load(const WriteRecord& record) {
    // Only a corrupt state has a revision twice, and its hash gets it rejected.
    if (by_revision_.contains(record.revision)) return;
    auto stored = std::make_unique<Stored>(pack(record));
    by_name_.insert(stored.get());
    insert(std::move(stored));
}

void WriteRecords::append_rows(std::vector<Row>& rows) const {
    for (const auto& [revision, stored] : by_revision_) {
        auto record = std::make_shared<const WriteRecord>(stored->unpack());
        RowKey row = write_row(*record);
        rows.emplace_back(std::move(row), std::move(record));
    }
}

void WriteRecords::check_invariants() const {
    invariant(by_name_.size() == by_revision_.size(), "each write record has one name");
    decltype(bytes_) counted{};
    for (const auto& [revision, stored] : by_revision_) {
        invariant(stored->revision == revision && find_stored(stored->name) == stored.get(),
                  "each name leads to its write record");
        counted.at(static_cast<std::size_t>(stored->pool)) += stored->bytes();
    }
    invariant(counted == bytes_, "the bytes of write records are counted");
    std::size_t owned = 0;
    for (const auto& [owner, own] : by_owner_) {
        std::uint64_t bytes = 0;
        for (const Revision revision : own.revisions) {
            const Stored& stored = existing_record(by_revision_, revision);
            invariant(stored.name.owner == owner, "a write record is listed for its owner");
            bytes += stored.bytes();
        }
        invariant(bytes == own.bytes, "the bytes of each owner are counted");
        owned += own.revisions.size();
    }
    invariant(owned == size(), "each write record is counted for its owner");
}

}  // namespace gavel::statemachine
