#include "statemachine/rows/rows.h"

#include <algorithm>
#include <array>
#include <boost/endian/buffers.hpp>
#include <numeric>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/exhaustive.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "statemachine/limits.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

namespace {

constexpr auto table_max = static_cast<std::size_t>(Table::runs);
static_assert(is_last_enumerator<Table::runs>);

// The most significant byte first: bytewise order is numeric order.
template <std::size_t width>
std::string big_endian(std::uint64_t value) {
    boost::endian::endian_buffer<boost::endian::order::big, std::uint64_t, 8 * width> bytes(value);
    return {reinterpret_cast<const char*>(bytes.data()), width};  // NOLINT
}

// What the first eight bytes of the row's key say.
std::uint64_t number_in(const RowKey& row) {
    std::uint64_t number = 0;
    for (const char byte : std::string_view(row.key).substr(0, 8)) {
        number = number << 8U | static_cast<unsigned char>(byte);
    }
    return number;
}

bool belongs_to_a_session(Table table) {
    return table == Table::sessions || table == Table::holders || table == Table::waiters;
}

std::uint64_t* part_for(Table table, StateMemory& memory) {
    if (table == Table::versions) return &memory.key_history;
    return belongs_to_a_session(table) ? &memory.sessions : nullptr;
}

bool has_lower_key(const Row* one, const Row* other) { return one->key < other->key; }

// Stable. The rows of one table come in a few long runs, so most halves need no merging.
void sort_runs(std::span<Row*> rows) {
    if (rows.size() < 2) return;
    const std::size_t half = rows.size() / 2;
    sort_runs(rows.first(half));
    sort_runs(rows.subspan(half));
    if (!has_lower_key(rows[half], rows[half - 1])) return;
    std::ranges::inplace_merge(rows, rows.begin() + static_cast<std::ptrdiff_t>(half),
                               has_lower_key);
}

// Stable. Most commands change a handful of rows, and a merge would allocate.
void order_few(std::vector<Row>& rows, std::span<Row*> ordered) {
    for (std::size_t next = 0; next < rows.size(); ++next) {
        std::size_t at = next;
        for (; at > 0 && has_lower_key(&rows[next], ordered[at - 1]); --at)
            ordered[at] = ordered[at - 1];
        ordered[at] = &rows[next];
    }
}

void order_rows(std::vector<Row>& rows, std::span<Row*> ordered) {
    constexpr std::size_t few = 8;
    if (rows.size() <= few) return order_few(rows, ordered);
    std::array<std::size_t, table_max + 2> starts{};
    for (const Row& row : rows) ++starts.at(static_cast<std::size_t>(row.key.table) + 1);
    std::partial_sum(starts.begin(), starts.end(), starts.begin());
    for (Row& row : rows) ordered[starts[static_cast<std::size_t>(row.key.table)]++] = &row;
    sort_runs(ordered);
}

}  // namespace

RowKey session_row(SessionId id) { return {Table::sessions, big_endian<8>(id)}; }

RowKey lock_row(std::string_view name) { return {Table::locks, std::string(name)}; }

RowKey waiter_row(const Waiter& waiter) {
    return {Table::waiters, big_endian<8>(waiter.place) + waiter.lock};
}

SessionId session_in(const RowKey& session_row) { return number_in(session_row); }
Revision place_in(const RowKey& waiter_row) { return number_in(waiter_row); }

RowKey holder_row(const Holder& holder) {
    return {Table::holders, big_endian<8>(holder.session) + holder.lock};
}

RowKey key_row(std::string_view key) { return {Table::keys, std::string(key)}; }

RowKey delay_row(std::string_view key) { return {Table::delays, std::string(key)}; }

RowKey history_row(Revision revision) { return {Table::history, big_endian<8>(revision)}; }

RowKey segment_row(std::uint64_t number) { return {Table::segments, big_endian<8>(number)}; }

RowKey gap_row(const HistoryGap& gap) {
    return {Table::gaps, (gap.kind == HistoryGap::Kind::watch_history ? 'w' : 'k') + gap.pattern};
}

RowKey version_row(std::string_view key, Revision revision) {
    RowKey row{Table::versions};
    row.key.reserve(key.size() + sizeof revision);
    row.key.append(key).append(big_endian<8>(revision));
    return row;
}

RowKey request_row(const RequestId& request, std::uint64_t window) {
    RowKey row{Table::requests, big_endian<2>(request.member)};
    row.key += big_endian<8>(request.number % window);
    return row;
}

