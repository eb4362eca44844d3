#include "statemachine/history/segments.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

void store_segment(Rows& rows, Segments::Stored& segment, std::uint64_t number,
                   std::string_view bytes) {
    segment.row = std::make_shared<const LogSegment>(number, Bytes(bytes));
    segment.measure = rows.put(segment_row(number), segment.row);
    segment.set_bytes(segment.row->records);
    segment.seal();
}

// Returns false if the bytes are not a sequence of records.
bool index_segment(Segment& segment, std::string_view bytes) {
    segment.set_bytes(bytes);
    while (!bytes.empty()) {
        const std::size_t before = bytes.size();
        const auto record = take_record(bytes);
        if (!record) return false;
        segment.add(Segment::entry_for(*record, before - bytes.size()));
    }
    return true;
}

}  // namespace

// Builds the new list of sealed segments from the old one, which it takes in order.
class Segments::Rewriter {
public:
    Rewriter(Segments& owner, Rows& rows) : owner_(owner), rows_(rows) {}

    void take(Stored&& segment) {
        const bool merges = follows_change_ && has_space_for(segment.bytes().size());
        follows_change_ = segment.is_marked || merges;
        if (!follows_change_) {
            flush();
            return done_.push_back(std::move(segment));
        }
        rows_.erase(segment_row(segment.row->number), segment.measure);
        for (const Segment::Entry& entry : segment.entries()) {
            if (entry.fate == Segment::Fate::keep) {
                add(segment.row->number, entry, segment.bytes_of(entry));
            } else if (entry.fate == Segment::Fate::drop_value) {
                LogRecord record = segment.record_of(entry);
                record.replaced.reset();
                const std::string_view bytes = encode(record, owner_.buffer_);
                add(segment.row->number, Segment::entry_for(record, bytes.size()), bytes);
            }
        }
    }

    std::vector<Stored> finish() && {
        flush();
        return std::move(done_);
    }

private:
    bool has_space_for(std::size_t size) const {
        if (draft_) return owner_.fits(bytes_.size(), size);
        return !done_.empty() && owner_.fits(done_.back().bytes().size(), size);
    }

    // What remains of a segment fits into one, so it needs its number at most once.
    void add(std::uint64_t number, const Segment::Entry& entry, std::string_view bytes) {
        if (!has_space_for(bytes.size())) {
            flush();
            draft_.emplace();
            number_ = number;
        } else if (!draft_) {
            draft_ = std::move(done_.back());
            done_.pop_back();
            number_ = draft_->row->number;
            bytes_ = draft_->bytes();
            rows_.erase(segment_row(number_), draft_->measure);
        }
        draft_->add(entry);
        bytes_ += bytes;
    }

    void flush() {
        if (!draft_) return;
        store_segment(rows_, *draft_, number_, bytes_);
        done_.push_back(*std::exchange(draft_, std::nullopt));
        bytes_.clear();
    }

    Segments& owner_;
    Rows& rows_;
    std::vector<Stored> done_;
    bool follows_change_{};
    std::optional<Stored> draft_;
    std::uint64_t number_{};
    std::string bytes_;
};

void Segments::append(Rows& rows, const LogRecord& record) {
    const std::string_view bytes = encode(record, buffer_);
    std::string& open = globals_.open_segment;
    if (!fits(open.size(), bytes.size())) seal(rows);

    const Segment::Entry entry = Segment::entry_for(record, bytes.size());
    segments_.back().add(entry);
    count(entry);
    if (fits(0, bytes.size())) {
        segments_.back().set_bytes(open += bytes);
    } else {
        store_segment(rows, segments_.back(), globals_.next_segment++, bytes);
        segments_.emplace_back();
    }
}

void Segments::seal(Rows& rows) {
    if (segments_.back().empty()) return;
    store_segment(rows, segments_.back(), globals_.next_segment++, globals_.open_segment);
    globals_.open_segment.clear();
    segments_.emplace_back();
}

void Segments::count(const Segment::Entry& entry) {
    weights_[std::to_underlying(entry.budget)] += entry.weight();
    if (entry.budget == LogBudget::versions) ++version_count_;
    index_bytes_ += entry.weight() - entry.size;
}

void Segments::count_again() {
    weights_ = {};
    version_count_ = index_bytes_ = 0;
    for (const Segment& segment : segments_) {
        for (const LogBudget budget : {LogBudget::versions, LogBudget::events})
            weights_[std::to_underlying(budget)] += segment.weight(budget);
        version_count_ += segment.version_count();
        index_bytes_ += segment.weight() - segment.bytes().size();
    }
}

