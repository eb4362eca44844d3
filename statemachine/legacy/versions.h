#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/containers/name_index.h"
#include "statemachine/history/changes.h"
#include "statemachine/limits.h"
#include "statemachine/retention/fair_share.h"
#include "statemachine/retention/history_gaps.h"
#include "statemachine/step.h"

namespace gavel::statemachine::legacy {

// The room that a piece of the past takes, alike on every member.
std::uint64_t footprint(const PastVersion& version);

// What the keys were: the values that puts and deletions took away, and the deletions.
//
// A key's past is a sequence of these, by revision, which its present value continues. It is
// forgotten from its beginning only, so that the oldest piece left tells from when on the key is
// known: a value that is no creation had one before it, a deletion had one, and a creation names
// the deletion it followed. Only where a deletion goes and nothing is left does the floor rise,
// which stands for all the keys of which nothing is known.
//
// Below level 8 the oldest pieces are forgotten first. From then on the newest quarter of the bytes
// is always kept, and the heaviest prefix loses its older pieces first. Gaps record for which names
// the floor has risen.
class Versions {
public:
    struct Record;
    // The place of a piece in the order in which pieces are forgotten: by `over`, the key and
    // `revision`. Along a key's past it never goes back.
    struct Turn {
        Revision over{};
        Revision revision{};
        TimeMs over_at{};
        Record* record{};
        std::uint64_t bytes{};
        mutable bool is_older{};  // It is outside the newest quarter, and in `older_`.
    };
    struct Piece {
        Ptr<PastVersion> version{};
        RowMeasure measure{};
        std::list<Turn>::const_iterator turn{};
    };
    using Past = boost::container::small_vector<Piece, 1>;  // Oldest first, never empty.
    struct Record {
        std::string key{};
        Past past{};
        bool ends_in_deletion{};
    };

    Versions(const Limits& limits, HistoryGaps& gaps);

    // A command replaces or deletes this value.
    void note(Step& step, const Ptr<KeyValue>& before, bool is_deleted);

    // Forgets what is too old, a few at a time, so that no command has much to do.
    void expire(Step& step);
    // Room is spared: forgets some at a time, whatever there is.
    void make_room(Step& step);
    // Forgets while there is too much: no more than what commands have added. Each
    // command ends with it.
    void trim(Step& step);
    // Forgets all old values of one key, and gives their number.
    std::size_t erase(Step& step, std::string_view key, bool is_present);

    void load(Ptr<PastVersion> version, RowMeasure measure);
    // Called once all is loaded. False: no commands can have left this.
    [[nodiscard]] bool finish_load(Revision floor);

    Revision floor() const { return floor_; }
    // The same for one key, or for the keys with a prefix. It is never above floor().
    Revision floor(std::string_view name, bool is_prefix) const;
    std::uint64_t bytes() const { return bytes_; }
    std::size_t size() const { return turns_.size(); }
    // Estimates how many versions make_room() has to forget to free this many bytes.
    std::size_t count_to_shed(std::uint64_t bytes, FormatLevel level);

    // Null: nothing is kept of that key's past.
    const Past* find(std::string_view key) const;
    struct Named {
        std::string_view key{};
        const Past* past{};
    };
    const DeletedKeys& deleted() const { return deleted_; }
    void visit_pasts(const std::function<void(const Named&)>& visit) const;

    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    struct NameOfRecord {
        std::string_view operator()(const std::unique_ptr<Record>& one) const { return one->key; }
    };

    Record& record_of(const std::string& key);  // Made if there is none.
    void note_end(Record& record);
    void bury(Step& step, Record& record, const Ptr<KeyValue>& last);
    void add(Step& step, Record& record, KeyRecord change);
    void put_in_order();
    void move_boundary();
    // Returns the gap that this leaves, which is empty unless the key's last deletion is gone.
    GapSummary take_first(Step& step, Record& record);
    void raise_floor(Step& step, const GapSummary& gap);
    void forget_next(Step& step);
    // Forgets up to `most` pieces, and at least one. Returns their number.
    std::size_t evict(Step& step, std::size_t most);

    const Limits& limits_;
    NameIndex<std::unique_ptr<Record>, NameOfRecord> records_;
    // Only these need an order of their own: the others have that of the keys.
    DeletedKeys deleted_;
    std::list<Turn> turns_;
    bool is_in_order_ = true;  // False only within a command.
    std::uint64_t bytes_{};
    Revision floor_{};
    FairShare older_;
    std::optional<std::list<Turn>::iterator>
        newest_older_;  // The older turns are a prefix of turns_.
    HistoryGaps& gaps_;
};

}  // namespace gavel::statemachine::legacy