RowKey idempotency_row(std::string_view key, IdentityId owner) {
    RowKey row{Table::idempotency, big_endian<8>(hash64(key)).append(key.substr(0, 255))};
    if (owner != anonymous_id) row.key += big_endian<8>(owner);
    return row;
}

// A client's row is overwritten by each of its writes. Plain keys come and go in order of revision.
RowKey write_row(const WriteRecord& record) {
    if (record.sequence == 0) return {Table::writes, 'k' + big_endian<8>(record.revision)};
    const WriteName& name = record.name;
    return {Table::writes,
            'c' + big_endian<8>(name.high) + big_endian<8>(name.low) + big_endian<8>(name.owner)};
}

RowKey quota_row(std::string_view prefix) {
    return {Table::quotas, std::string("/").append(prefix)};
}

RowKey schema_row(std::string_view prefix) {
    return {Table::schemas, std::string("/").append(prefix)};
}

RowKey tag_row(Revision id) { return {Table::tags, big_endian<8>(id)}; }

RowKey tagged_row(Revision tag, std::string_view key) {
    return {Table::tagged, big_endian<8>(tag).append(key)};
}

RowKey staged_row(Revision id) { return {Table::staged, big_endian<8>(id)}; }

RowKey job_row(std::string_view lock) { return {Table::jobs, std::string(lock)}; }

RowKey run_row(const JobRun& run) {
    return {Table::runs, big_endian<8>(run.token).append(run.lock)};
}

RowKey switch_row() { return {Table::access, "s"}; }

RowKey policy_row(std::string_view name) { return {Table::access, std::string("p").append(name)}; }

RowKey identity_row(std::string_view name) {
    return {Table::access, std::string("i").append(name)};
}

RowKey issuer_row(std::string_view name) { return {Table::access, std::string("j").append(name)}; }

RowKey token_row(TokenId id) { return {Table::access, 't' + big_endian<8>(id)}; }

// The ID of a session and the place of a waiter are the revisions that created them.
Revision earliest_revision_of(const RowKey& row) {
    return belongs_to_a_session(row.table) ? number_in(row) : 0;
}

void prefetch_row(const Row& row) {
    prefetch(row.key.key);
    std::visit(
        []<class Value>(const Value& value) {
            // The count of owners precedes the object.
            if constexpr (!std::is_same_v<Value, std::monostate>)
                prefetch(reinterpret_cast<const char*>(value.get()) - 16, 16 + sizeof *value);
        },
        row.value);
}

void prefetch_texts(const Row& row) {
    if (const auto* key = std::get_if<Ptr<KeyValue>>(&row.value)) {
        prefetch((*key)->key);
        (*key)->value.prefetch_size();
    }
}

void RowSums::add(Table table, RowMeasure row) {
    hash += row.hash;
    memory.total += row.memory;
    if (std::uint64_t* part = part_for(table, memory)) *part += row.memory;
}

void RowSums::remove(Table table, RowMeasure row) {
    hash -= row.hash;
    memory.total -= row.memory;
    if (std::uint64_t* part = part_for(table, memory)) *part -= row.memory;
}

void RowSums::add(const RowSums& rows) {
    static_assert(fields_of<StateMemory> == 3);
    hash += rows.hash;
    memory.total += rows.memory.total;
    memory.key_history += rows.memory.key_history;
    memory.sessions += rows.memory.sessions;
}

RowMeasure Rows::put(RowKey&& key, RowValue&& value, RowMeasure replaced) {
    const RowMeasure measure = measure_row(key, value);
    sums_.remove(key.table, replaced);
    sums_.add(key.table, measure);
    changed_text_bytes_ += measure.text_bytes;
    changed_.emplace_back(std::move(key), std::move(value));
    return measure;
}

void Rows::erase(RowKey&& key, RowMeasure erased) {
    sums_.remove(key.table, erased);
    changed_text_bytes_ += key.key.size();
    changed_.emplace_back(std::move(key), std::monostate{});
}

std::vector<Row> Rows::take_changed() {
    std::vector<Row> taken;
    taken.reserve(changed_.size());
    ordered_.resize(changed_.size());
    order_rows(changed_, ordered_);
    for (Row* row : ordered_) {
        // Of the values that one row went through, the last one stays.
        if (!taken.empty() && taken.back().key == row->key) taken.pop_back();
        taken.push_back(std::move(*row));
    }
    changed_.clear();  // Its room serves the next command.
    changed_text_bytes_ = 0;
    return taken;
}

}  // namespace gavel::statemachine