void Segments::move_to_events_budget(LogPosition position) {
    const auto [segment, found] = find(position);
    Segment::Entry& entry = writable(segment, *found);
    if (entry.budget == LogBudget::events) return;
    segments_[segment].move_to_events_budget(entry);
    weights_[std::to_underlying(LogBudget::versions)] -= entry.weight();
    weights_[std::to_underlying(LogBudget::events)] += entry.weight();
    --version_count_;
}

Segment::Entry& Segments::writable(std::size_t segment, const Segment::Entry& entry) {
    const std::span<Segment::Entry> entries = segments_[segment].entries();
    return entries[static_cast<std::size_t>(&entry - entries.data())];
}

void Segments::mark(std::size_t segment, const Segment::Entry& entry, Segment::Fate fate) {
    writable(segment, entry).fate = std::max(entry.fate, fate);
    segments_[segment].is_marked = true;
}

void Segments::rewrite(Rows& rows) {
    if (segments_.back().is_marked) seal(rows);
    Stored open = std::move(segments_.back());
    segments_.pop_back();
    Rewriter rewriter(*this, rows);
    for (Stored& segment : segments_) rewriter.take(std::move(segment));
    segments_ = std::move(rewriter).finish();
    segments_.push_back(std::move(open));
    count_again();
}

std::size_t Segments::first_reaching(LogPosition position) const {
    const auto sealed = all().first(segments_.size() - 1);
    const auto last_of = [](const Segment& segment) { return segment.last_position(); };
    return static_cast<std::size_t>(std::ranges::lower_bound(sealed, position, {}, last_of) -
                                    sealed.begin());
}

std::pair<std::size_t, const Segment::Entry*> Segments::find(LogPosition position) const {
    const std::size_t segment = first_reaching(position);
    const auto entries = segments_[segment].entries();
    const auto at = std::ranges::lower_bound(entries, position, {}, &Segment::Entry::position);
    invariant(at != entries.end() && at->position() == position, "an indexed record is in the log");
    return {segment, &*at};
}

LogRecord Segments::record_at(LogPosition position) const {
    const auto [segment, entry] = find(position);
    return segments_[segment].record_of(*entry);
}

void Segments::load(Ptr<LogSegment> row, RowMeasure measure) {
    Stored segment;
    if (!index_segment(segment, row->records) || segment.empty()) {
        is_corrupt_ = true;
        return;
    }
    segment.row = std::move(row);
    segment.measure = measure;
    segment.seal();
    index_bytes_ += segment.weight() - segment.bytes().size();
    segments_.insert(segments_.end() - 1, std::move(segment));
}

bool Segments::finish_load() {
    const std::span<Stored> sealed(segments_.begin(), segments_.end() - 1);
    std::ranges::sort(sealed, {}, [](const Stored& segment) { return segment.row->number; });
    if (is_corrupt_ || !index_segment(segments_.back(), globals_.open_segment)) return false;
    if (!sealed.empty() && sealed.back().row->number >= globals_.next_segment) return false;
    count_again();

    LogPosition last{};
    for (const Segment& segment : segments_) {
        if (segment.entries().size() > 1 && !fits(0, segment.bytes().size())) return false;
        for (const Segment::Entry& entry : segment.entries()) {
            if (std::exchange(last, entry.position()) >= entry.position()) return false;
        }
    }
    return last.revision <= globals_.revision() &&
           (globals_.next_segment != 0 || segments_.front().empty());
}

void Segments::append_rows(std::vector<Row>& rows) const {
    for (const Stored& segment : segments_) {
        if (segment.row) rows.emplace_back(segment_row(segment.row->number), segment.row);
    }
}

void Segments::check_invariants() const {
    std::array<std::uint64_t, 2> weights{};
    std::uint64_t number = 0;
    LogPosition last{};
    for (const Stored& segment : segments_) {
        const bool is_open = &segment == &segments_.back();
        invariant(is_open == (segment.row == nullptr), "only the last segment is open");
        invariant(is_open || std::exchange(number, segment.row->number) < segment.row->number,
                  "segments are in the order of their numbers");
        std::size_t size = 0;
        for (const Segment::Entry& entry : segment.entries()) {
            invariant(std::exchange(last, entry.position()) < entry.position() &&
                          std::exchange(size, size + entry.size) == entry.offset &&
                          entry.fate == Segment::Fate::keep,
                      "records are contiguous and in order");
            weights[std::to_underlying(entry.budget)] += entry.weight();
        }
        invariant(size == segment.bytes().size() && (is_open || size > 0),
                  "a segment consists of its records");
    }
    invariant(segments_.back().bytes() == globals_.open_segment, "the open segment is current");
    invariant(weights == weights_, "the weights of the records are counted");
}

}  // namespace gavel::statemachine
