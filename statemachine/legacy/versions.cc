#include "statemachine/legacy/versions.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/invariant.h"

namespace gavel::statemachine::legacy {

namespace {

constexpr int versions_expired_per_command_max = 8;
constexpr std::uint64_t version_groups = 512;

// What a piece takes beside its texts, about, in memory: the value, its name in the order of being
// forgotten, its place in the past. A number of our own and not a sizeof, as for the history.
constexpr std::uint64_t piece_overhead_bytes = 512;

const std::string& name_of(const KeyRecord& change) {
    if (const auto* put = std::get_if<Ptr<KeyValue>>(&change)) return (*put)->key;
    return std::get<Ptr<KeyDeletion>>(change)->key;
}

bool is_deletion(const KeyRecord& change) {
    return std::holds_alternative<Ptr<KeyDeletion>>(change);
}

Revision revision_in(const Versions::Piece& piece) { return revision_of(piece.version->change); }

bool goes_before(const Versions::Turn& one, const Versions::Turn& other) {
    if (one.over != other.over) return one.over < other.over;
    return std::tie(one.record->key, one.revision) < std::tie(other.record->key, other.revision);
}

FairShare::Item share_item_of(const Versions::Turn& turn) {
    return {.age = turn.over,
            .name = turn.record->key,
            .serial = turn.revision,
            .weight = turn.bytes,
            .category = FairShare::category_of({Subject::Kind::key, turn.record->key})};
}

}  // namespace

std::uint64_t footprint(const PastVersion& version) {
    if (const auto* put = std::get_if<Ptr<KeyValue>>(&version.change)) {
        const KeyValue& value = **put;
        return piece_overhead_bytes + value.key.size() + value.value.size() +
               value.content_type.size() + value.author.size() + value.reason.size() +
               value.identity.size();
    }
    const KeyDeletion& deletion = *std::get<Ptr<KeyDeletion>>(version.change);
    return piece_overhead_bytes + deletion.key.size() + deletion.author.size() +
           deletion.reason.size() + deletion.identity.size();
}

Versions::Versions(const Limits& limits, HistoryGaps& gaps)
    : limits_(limits), older_(limits.version_bytes / version_groups), gaps_(gaps) {
    invariant(limits.versions_per_key > 0, "a past keeps its newest piece");
}

void Versions::note(Step& step, const Ptr<KeyValue>& before, bool is_deleted) {
    Record& record = record_of(before->key);
    add(step, record, before);
    if (is_deleted) bury(step, record, before);
}

Versions::Record& Versions::record_of(const std::string& key) {
    if (const auto* found = records_.find(key)) return **found;
    auto made = std::make_unique<Record>(Record{.key = key});
    Record& record = *made;
    records_.insert(std::move(made));
    return record;
}

// Once its past has another last piece, or none.
void Versions::note_end(Record& record) {
    const bool is_deleted = !record.past.empty() && is_deletion(record.past.back().version->change);
    if (std::exchange(record.ends_in_deletion, is_deleted) == is_deleted) return;
    if (is_deleted) {
        deleted_.emplace(record.key, revision_in(record.past.back()));
    } else {
        deleted_.erase(record.key);
    }
}

void Versions::bury(Step& step, Record& record, const Ptr<KeyValue>& last) {
    add(step, record,
        std::make_shared<const KeyDeletion>(KeyDeletion{.key = last->key,
                                                        .revision = step.revision,
                                                        .version = last->version,
                                                        .at = step.time,
                                                        .author = std::string(step.author),
                                                        .reason = std::string(step.reason),
                                                        .identity = step.identity_name()}));
}

void Versions::add(Step& step, Record& record, KeyRecord change) {
    Turn turn{step.revision, revision_of(change), step.age_clock, &record};
    auto version = std::make_shared<const PastVersion>(
        PastVersion{.change = std::move(change), .over = turn.over, .over_at = turn.over_at});
    const RowMeasure measure = step.rows.put(version_row(record.key, turn.revision), version);

    turn.bytes = footprint(*version);
    bytes_ += turn.bytes;
    if (!turns_.empty() && goes_before(turn, turns_.back())) is_in_order_ = false;
    record.past.push_back({std::move(version), measure, turns_.insert(turns_.end(), turn)});
    note_end(record);
    if (record.past.size() > limits_.versions_per_key) raise_floor(step, take_first(step, record));
}

// A command may change its keys in any order, so its turns are sorted once it has made them all.
void Versions::put_in_order() {
    if (std::exchange(is_in_order_, true) || turns_.empty()) return;
    auto first = turns_.end();
    while (first != turns_.begin() && std::prev(first)->over == turns_.back().over) --first;
    std::list<Turn> latest;
    latest.splice(latest.end(), turns_, first, turns_.end());
    latest.sort(goes_before);
    turns_.splice(turns_.end(), latest);
}

void Versions::expire(Step& step) {
    for (int i = 0; i < versions_expired_per_command_max && !turns_.empty(); ++i) {
        if (turns_.begin()->over_at + limits_.version_ms > step.age_clock) return;
        forget_next(step);
    }
}

void Versions::make_room(Step& step) {
    put_in_order();
    for (std::size_t left = versions_shed_per_command; left > 0 && !turns_.empty();) {
        move_boundary();
        left -= evict(step, left);
    }
}

std::size_t Versions::count_to_shed(std::uint64_t bytes, FormatLevel level) {
    std::size_t count = 0;
    std::uint64_t freed = 0;
    for (auto turn = turns_.begin(); turn != turns_.end() && freed < bytes; ++turn, ++count) {
        freed += turn->bytes;
    }
    if (level < fair_history_level || !newest_older_) return count;
    // The heaviest prefix goes first, and its pieces may be much larger than the oldest ones.
    return std::min<std::size_t>(count, bytes / older_.victims().items.front().weight + 1);
}

void Versions::trim(Step& step) {
    put_in_order();
    for (move_boundary(); bytes_ > limits_.version_bytes; move_boundary()) evict(step, SIZE_MAX);
}

// The boundary moves both ways, so that it depends only on the pieces, as it does after a load.
void Versions::move_boundary() {
    const std::uint64_t newest_bytes_max = bytes_ / 4;
    while (bytes_ - older_.weight() > newest_bytes_max) {
        const auto turn = newest_older_ ? std::next(*newest_older_) : turns_.begin();
        turn->is_older = true;
        older_.add(share_item_of(*turn));
        newest_older_ = turn;
    }
    while (newest_older_ &&
           bytes_ - older_.weight() + (*newest_older_)->bytes <= newest_bytes_max) {
        const auto turn = *newest_older_;
        turn->is_older = false;
        older_.remove(share_item_of(*turn));
        newest_older_ = turn != turns_.begin() ? std::optional(std::prev(turn)) : std::nullopt;
    }
}

std::size_t Versions::evict(Step& step, std::size_t most) {
    if (step.level < fair_history_level || !newest_older_) {
        forget_next(step);
        return 1;
    }
    auto items = older_.victims().items;
    items.resize(std::min(items.size(), most));
    older_.remove_together(items);
    GapSummary all;
    for (const FairShare::Item& item : items) {
        Record& record = **records_.find(item.name);
        record.past.front().turn->is_older = false;
        const GapSummary gap = take_first(step, record);
        if (gap.pattern) all.add(*gap.pattern, gap.through);
    }
    raise_floor(step, all);
    return items.size();
}

// The deletion of a key that is gone stays. Without it the floor of all keys would rise.
std::size_t Versions::erase(Step& step, std::string_view key, bool is_present) {
    const auto* found = records_.find(key);
    if (found == nullptr) return 0;
    Record& record = **found;
    std::size_t values = 0;
    for (auto left = record.past.size() - (record.ends_in_deletion && !is_present ? 1 : 0);
         left > 0; --left) {
        if (!is_deletion(record.past.front().version->change)) ++values;
        take_first(step, record);  // A key that is there tells itself from when on it is known.
    }
    return values;
}

void Versions::forget_next(Step& step) {
    invariant(!turns_.empty(), "a past that is empty takes no room");
    Record& record = *turns_.front().record;
    invariant(record.past.front().turn == turns_.begin(), "a past is forgotten from its beginning");
    raise_floor(step, take_first(step, record));
}

GapSummary Versions::take_first(Step& step, Record& record) {
    const Piece first = std::move(record.past.front());
    const Revision revision = first.turn->revision;
    record.past.erase(record.past.begin());
    // Only the pieces count against the limit, and not the room that a busy key once needed.
    if (record.past.size() * 4 <= record.past.capacity() && !record.past.empty())
        record.past.shrink_to_fit();
    if (first.turn->is_older) older_.remove(share_item_of(*first.turn));
    if (newest_older_ && *newest_older_ == first.turn) {
        newest_older_ =
            first.turn != turns_.begin() ? std::optional(std::prev(*newest_older_)) : std::nullopt;
    }
    bytes_ -= first.turn->bytes;
    turns_.erase(first.turn);
    step.rows.erase(version_row(record.key, revision), first.measure);
    GapSummary gap;
    if (!record.past.empty()) return gap;
    if (record.ends_in_deletion) gap.add(exact_pattern({Subject::Kind::key, record.key}), revision);
    note_end(record);
    records_.erase(record.key);
    return gap;
}

void Versions::raise_floor(Step& step, const GapSummary& gap) {
    if (!gap.pattern) return;
    if (step.level >= fair_history_level) {
        gaps_.start(step, floor_);
        gaps_.record(step, gap);
    }
    floor_ = std::max(floor_, gap.through);
}

Revision Versions::floor(std::string_view name, bool is_prefix) const {
    return gaps_.has_started() ? gaps_.floor({Subject::Kind::key, name}, is_prefix) : floor_;
}

void Versions::load(Ptr<PastVersion> version, RowMeasure measure) {
    Record& record = record_of(name_of(version->change));
    const Turn turn{version->over, revision_of(version->change), version->over_at, &record,
                    footprint(*version)};
    bytes_ += turn.bytes;
    record.past.push_back({std::move(version), measure, turns_.insert(turns_.end(), turn)});
}

bool Versions::finish_load(Revision floor) {
    floor_ = floor;
    // To sort the list itself would wait for memory at each comparison.
    std::vector<std::pair<Revision, std::list<Turn>::const_iterator>> order;
    order.reserve(turns_.size());
    std::vector<Record*> records;
    for (auto turn = turns_.cbegin(); turn != turns_.cend(); ++turn) {
        order.emplace_back(turn->over, turn);
        if (turn->record->past.front().turn == turn) records.push_back(turn->record);
    }
    for (Record* record : records) {
        Past& past = record->past;
        std::ranges::sort(past, {}, [](const Piece& piece) { return piece.turn->revision; });
        const auto goes_back = [](const Piece& one, const Piece& next) {
            return one.turn->revision >= next.turn->revision || one.turn->over > next.turn->over;
        };
        if (std::ranges::adjacent_find(past, goes_back) != past.end()) return false;
        note_end(*record);
    }
    std::ranges::sort(order, [](const auto& one, const auto& other) {
        return one.first != other.first ? one.first < other.first
                                        : goes_before(*one.second, *other.second);
    });
    for (const auto& [over, turn] : order) turns_.splice(turns_.end(), turns_, turn);
    move_boundary();
    return true;
}

const Versions::Past* Versions::find(std::string_view key) const {
    const auto* found = records_.find(key);
    return found == nullptr ? nullptr : &(*found)->past;
}

void Versions::visit_pasts(const std::function<void(const Named&)>& visit) const {
    for (auto turn = turns_.begin(); turn != turns_.end(); ++turn) {
        const Record& record = *turn->record;
        if (record.past.front().turn == turn) visit({record.key, &record.past});
    }
}

void Versions::append_rows(std::vector<Row>& rows) const {
    visit_pasts([&rows](const Named& one) {
        for (const Piece& piece : *one.past) {
            rows.push_back({version_row(one.key, revision_in(piece)), piece.version});
        }
    });
}

void Versions::check_invariants() const {
    std::uint64_t bytes = 0;
    std::size_t count = 0, pasts = 0, deleted = 0;
    visit_pasts([&](const Named& one) {
        const Past& past = *one.past;
        invariant(find(one.key) == &past, "a past is found by its name");
        invariant(past.size() <= limits_.versions_per_key, "a past has no more than allowed");
        invariant(past.capacity() <= 4 * past.size(), "a past holds little room to spare");
        for (const Piece& piece : past) {
            bytes += footprint(*piece.version);
            invariant(&piece.turn->record->past == &past &&
                          piece.turn->over == piece.version->over &&
                          piece.turn->revision == revision_in(piece),
                      "each piece has its turn");
        }
        const bool is_deleted = is_deletion(past.back().version->change);
        invariant(deleted_.contains(one.key) == is_deleted, "what was deleted is listed");
        deleted += is_deleted ? 1 : 0;
        count += past.size();
        ++pasts;
    });
    invariant(pasts == records_.size() && deleted == deleted_.size(), "there are no other pasts");
    invariant(std::ranges::is_sorted(turns_, goes_before), "the turns are in order");
    invariant(count == turns_.size(), "nothing else has a turn");
    invariant(bytes == bytes_, "the bytes of the past are counted");
    invariant(bytes_ <= limits_.version_bytes, "the past keeps to its size");
    std::uint64_t older_bytes = 0;
    for (const Turn& turn : turns_) older_bytes += turn.is_older ? turn.bytes : 0;
    invariant(
        older_bytes == older_.weight() && std::ranges::is_partitioned(turns_, &Turn::is_older),
        "the older pieces come first, and are counted");
}

}  // namespace gavel::statemachine::legacy
